package ledger

import (
	"iter"

	"riskprop/crypto/fixed"
	"riskprop/party/parallel"
)

// Arc is a ledger entry oriented in the direction in which a score propagates, from Source to
// Destination. The destination's bank supplies the amount, and the source's bank confirms that it
// also lists this pair of accounts.
type Arc struct {
	Edge
	Entry  int // index for [Ledger.Entry]
	Effect Effect

	From, To int // in a compact ledger, the [Ledger.Numbers] of Source and Destination
}

// Effect describes how an arc contributes to its destination's score, which is based on a weighted
// mean of the sources' scores.
type Effect uint8

// Possible effects of an arc.
const (
	Ignored     Effect = iota // the arc is excluded from the weighted mean
	Counted                   // the arc contributes its source's score
	Unconfirmed               // the arc keeps its weight, but contributes a score of 0
)

// directions returns the number of directions in which e propagates a score. By default, scores
// travel from payer to payee. With r.Neighbourhood, they travel both ways, but only if e connects
// two different accounts.
func (r Rules) directions(e Edge) int {
	switch {
	case !r.Neighbourhood:
		return 1
	case e.joinsAccounts():
		return 2
	}
	return 0
}

// joinsAccounts reports whether e connects two different accounts, rather than representing own
// funds or income from non-members.
func (e Edge) joinsAccounts() bool { return !e.FromOutside() && e.Source != e.Destination }

// Arcs yields all arcs that are not Ignored, in entry order. They are the input to both plaintext
// and encrypted propagation, whichever method is used.
func (l *Ledger) Arcs(m Matching) iter.Seq[Arc] { return l.ArcsOf(m, 0, l.Entries()) }

// ArcsOf is like [Ledger.Arcs] for the entries in [from, to). Two banks agree on which of their
// shared arcs are Counted.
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

// Amount returns the amount of entry i of a compact ledger. The second result is false if the entry
// is marked LeftOut. Unlike [Ledger.Entry], it does not look up bank names or account ids.
func (l *Ledger) Amount(i int) (amount float64, counts bool) {
	exact := fixed.Units(l.graph.amounts[i])
	if l.graph.amounts[i] >= isLarge {
		exact = l.graph.link(i).amount
	}
	return exact.Float(), !l.graph.leftOut[i]
}

// effect returns the effect of an arc of entry i. inbound is true if the arc ends at this bank.
func (l *Ledger) effect(m Matching, i int, leftOut, inbound bool) Effect {
	switch status := m.Status[i]; {
	case leftOut || status == Excluded || (!l.Rules.Reconcile && status != Agreed):
		return Ignored
	case !inbound && status.inPeriod():
		return Counted
	case !inbound || i >= l.Len():
		return Ignored // the destination's bank has not booked the payment in this period
	case status == Unlisted:
		return Unconfirmed
	}
	return Counted
}

// Feeds reports whether e can carry a score to one of this bank's accounts. It considers e's
// endpoints, not its amount or LeftOut flag.
func (l *Ledger) Feeds(e Edge) bool {
	if l.Rules.Neighbourhood {
		return e.joinsAccounts()
	}
	return e.Destination.Bank == l.Bank
}

// Effect returns the effect of entry i's arc into this bank. If there is no such arc, it returns
// the effect of the outgoing arc.
func (l *Ledger) Effect(m Matching, i int) Effect {
	e := l.Entry(i)
	return l.effect(m, i, e.LeftOut, l.Feeds(e))
}

// Income returns the indexes, in ascending order, of the edges whose arc into this bank has the
// given effect. It omits edges marked LeftOut.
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

// Unmatched returns a Matching in which every entry is Agreed, for using the ledger without
// comparing it with other banks.
func (l *Ledger) Unmatched() Matching {
	return Matching{Status: make([]Status, l.Entries())}
}
