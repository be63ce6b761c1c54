package ledger

import (
	"maps"
	"slices"
)

// margin reads the margin file. The edges have been added up.
func (r *reader) margin(f File) error {
	t, err := openTransactions(f, open)
	if err != nil {
		return err
	}
	l := r.ledger
	r.inMargin = true
	counts := make(map[Edge]bool) // by pair and period: one of its rows is not left out
	if err := t.each(func() error { return r.marginRow(t, counts) }); err != nil {
		return err
	}
	l.Warnings = append(l.Warnings, t.warnings()...)
	// A pair with a row that counts in the margin is not left out wholly.
	l.Edges = slices.DeleteFunc(l.Edges, func(e Edge) bool {
		return e.LeftOut && counts[e.pair()]
	})
	for _, e := range slices.SortedFunc(maps.Keys(counts), Edge.compare) {
		if _, listed := slices.BinarySearchFunc(l.Edges, e, Edge.compare); !listed {
			e.LeftOut = !counts[e]
			l.Margin = append(l.Margin, e)
		}
	}
	return nil
}

// marginRow adds the pair of the current row if it can confirm an edge of another member.
func (r *reader) marginRow(t *Table, counts map[Edge]bool) error {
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
	case source.Bank == "" || destination.Bank == "":
	case source.Bank != own && destination.Bank != own:
		return t.errorf(sourceBank, "neither account is at %s: use the margin file of this bank", own)
	case source.Bank == destination.Bank, source.Bank == own && !source.scored:
	default:
		e := Edge{Period: when, Source: source.Endpoint, Destination: destination.Endpoint}
		counts[e] = counts[e] || !slices.Contains(r.ledger.Rules.LeaveOut, t.Text(kind))
	}
	return nil
}
