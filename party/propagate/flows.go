package propagate

import (
	"cmp"
	"math"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// agreed is the state shared by all rounds after transaction matching.
type agreed struct {
	*setup
	announced []int   // number of accounts announced by each member
	flows     []flows // this party's network in each period; nil for an auditor
	withheld  []bool  // whether min_sources suppresses each local account's final score
	filler    uint64  // alert value of the reported and withheld accounts
	selection selection
	report    Report
}

// flows is this party's view of the matched payment network in one period. Each account whose score
// is an input to the update has a source index. The party's own accounts are numbered first,
// followed by the accounts whose scores each peer sends, with peers in roster order.
type flows struct {
	send    [][]int // local accounts whose scores go to each member, in the agreed order
	receive []int   // number of ciphertexts expected from each member
	offsets []int   // the income of local account a is incomes[offsets[a]:offsets[a+1]]
	incomes []income
}

type income struct {
	account uint32
	source  uint32       // payer's source index (see flows), or the placeholder "outside"
	amount  fixed.Amount // amount converted to a weight by setup.weight
}

// incomesOf returns the incomes of a local account.
func (f *flows) incomesOf(account int) []income {
	return f.incomes[f.offsets[account]:f.offsets[account+1]]
}

// outside is a placeholder source index whose score is 0. It is used for income from non-member
// banks, and for income that the payer's bank has not confirmed.
const outside = math.MaxUint32

// buildFlows returns the flows of each period. orders[i] lists the ledger entries shared with
// member i, in tag order.
func (s *setup) buildFlows(m ledger.Matching, orders [][]uint32) []flows {
	periods, lists := make([]flows, s.Manifest.Periods), make([][][]uint32, s.n)
	for peer, entries := range orders {
		lists[peer] = s.sourcesOf(entries, m)
	}
	numbers := make([]uint32, s.Ledger.Endpoints()) // maps ledger account numbers to source indexes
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
		// The order of an account's incomes breaks ties when weights are rounded. Sorting them
		// before renumbering gives ledger order.
		if reconciles(s.Manifest) {
			f.arrange(s.accounts())
			f.renumber(s.accounts(), numbers)
		} else { // protocol 4's order depends on the session's tags
			f.renumber(s.accounts(), numbers)
			f.arrange(s.accounts())
		}
	}
	return periods
}

// sourcesOf lists, for each period, the accounts whose scores are exchanged with a peer. Accounts
// are numbered as in [ledger.Ledger.Numbers]. Both banks scan their matched edges in tag order and
// list each account when it first appears, so they derive the same order.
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
	lastSeen := make([]uint16, s.Ledger.Endpoints()) // 1 + the last period in which each account was seen
	for z, sources := range byPeriod {
		byPeriod[z] = nil
		for _, source := range sources {
			if lastSeen[source] != uint16(z+1) {
				lastSeen[source] = uint16(z + 1)
				byPeriod[z] = append(byPeriod[z], source)
			}
		}
	}
	return byPeriod
}

// incomes returns the incomes of the local accounts in the given period. Their sources are numbered
// as in [ledger.Ledger.Numbers].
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

// renumber converts the sources in f.incomes from the ledger's account numbers to source indexes. A
// peer's account i becomes numbers[i]; other sources are unchanged.
func (f *flows) renumber(accounts int, numbers []uint32) {
	parallel.Ranges(len(f.incomes), stride, func(from, to int) {
		for i, one := range f.incomes[from:to] {
			if one.source != outside && int(one.source) >= accounts {
				f.incomes[from+i].source = numbers[one.source]
			}
		}
	})
}

// arrange sorts f.incomes by account and source, and computes f.offsets. It merges incomes with the
// same account and source, unless the source is "outside".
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
			merged[at].amount = merged[at].amount.Add(one.amount) // payments in both directions form one term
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
