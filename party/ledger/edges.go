package ledger

// addEdge appends the transaction w to r.rows if scoring or matching needs it, and updates the
// ledger's Counts.
func (r *reader) addEdge(t *table, w *row) {
	rules, counts := &r.ledger.Rules, &r.ledger.Counts
	switch {
	case w.form == withdrawal, w.form == void:
		return
	case !w.destination.member:
		counts.ToOutside++
		return
	case w.source.own && !w.source.scored:
		r.countUnscored(t, w)
		return
	case w.leftOut:
		counts.LeftOut++
	case indexFold(rules.LeaveOut, w.kind) >= 0:
		t.warn("a kind differs only in case from an excluded kind, so it is still included: use the same spelling")
	}
	k := w.link()
	switch {
	case w.form == funds && !rules.OwnFunds:
		return
	// Drop an excluded payment from an account to itself. It would be merged with the edge that
	// represents the account's own funds, and could cause that whole edge to be excluded.
	case k.leftOut && k.source == k.destination:
		return
	case !w.source.member:
		counts.FromOutside++
		k.source = 0
		if !rules.Outside || k.leftOut { // no other member lists this row, so matching does not need it
			return
		}
	}
	r.rows = append(reserveRows(r.rows, t), k)
}

func (w *row) link() link {
	return link{w.source.number, w.destination.number, w.period, w.leftOut, w.amount}
}
