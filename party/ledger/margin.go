package ledger

import (
	"slices"

	"riskprop/crypto/fixed"
)

// margin returns the rows of the margin file. The transactions have been read.
func (r *reader) margin(f Input) ([]link, error) {
	t, err := openTransactions(f, open)
	if err != nil {
		return nil, err
	}
	r.inMargin, r.rows = true, nil
	if err := r.each(t, (*reader).marginRow); err != nil {
		return nil, err
	}
	r.ledger.Warnings = append(r.ledger.Warnings, t.warnings()...)
	return r.rows, nil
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

// marginRow adds the pair of the current row if it can confirm an edge of another member.
func (r *reader) marginRow(t *Table) error {
	when, err := periodOf(t)
	if err != nil {
		return err
	}
	if t.Text(sourceID) == "" && t.Text(sourceBank) == "" { // own funds
		return nil
	}
	source, err := r.endpoint(t, sourceID, sourceBank)
	if err != nil {
		return err
	}
	destination, err := r.endpoint(t, destinationID, destinationBank)
	if err != nil {
		return err
	}
	switch own := r.ledger.Bank; {
	case source.bank == "" || destination.bank == "":
	case source.bank != own && destination.bank != own:
		return t.errorf(sourceBank, "neither account is at %s: use the margin file of this bank", own)
	case source.bank == destination.bank, source.bank == own && !source.scored:
	case destination.bank == own && !destination.scored && r.ledger.Rules.Neighbourhood: // it would have to send a score
	default:
		money, err := r.marginAmount(t)
		if err != nil {
			return err
		}
		return r.keep(t, link{source.number, destination.number, uint16(when), false, money})
	}
	return nil
}

// marginAmount returns what the current row adds to its pair. Its size matters only for a minimum
// amount: otherwise a cent paid just outside the period would get a score sent.
func (r *reader) marginAmount(t *Table) (fixed.Amount, error) {
	switch rules := r.ledger.Rules; {
	case slices.Contains(rules.LeaveOut, t.Text(kind)):
		return fixed.Amount{}, nil
	case rules.MinAmount.IsZero():
		return fixed.Units(1), nil
	}
	return t.money(amount, r.currency)
}
