package plain

import (
	"cmp"
	"math"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Network is the payment graph of one or more banks. It can be reused for any number of
// propagations.
type Network struct {
	ledgers []*ledger.Ledger
	rules   ledger.Rules
	initial []float64 // initial score of each account, ledger by ledger; accounts in no ledger come last
	banks   []int32   // index in ledgers of each account's bank; nil unless built by Join
	periods [][]arc
	dropped [][]int // Result.Dropped for each ledger
	matched []ledger.Matching
}

// arc is a [ledger.Arc] that is included in the propagation. Its endpoints are indexes into
// Network.initial.
type arc struct {
	source      int32 // account index; the value "outside" makes the arc carry a score of 0
	destination int32
	weight      float64
}

const outside = -1

// batchSize is the number of edges that a parallel worker processes at a time.
const batchSize = 1 << 12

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

// Join returns the joint network of ledgers, which must belong to different banks and have the same
// rules. [ledger.Ledger.Arcs] determines which interbank edges are included. The network propagates
// the shared part of each score, [ledger.Account.Sent]; [Network.Run] then adds each bank's
// [Private] values.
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
		n.add(l, m, func(a ledger.Arc) (from, to int, included bool) {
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

// Alone returns the network that a bank can build from its own ledger l. Accounts at other banks
// start with a score of 0, but with the neighbourhood method they relay the scores of the bank's
// own accounts.
//
// If muted is not nil, edges for which it returns true carry a score of 0. The muted function must
// be safe for concurrent use.
func Alone(l *ledger.Ledger, muted func(ledger.Edge) bool) *Network {
	l = l.Compact()
	n := newNetwork([]*ledger.Ledger{l}, make([]ledger.Matching, 1))
	if l.Rules.Neighbourhood {
		n.initial = append(n.initial, make([]float64, l.Endpoints()-len(n.initial))...)
	}
	for period := range l.Periods() {
		first, end := l.Period(period)
		n.periods = append(n.periods, parallel.Collect(end-first, batchSize, func(from, to int, add func(arc)) {
			for i := first + from; i < first+to; i++ {
				n.localArcs(l, i, muted, add)
			}
		}))
	}
	return n
}

// localArcs calls add for each arc of the given edge, skipping arcs whose destination is not in the
// network. It is equivalent to [ledger.Ledger.Arcs] with [ledger.Ledger.Unmatched], but uses
// account indexes instead of names.
func (n *Network) localArcs(l *ledger.Ledger, edge int, muted func(ledger.Edge) bool, add func(arc)) {
	from, to := l.Numbers(edge)
	amount, included := l.Amount(edge)
	if !included || (l.Rules.Neighbourhood && (from == to || from == len(l.Accounts))) {
		return
	}
	var mutedForward, mutedBack bool
	if muted != nil {
		e := l.Entry(edge)
		mutedForward = muted(e)
		e.Source, e.Destination = e.Destination, e.Source
		mutedBack = l.Rules.Neighbourhood && muted(e)
	}
	weight := n.weight(amount)
	addArc := func(from, to int, muted bool) {
		if muted || from >= len(n.initial) {
			from = outside
		}
		if to < len(n.initial) {
			add(arc{int32(from), int32(to), weight})
		}
	}
	addArc(from, to, mutedForward)
	if l.Rules.Neighbourhood {
		addArc(to, from, mutedBack)
	}
}

// add adds the arcs of l to the network, given the matching result m. For each arc, it calls
// resolve to get the indexes of the endpoints and whether to include the arc.
func (n *Network) add(l *ledger.Ledger, m ledger.Matching, resolve func(ledger.Arc) (from, to int, included bool)) {
	for period := range l.Periods() {
		first, end := l.Period(period)
		arcs := slices.Concat(parallel.Map(end-first, batchSize, func(from, to int) (part []arc) {
			for a := range l.ArcsOf(m, first+from, first+to) {
				if from, to, included := resolve(a); included {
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

// arcs returns the arcs of period, or nil if the network has no such period.
func (n *Network) arcs(period int) []arc {
	if period < len(n.periods) {
		return n.periods[period]
	}
	return nil
}
