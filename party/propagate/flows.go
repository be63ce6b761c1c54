package propagate

import (
	"cmp"
	"math"

	"riskprop/crypto/fixed"
	"riskprop/party/internal/parallel"
	"riskprop/party/ledger"
)

// agreed is what the rounds after agree have in common.
type agreed struct {
	*setup
	announced []int   // accounts of each member
	flows     []flows // by period; nil for an auditor
	withheld  []bool  // by own account: its final score stays closed; see min_sources
	selection selection
	report    Report
}

// flows is the part of the network that this party needs in one period: its agreed edges. Sources
// are numbered: first the party's own accounts, then the accounts whose scores each member sends,
// in the order of the roster.
type flows struct {
	send    [][]int // by member: own accounts whose ciphertexts it gets, in the agreed order
	receive []int   // by member: number of ciphertexts that it sends
	offsets []int   // the income of own account a is incomes[offsets[a]:offsets[a+1]]
	incomes []income
}

type income struct {
	account uint32
	source  uint32       // number of the source, or outside
	amount  fixed.Amount // see setup.weight
}

// of returns the income of an own account.
func (f *flows) of(account int) []income { return f.incomes[f.offsets[account]:f.offsets[account+1]] }

// outside is the source of unconfirmed income and of income from non-members. Its score is 0.
const outside = math.MaxUint32

// numbering gives the sources at other banks their numbers. Both sides of a pair go through their
// agreed edges in the order of the tags, and a source has the position of its first edge.
type numbering struct {
	*setup
	periods   []flows
	positions []uint32 // by edge with a foreign source: its position among those that its bank sends

	// By number in the ledger: the last list in which the account has occurred, and where.
	seen  []struct{ list, position uint32 }
	lists uint32 // so far; there is one for each peer and period
}

// sortFlows sorts the edges into periods. Orders has, by member, the entries with it in the order of
// their tags.
func (s *setup) sortFlows(m ledger.Matching, orders [][]uint32) []flows {
	n := &numbering{setup: s, periods: make([]flows, s.Manifest.Periods), positions: make([]uint32, s.Ledger.Len()),
		seen: make([]struct{ list, position uint32 }, s.Ledger.Endpoints())}
	for z := range n.periods {
		n.periods[z] = flows{send: make([][]int, s.n), receive: make([]int, s.n)}
	}
	for peer, entries := range orders {
		n.add(peer, entries, m)
	}
	for z := range n.periods {
		f := &n.periods[z]
		f.incomes = n.incomes(m, z)
		parallel.Ranges(len(f.incomes), stride, func(from, to int) {
			for i := from; i < to; i++ {
				f.incomes[i].amount = n.weight(f.incomes[i].amount)
			}
		})
		f.arrange(n.accounts())
	}
	return n.periods
}

// add numbers the sources that the party and a peer send each other.
func (n *numbering) add(peer int, entries []uint32, m ledger.Matching) {
	type use struct{ period, entry, source uint32 }
	byPeriod := make([][]use, len(n.periods))
	for _, part := range parallel.Map(len(entries), stride, func(from, to int) []use {
		uses := make([]use, 0, to-from)
		for _, entry := range entries[from:to] {
			for arc := range n.Ledger.ArcsOf(m, int(entry), int(entry)+1) {
				if arc.Effect == ledger.Counted {
					uses = append(uses, use{uint32(arc.Period), entry, uint32(arc.From)})
				}
			}
		}
		return uses
	}) {
		for _, u := range part {
			byPeriod[u.period] = append(byPeriod[u.period], u)
		}
	}
	for z, uses := range byPeriod {
		f := &n.periods[z]
		n.lists++
		for _, u := range uses {
			seen, own := &n.seen[u.source], int(u.source) < n.accounts()
			switch {
			case seen.list == n.lists:
			case own:
				f.send[peer] = append(f.send[peer], int(u.source))
			default:
				seen.position = uint32(f.receive[peer])
				f.receive[peer]++
			}
			if seen.list = n.lists; !own {
				n.positions[u.entry] = seen.position
			}
		}
	}
}

// incomes returns those of a period, with amounts in place of weights. All peers have been added.
func (n *numbering) incomes(m ledger.Matching, period int) []income {
	firsts, next := make([]uint32, n.n), n.accounts() // number of each member's first source
	for member, count := range n.periods[period].receive {
		firsts[member], next = uint32(next), next+count
	}
	first, end := n.Ledger.Period(period)
	return parallel.Collect(end-first, stride, func(from, to int, add func(income)) {
		for arc := range n.Ledger.ArcsOf(m, first+from, first+to) {
			switch one := (income{uint32(arc.To), uint32(arc.From), arc.Amount}); {
			case arc.To >= n.accounts():
			case arc.Effect == ledger.Unconfirmed || arc.FromOutside():
				one.source = outside
				add(one)
			case arc.From < n.accounts():
				add(one)
			default:
				one.source = firsts[n.peerOf(arc.Edge)] + n.positions[arc.Entry]
				add(one)
			}
		}
	})
}

// arrange sorts the incomes by account and source, and sets the offsets.
func (f *flows) arrange(accounts int) {
	parallel.Sort(f.incomes, func(a, b income) int {
		if x, y := uint64(a.account)<<32|uint64(a.source), uint64(b.account)<<32|uint64(b.source); x != y {
			return cmp.Compare(x, y)
		}
		return a.amount.Compare(b.amount)
	})
	f.offsets = make([]int, accounts+1)
	merged := f.incomes[:0]
	for _, one := range f.incomes {
		if at := len(merged) - 1; at >= 0 && one.source != outside && one.account == merged[at].account && one.source == merged[at].source {
			merged[at].amount = merged[at].amount.Add(one.amount) // accounts that have paid each other are one term
			continue
		}
		f.offsets[one.account+1]++
		merged = append(merged, one)
	}
	f.incomes = merged
	for a := range accounts {
		f.offsets[a+1] += f.offsets[a]
	}
}
