package propagate

// countSources finds the accounts whose scores could reveal foreign ones, and those whose scores
// are withheld.
func (a *agreed) countSources() {
	least := int(a.Manifest.MinSources)
	sources := a.Ledger.MatchedSources(a.report.Matching, max(2, least))
	a.withheld = sources.Withheld(least, int(a.Manifest.Periods), a.iterations())
	for account, withheld := range a.withheld {
		switch {
		case withheld:
			a.report.Withheld++
		case sources.Few(account, 2):
			a.report.SingleSource++
		}
	}
}
