package propagate

// countSources applies min_sources to the accounts selected for opening. It marks and counts the
// accounts whose scores must be withheld, and computes [Report.SingleSource] for the rest.
func (a *agreed) countSources() {
	least := int(a.Manifest.MinSources)
	sources := a.Ledger.MatchedSources(a.report.Matching, max(2, least))
	withheld := sources.Withheld(least, int(a.Manifest.Periods), a.Manifest.Iterations())
	a.withheld = make([]bool, len(withheld))
	for slot := range a.opened() {
		switch account := a.selection.account(slot); {
		case withheld[account]:
			a.withheld[account] = true
			a.report.Withheld++
		case sources.Few(account, 2):
			a.report.SingleSource++
		}
	}
}
