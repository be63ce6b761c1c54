package propagate

import (
	"cmp"
	"math"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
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

// sortFlows sorts the edges into periods. Orders has, by member, the entries with it in the order of
// their tags.
func (s *setup) sortFlows(m ledger.Matching, orders [][]uint32) []flows {
	periods, lists := make([]flows, s.Manifest.Periods), make([][][]uint32, s.n)
	for peer, entries := range orders {
		lists[peer] = s.sourcesOf(entries, m)
	}
	numbers := make([]uint32, s.Ledger.Endpoints()) // of the sources in flows, by their number in the ledger
	for z := range periods {
		f := &periods[z]
		f.send, f.receive = make([][]int, s.n), make([]int, s.n)
		next := uint32(s.accounts())
		for peer := range s.n {
			for _, source := range lists[peer][z] {
				if int(source) < s.accounts() {
					f.send[peer] = append(f.send[peer], int(source))
				} else {
					numbers[source] = next
					next++
					f.receive[peer]++
				}
			}
		}
		f.incomes = s.incomes(m, z)
		// The order of an account's terms decides which of equal weights are rounded up. In protocol 4
		// it is that of the session's tags, and in protocol 5 that of the ledger.
		if reconciles(s.Manifest) {
			f.arrange(s.accounts())
			f.renumber(s.accounts(), numbers)
		} else {
			f.renumber(s.accounts(), numbers)
			f.arrange(s.accounts())
		}
	}
	return periods
}

// sourcesOf returns, by period, the accounts whose scores the party and a peer send each other, as
// numbers of the ledger. Both go through their agreed edges in the order of the tags, and an account
// has the position of its first edge.
func (s *setup) sourcesOf(entries []uint32, m ledger.Matching) [][]uint32 {
	type use struct{ period, source uint32 }
	byPeriod := make([][]uint32, s.Manifest.Periods)
	for _, part := range parallel.Map(len(entries), stride, func(from, to int) []use {
		uses := make([]use, 0, to-from)
		for _, entry := range entries[from:to] {
			for arc := range s.Ledger.ArcsOf(m, int(entry), int(entry)+1) {
				if arc.Effect == ledger.Counted {
					uses = append(uses, use{uint32(arc.Period), uint32(arc.From)})
				}
			}
		}
		return uses
	}) {
		for _, u := range part {
			byPeriod[u.period] = append(byPeriod[u.period], u.source)
		}
	}
	after := make([]uint16, s.Ledger.Endpoints()) // the period after the last in which an account has occurred
	for z, sources := range byPeriod {
		byPeriod[z] = nil
		for _, source := range sources {
			if after[source] != uint16(z+1) {
				after[source] = uint16(z + 1)
				byPeriod[z] = append(byPeriod[z], source)
			}
		}
	}
	return byPeriod
}

// incomes returns those of a period, with the sources numbered as in the ledger.
func (s *setup) incomes(m ledger.Matching, period int) []income {
	first, end := s.Ledger.Period(period)
	incomes := parallel.Collect(end-first, stride, func(from, to int, add func(income)) {
		for arc := range s.Ledger.ArcsOf(m, first+from, first+to) {
			switch {
			case arc.To >= s.accounts():
			case arc.Effect == ledger.Unconfirmed || arc.FromOutside():
				add(income{uint32(arc.To), outside, arc.Amount})
			default:
				add(income{uint32(arc.To), uint32(arc.From), arc.Amount})
			}
		}
	})
	parallel.Ranges(len(incomes), stride, func(from, to int) {
		for i := from; i < to; i++ {
			incomes[i].amount = s.weight(incomes[i].amount)
		}
	})
	return incomes
}

// renumber gives the sources at other banks their numbers in flows.
func (f *flows) renumber(accounts int, numbers []uint32) {
	parallel.Ranges(len(f.incomes), stride, func(from, to int) {
		for i, one := range f.incomes[from:to] {
			if one.source != outside && int(one.source) >= accounts {
				f.incomes[from+i].source = numbers[one.source]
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
		at := len(merged) - 1
		if at >= 0 && one.source != outside && one.account == merged[at].account && one.source == merged[at].source {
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
