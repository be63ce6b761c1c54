package plain

import (
	"cmp"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Network is the joint network of some banks. It can be used for any number of propagations.
type Network struct {
	ledgers []*ledger.Ledger
	rules   ledger.Rules
	initial []float64 // scores of all accounts, bank after bank, and then of those without a ledger
	banks   []int32   // by account: the index of its ledger; nil if no score leaves a bank
	periods [][]arc
	dropped [][]int // by ledger; see Result
	matched []ledger.Matching
}

// arc is a [ledger.Arc] that counts. Accounts are numbered as in Network.initial.
type arc struct {
	source      int32 // outside: none, with a score of 0
	destination int32
	weight      float64
}

const outside = -1

// stride is the number of edges that a processor takes at a time.
const stride = 1 << 12

// newNetwork returns a network without arcs.
func newNetwork(ledgers []*ledger.Ledger, matched []ledger.Matching) *Network {
	n := &Network{ledgers: ledgers, dropped: make([][]int, len(ledgers)), matched: matched}
	for _, l := range ledgers {
		n.rules = l.Rules
		for _, a := range l.Accounts {
			n.initial = append(n.initial, a.Score)
		}
	}
	return n
}

// Join returns the joint network of ledgers, which must be of different banks and have the same
// rules. [ledger.Ledger.Arcs] says which edges between two banks count. It propagates
// [ledger.Account.Sent], and [Network.Run] adds each bank's [Private] values.
func Join(ledgers []*ledger.Ledger) *Network {
	n, numbers := newNetwork(ledgers, ledger.Match(ledgers)), make(map[ledger.Endpoint]int)
	for i, l := range ledgers {
		for _, a := range l.Accounts {
			numbers[ledger.Endpoint{Bank: l.Bank, ID: a.ID}] = len(n.banks)
			n.initial[len(n.banks)] = a.Sent()
			n.banks = append(n.banks, int32(i))
		}
	}
	for i, l := range ledgers {
		m := n.matched[i]
		n.dropped[i] = l.Income(m, ledger.Ignored)
		n.add(l, m, func(a ledger.Arc) (from, to int, counts bool) {
			if a.Destination.Bank != l.Bank {
				return 0, 0, false
			}
			from, known := numbers[ledger.Endpoint{Bank: a.Source.Bank, ID: cmp.Or(m.Spelled[a.Entry], a.Source.ID)}]
			if a.FromOutside() || a.Effect == ledger.Unconfirmed {
				from, known = outside, true
			}
			return from, numbers[a.Destination], known
		})
	}
	return n
}

// Alone returns the network of a bank by itself, the local baseline: accounts at other banks have
// a score of 0. With the neighbourhood method they pass on the scores of the bank's own accounts.
// Edges for which muted is true carry a score of 0; it may be nil, and is called concurrently.
func Alone(l *ledger.Ledger, muted func(ledger.Edge) bool) *Network {
	return local(l, muted, l.Rules.Neighbourhood)
}

// Inside is like [Alone], but no score passes through another bank. It gives the part of a joint
// value that has never left the bank.
func Inside(l *ledger.Ledger, muted func(ledger.Edge) bool) *Network { return local(l, muted, false) }

func local(l *ledger.Ledger, muted func(ledger.Edge) bool, throughOthers bool) *Network {
	l = l.Compact()
	n := newNetwork([]*ledger.Ledger{l}, make([]ledger.Matching, 1))
	if throughOthers {
		n.initial = append(n.initial, make([]float64, l.Endpoints()-len(n.initial))...)
	}
	for period := range l.Periods() {
		first, end := l.Period(period)
		n.periods = append(n.periods, parallel.Collect(end-first, stride, func(from, to int, add func(arc)) {
			for i := first + from; i < first+to; i++ {
				n.localArcs(l, i, muted, add)
			}
		}))
	}
	return n
}

// localArcs adds the arcs of an edge that end in the network. They are those of [ledger.Ledger.Arcs]
// with [ledger.Ledger.Unmatched], found by the numbers of the accounts alone.
func (n *Network) localArcs(l *ledger.Ledger, edge int, muted func(ledger.Edge) bool, add func(arc)) {
	from, to := l.Numbers(edge)
	amount, counts := l.Amount(edge)
	if !counts || (l.Rules.Neighbourhood && (from == to || from == len(l.Accounts))) {
		return
	}
	var mutedForth, mutedBack bool
	if muted != nil {
		e := l.Entry(edge)
		mutedForth = muted(e)
		e.Source, e.Destination = e.Destination, e.Source
		mutedBack = l.Rules.Neighbourhood && muted(e)
	}
	weight := n.weight(amount)
	direct := func(from, to int, muted bool) {
		if muted || from >= len(n.initial) {
			from = outside
		}
		if to < len(n.initial) {
			add(arc{int32(from), int32(to), weight})
		}
	}
	direct(from, to, mutedForth)
	if l.Rules.Neighbourhood {
		direct(to, from, mutedBack)
	}
}

// add adds those arcs of a ledger's edges that count, between the accounts that place returns.
func (n *Network) add(l *ledger.Ledger, m ledger.Matching, place func(ledger.Arc) (from, to int, counts bool)) {
	for period := range l.Periods() {
		first, end := l.Period(period)
		arcs := slices.Concat(parallel.Map(end-first, stride, func(from, to int) (part []arc) {
			for a := range l.ArcsOf(m, first+from, first+to) {
				if from, to, counts := place(a); counts {
					part = append(part, arc{int32(from), int32(to), n.weight(a.Amount.Float())})
				}
			}
			return part
		})...)
		if period == len(n.periods) {
			n.periods = append(n.periods, arcs)
		} else {
			n.periods[period] = append(n.periods[period], arcs...)
		}
	}
}

func (n *Network) weight(amount float64) float64 {
	if n.rules.Neighbourhood {
		return math.Sqrt(amount)
	}
	return amount
}

// arcs returns those of a period.
func (n *Network) arcs(period int) []arc {
	if period < len(n.periods) {
		return n.periods[period]
	}
	return nil
}
