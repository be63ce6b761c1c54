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
	agreed   *Sources // the same data for edges with status Agreed only; nil if all edges are Agreed
}

// hop is one step in which a score flows along an edge to one of this bank's accounts. This bank's
// accounts are numbered as in Ledger.Accounts; foreign accounts have higher numbers.
type hop struct {
	period   int
	from, to uint32
}

// MatchedSources returns the foreign accounts that l's scores depend on, considering the edges that
// still carry scores after the matching m. [Sources.Payers] counts at most limit payers per
// account. With [Rules.Neighbourhood], scores flow both ways, so it also counts payees.
//
// A payer counts towards min_sources only if both banks list the same amount. Otherwise a bank
// could isolate one payer's score by editing its own amounts to make the other payers negligible.
func (l *Ledger) MatchedSources(m Matching, limit int) *Sources {
	l = l.Compact()
	s := newSources(len(l.Accounts), l.hops(m, false), limit)
	if slices.ContainsFunc(m.Status, func(s Status) bool { return s != Agreed }) {
		s.agreed = newSources(len(l.Accounts), l.hops(m, true), limit)
	}
	return s
}

// hops yields a hop for each direction in which an edge carries a score to one of this bank's
// accounts. l must be compact. If agreedOnly is set, only edges with status Agreed are used.
func (l *Ledger) hops(m Matching, agreedOnly bool) iter.Seq[hop] {
	own := uint32(len(l.Accounts)) // the zero Endpoint's number; this bank's accounts have lower numbers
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

// Few reports whether account has foreign payers, but fewer than minSources of them paid an amount
// that both banks agree on.
func (s *Sources) Few(account, minSources int) bool {
	return s.Payers(account) > 0 && cmp.Or(s.agreed, s).Payers(account) < minSources
}

// Payers returns the number of foreign accounts that have paid account, capped at the limit s was
// created with.
func (s *Sources) Payers(account int) int { return len(s.payers.of[account]) }

// Withheld reports, for each account, whether min_sources suppresses its score. This happens in two
// cases:
//
//   - [Sources.Few] is true.
//   - The score depends on foreign accounts, but fewer than minSources of them contribute along
//     Agreed edges. This includes contributions through this bank's other accounts.
//
// Nothing is suppressed if minSources is below 2. minSources must not exceed the limit s was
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
		fewDependencies := len(all.of[account]) > 0 && len(agreed.of[account]) < minSources
		withheld[account] = s.Few(account, minSources) || fewDependencies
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

// boundedSets holds a set of foreign accounts for each of this bank's accounts. A set stops growing
// when its size reaches limit.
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
