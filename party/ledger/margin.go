package ledger

import (
	"slices"

	"riskprop/crypto/fixed"
)

// margin keeps the rows of the margin file. The transactions have been read.
func (r *reader) margin(f Input) error {
	t, err := openTransactions(f, open)
	if err != nil {
		return err
	}
	r.inMargin = true
	err = r.each(t, r.parseMargin, func(w *row) error {
		r.admit(t, &w.source)
		r.admit(t, &w.destination)
		if w.form != void {
			r.marginRows = append(room(r.marginRows, t), w.link())
		}
		return w.err
	})
	if err != nil {
		return err
	}
	r.ledger.Warnings = append(r.ledger.Warnings, t.warnings()...)
	return nil
}

// addMargin returns the edges and the margin of a ledger, given the rows of the margin. Their
// amounts are zero where they are left out. Numbers are in the order of the endpoints.
func (r Rules) addMargin(edges, rows []link) (_, margin []link) {
	if len(rows) == 0 {
		return edges, nil
	}
	pairs, _ := r.addUp(rows)
	kept := edges[:0]
	for _, pair := range pairs {
		for len(edges) > 0 && edges[0].compare(pair) < 0 {
			kept, edges = append(kept, edges[0]), edges[1:]
		}
		counts := !pair.amount.IsZero() && pair.amount.Compare(r.MinAmount) >= 0
		listed := len(edges) > 0 && edges[0].compare(pair) == 0
		if listed && edges[0].leftOut && counts { // a pair with a row that counts in the margin is not left out wholly
			edges, listed = edges[1:], false
		}
		if !listed {
			margin = append(margin, link{pair.source, pair.destination, pair.period, !counts, fixed.Amount{}})
		}
	}
	return append(kept, edges...), margin
}

// parseMargin parses a row of the margin. It is void unless it can confirm another member's edge.
func (r *reader) parseMargin(t *Table, w *row) (err error) {
	w.form = void
	if w.period, err = periodOf(t); err != nil || t.isBlank(sourceID, sourceBank) { // own funds
		return err
	}
	if w.source, err = r.parseSide(t, sourceID, sourceBank); err != nil {
		return err
	}
	if w.destination, err = r.parseSide(t, destinationID, destinationBank); err != nil {
		return err
	}
	rules := &r.ledger.Rules
	switch {
	case !w.source.member || !w.destination.member:
		return nil
	case !w.source.own && !w.destination.own:
		return t.errorf(sourceBank, "neither account is at %s: use the margin file of this bank", r.ledger.Bank)
	case w.source.own && (w.destination.own || !w.source.scored):
		return nil
	case w.destination.own && !w.destination.scored && rules.Neighbourhood: // it would have to send a score
		return nil
	}
	// The size of an amount matters only for a minimum amount: otherwise a cent paid just outside the
	// period would get a score sent.
	w.form = transfer
	switch {
	case slices.Contains(rules.LeaveOut, t.Text(kind)):
	case rules.MinAmount.IsZero():
		w.amount = fixed.Units(1)
	default:
		return w.parseAmount(t, amount, r.currency)
	}
	return nil
}
