package ledger

import (
	"slices"

	"riskprop/crypto/fixed"
)

// readMargin reads the margin file into r.marginRows. The transactions must be read first.
func (r *reader) readMargin(f Input) error {
	t, err := openTransactions(f, open)
	if err != nil {
		return err
	}
	r.inMargin = true
	err = r.each(t, r.parseMargin, func(w *row) error {
		r.admit(t, &w.source)
		r.admit(t, &w.destination)
		if w.form != void {
			r.marginRows = append(reserveRows(r.marginRows, t), w.link())
		}
		return w.err
	})
	if err != nil {
		return err
	}
	r.ledger.warn(t.warnings()...)
	return nil
}

// addMargin combines edges with the margin file's rows and returns the ledger's final edges and
// margin. Rows of an excluded kind must have a zero amount, and accounts must be numbered in order
// of bank and id.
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
		included := !pair.amount.IsZero() && pair.amount.Compare(r.MinAmount) >= 0
		listed := len(edges) > 0 && edges[0].compare(pair) == 0
		if listed && edges[0].leftOut && included { // an included margin row overrides an excluded edge
			edges, listed = edges[1:], false
		}
		if !listed {
			margin = append(margin, link{pair.source, pair.destination, pair.period, !included, fixed.Amount{}})
		}
	}
	return append(kept, edges...), margin
}

// parseMargin parses a row of the margin file into w. If the row cannot confirm an edge in another
// member's ledger, w.form is set to void so that the row is skipped.
func (r *reader) parseMargin(t *table, w *row) (err error) {
	w.form = void
	if w.period, err = periodOf(t); err != nil || t.isBlank(sourceID, sourceBank) { // skip own funds (no source)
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
	case w.destination.own && !w.destination.scored && rules.Neighbourhood: // the account has no score to send
		return nil
	}
	// The actual amount is needed only to enforce MinAmount. If margin rows were exempt, a one-cent
	// payment just outside the period could make this bank send an account's score.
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
