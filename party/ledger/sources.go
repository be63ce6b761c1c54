package ledger

import (
	"cmp"
	"iter"
	"slices"
)

// Sources tracks which foreign accounts each of a bank's scores depends on. If a score depends on
// only a few, the bank may be able to infer their scores.
type Sources struct {
	accounts int
	hops     iter.Seq[hop]
	payers   boundedSets
	agreed   *Sources // restricted to edges with status Agreed; nil if all have that status
}

// hop is an arc that carries a score to one of this bank's accounts. Own accounts are numbered as
// in Ledger.Accounts; foreign accounts have higher numbers.
type hop struct {
	period   int
	from, to uint32
}

// Sources returns the sources for a subset of the ledger's edges, given as a reusable iterator.
// [Sources.Payers] is capped at limit. With [Rules.Neighbourhood], payees also count as payers.
func (l *Ledger) Sources(edges iter.Seq[Edge], limit int) *Sources {
	c := (&Ledger{Bank: l.Bank, Rules: l.Rules, Accounts: l.Accounts, Edges: slices.Collect(edges)}).Compact()
	return c.MatchedSources(c.Unmatched(), limit)
}

// MatchedSources returns the sources for the edges that remain included after matching. A payer
// counts towards min_sources only if both banks list the same amount. Otherwise a bank could edit
// its own amounts to make all but one of an account's payers negligible.
func (l *Ledger) MatchedSources(m Matching, limit int) *Sources {
	l = l.Compact()
	s := newSources(len(l.Accounts), l.hops(m, false), limit)
	if slices.ContainsFunc(m.Status, func(s Status) bool { return s != Agreed }) {
		s.agreed = newSources(len(l.Accounts), l.hops(m, true), limit)
	}
	return s
}

// hops yields the hops along the included edges of a compact ledger. If agreedOnly is set, it uses
// only edges with status Agreed.
func (l *Ledger) hops(m Matching, agreedOnly bool) iter.Seq[hop] {
	own := uint32(len(l.Accounts)) // also the number of the zero endpoint
	return func(yield func(hop) bool) {
		for i := range l.Len() {
			k := l.graph.link(i)
			if l.effect(m, i, k.leftOut, true) != Counted || (agreedOnly && m.Status[i] != Agreed) || k.source == own {
				continue
			}
			if k.destination < own && !yield(hop{int(k.period), k.source, k.destination}) {
				return
			}
			if l.Rules.Neighbourhood && k.source < own && !yield(hop{int(k.period), k.destination, k.source}) {
				return
			}
		}
	}
}

func newSources(accounts int, hops iter.Seq[hop], limit int) *Sources {
	s := &Sources{accounts: accounts, hops: hops, payers: newBoundedSets(accounts, limit)}
	for h := range hops {
		if s.isForeign(h) {
			s.payers.add(h.to, h.from)
		}
	}
	return s
}

func (s *Sources) isForeign(h hop) bool { return int(h.from) >= s.accounts }

// Few reports whether account has at least one foreign payer, but fewer than minSources whose
// amounts both banks agree on.
func (s *Sources) Few(account, minSources int) bool {
	return s.Payers(account) > 0 && cmp.Or(s.agreed, s).Payers(account) < minSources
}

// Payers returns the number of foreign accounts that have paid account, capped at the limit s was
// created with.
func (s *Sources) Payers(account int) int { return len(s.payers.of[account]) }

// Withheld reports, for each account, whether min_sources suppresses its score. It does if
// [Sources.Few] is true, or if the same test holds for all foreign accounts that the score depends
// on, directly or through this bank's other accounts. minSources must not exceed the limit s was
// created with.
func (s *Sources) Withheld(minSources, periods, iterations int) []bool {
	withheld := make([]bool, s.accounts)
	if minSources < 2 {
		return withheld
	}
	all := s.dependencies(minSources, periods, iterations)
	agreed := all
	if s.agreed != nil {
		agreed = s.agreed.dependencies(minSources, periods, iterations)
	}
	for account := range withheld {
		withheld[account] = s.Few(account, minSources) || (len(all.of[account]) > 0 && len(agreed.of[account]) < minSources)
	}
	return withheld
}

// dependencies returns up to limit foreign accounts that each score depends on. It simulates the
// propagation: in each iteration, an account inherits its payers' previous dependencies.
func (s *Sources) dependencies(limit, periods, iterations int) boundedSets {
	all, before := newBoundedSets(s.accounts, limit), make([]int, s.accounts)
	byPeriod := make([][]hop, periods)
	for h := range s.hops {
		if h.period < periods {
			byPeriod[h.period] = append(byPeriod[h.period], h)
		}
	}
	for _, hops := range byPeriod {
		for range iterations {
			for _, h := range hops {
				if !s.isForeign(h) {
					before[h.from] = len(all.of[h.from])
				}
			}
			for _, h := range hops {
				if s.isForeign(h) {
					all.add(h.to, h.from)
				} else {
					all.add(h.to, all.of[h.from][:before[h.from]]...)
				}
			}
		}
	}
	return all
}

// boundedSets holds, for each own account, a set of at most limit foreign accounts.
type boundedSets struct {
	limit int
	of    [][]uint32
}

func newBoundedSets(accounts, limit int) boundedSets {
	return boundedSets{limit, make([][]uint32, accounts)}
}

func (s boundedSets) add(account uint32, sources ...uint32) {
	for _, source := range sources {
		if len(s.of[account]) < s.limit && !slices.Contains(s.of[account], source) {
			s.of[account] = append(s.of[account], source)
		}
	}
}
