package ledger

import (
	"iter"

	"riskprop/crypto/fixed"
	"riskprop/party/parallel"
)

// Arc is an entry of the ledger in a direction in which a score travels along it: from its Source
// to its Destination. The bank of the destination supplies the amount, and the other one confirms
// the pair.
type Arc struct {
	Edge
	Entry  int // see [Ledger.Entry]
	Effect Effect

	From, To int // in a compact ledger, the [Ledger.Numbers] of Source and Destination
}

// Effect is what an arc contributes to the score of its destination.
type Effect uint8

// The effects.
const (
	Ignored     Effect = iota // it is in neither the numerator nor the denominator
	Counted                   // it carries the score of its source
	Unconfirmed               // it has a weight, and a score of 0
)

// directions returns in how many directions an edge carries a score: in that of the money or, with
// Neighbourhood, in both if it is between two accounts.
func (r Rules) directions(e Edge) int {
	switch {
	case !r.Neighbourhood:
		return 1
	case e.joinsAccounts():
		return 2
	}
	return 0
}

// joinsAccounts reports whether an edge is neither own funds nor money from outside.
func (e Edge) joinsAccounts() bool { return !e.FromOutside() && e.Source != e.Destination }

// Arcs yields the arcs of all entries that are not Ignored, in the order of the entries. It is the
// one view of the network that both methods compute on, in the clear and under encryption.
func (l *Ledger) Arcs(m Matching) iter.Seq[Arc] { return l.ArcsOf(m, 0, l.Entries()) }

// ArcsOf yields those of the entries from ≤ i < to. Two banks find the same arcs Counted.
func (l *Ledger) ArcsOf(m Matching, from, to int) iter.Seq[Arc] {
	return func(yield func(Arc) bool) {
		for i := from; i < to; i++ {
			a := Arc{Edge: l.Entry(i), Entry: i}
			if l.graph != nil {
				a.From, a.To = l.Numbers(i)
			}
			for range l.Rules.directions(a.Edge) {
				a.Effect = l.effect(m, i, a.LeftOut, a.Destination.Bank == l.Bank)
				if a.Effect != Ignored && !yield(a) {
					return
				}
				a.Source, a.Destination = a.Destination, a.Source
				a.From, a.To = a.To, a.From
			}
		}
	}
}

// Amount returns that of entry i of a compact ledger, and whether it counts: it is not left out.
// With [Ledger.Numbers], it reads an entry without looking up any name.
// It is exported for riskprop's own commands.
func (l *Ledger) Amount(i int) (amount float64, counts bool) {
	exact := fixed.Units(l.graph.amounts[i])
	if l.graph.amounts[i] >= isLarge {
		exact = l.graph.link(i).amount
	}
	return exact.Float(), !l.graph.leftOut[i]
}

// effect returns the effect of an arc of entry i that ends at this bank, or at the other.
func (l *Ledger) effect(m Matching, i int, leftOut, inbound bool) Effect {
	switch status := m.Status[i]; {
	case leftOut || status == Excluded || (!l.Rules.Reconcile && status != Agreed):
		return Ignored
	case !inbound && status.inPeriod():
		return Counted
	case !inbound || i >= l.Len():
		return Ignored // the destination's bank has not booked it in the period
	case status == Unlisted:
		return Unconfirmed
	}
	return Counted
}

// Feeds reports whether an edge has an arc that ends at an account of the bank.
func (l *Ledger) Feeds(e Edge) bool {
	if l.Rules.Neighbourhood {
		return e.joinsAccounts()
	}
	return e.Destination.Bank == l.Bank
}

// Effect returns the effect of entry i on the bank's own account or, if it feeds none, on the
// other bank's.
func (l *Ledger) Effect(m Matching, i int) Effect {
	e := l.Entry(i)
	return l.effect(m, i, e.LeftOut, l.Feeds(e))
}

// Income returns the indexes of the edges that feed the bank with an effect, in ascending order.
// It omits those that the bank leaves out itself.
func (l *Ledger) Income(m Matching, effect Effect) []int {
	return parallel.Collect(l.Len(), stride, func(from, to int, add func(int)) {
		for i := from; i < to; i++ {
			if l.effect(m, i, false, true) != effect {
				continue
			}
			if e := l.Entry(i); l.Feeds(e) && !e.LeftOut {
				add(i)
			}
		}
	})
}

// Unmatched returns the matching of a bank that takes its own books on trust: all entries agree.
func (l *Ledger) Unmatched() Matching {
	return Matching{Status: make([]Status, l.Entries())}
}
