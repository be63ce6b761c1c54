package ledger

// addEdge is the sink that keeps the rows that count in a score.
func (r *reader) addEdge(t *Table, w *row) {
	rules, counts := &r.ledger.Rules, &r.ledger.Counts
	switch {
	case w.form == withdrawal, w.form == void:
		return
	case !w.destination.member:
		counts.ToOutside++
		return
	case w.source.own && !w.source.scored:
		r.omit(t, w)
		return
	case w.leftOut:
		counts.LeftOut++
	case Column(rules.LeaveOut, w.kind) >= 0:
		t.warn("a kind differs only in case from an excluded kind, so it is still included: use the same spelling")
	}
	k := w.link()
	switch {
	case w.form == funds && !rules.OwnFunds:
		return
	case k.leftOut && k.source == k.destination: // or else the account's own funds would go with it
		return
	case !w.source.member:
		counts.FromOutside++
		k.source = 0
		if !rules.Outside || k.leftOut { // nobody else lists it, so it need not be an edge
			return
		}
	}
	r.rows = append(room(r.rows, t), k)
}

func (w *row) link() link {
	return link{w.source.number, w.destination.number, w.period, w.leftOut, w.amount}
}
