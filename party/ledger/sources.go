package ledger

import (
	"cmp"
	"iter"
	"slices"
)

// Sources tells on which accounts at other banks the scores of a bank's accounts depend. From a
// score that depends on few of them, the bank may be able to compute theirs.
type Sources struct {
	accounts int
	hops     iter.Seq[hop]
	payers   sets
	agreed   *Sources // the same for the edges whose amounts agree; nil if all do
}

// hop is an arc that brings the score of another account to one of the bank. The bank's accounts
// are numbered as in Ledger.Accounts, and those of other banks follow.
type hop struct {
	period   int
	from, to uint32
}

// Sources returns the sources for some of the ledger's edges, which can be gone through several
// times. Payers counts up to most. With [Rules.Neighbourhood], a payee counts as a payer too.
func (l *Ledger) Sources(edges iter.Seq[Edge], most int) *Sources {
	c := (&Ledger{Bank: l.Bank, Rules: l.Rules, Accounts: l.Accounts, Edges: slices.Collect(edges)}).Compact()
	return c.MatchedSources(c.Unmatched(), most)
}

// MatchedSources returns the sources for the edges that count after matching. A payer counts
// towards a minimum only if both banks list the same amount: by editing its own amounts, a bank
// could otherwise shrink all payers of an account but one to nothing.
func (l *Ledger) MatchedSources(m Matching, most int) *Sources {
	l = l.Compact()
	s := newSources(len(l.Accounts), l.hops(m, false), most)
	if slices.ContainsFunc(m.Status, func(s Status) bool { return s != Agreed }) {
		s.agreed = newSources(len(l.Accounts), l.hops(m, true), most)
	}
	return s
}

// hops yields those of the edges of a compact ledger that count, or only of the agreed ones.
func (l *Ledger) hops(m Matching, agreed bool) iter.Seq[hop] {
	own := uint32(len(l.Accounts)) // also the number of the zero endpoint
	return func(yield func(hop) bool) {
		for i := range l.Len() {
			k := l.graph.link(i)
			if l.effect(m, i, k.leftOut, true) != Counted || (agreed && m.Status[i] != Agreed) || k.source == own {
				continue
			}
			if (k.destination < own && !yield(hop{int(k.period), k.source, k.destination})) ||
				(l.Rules.Neighbourhood && k.source < own && !yield(hop{int(k.period), k.destination, k.source})) {
				return
			}
		}
	}
}

func newSources(accounts int, hops iter.Seq[hop], most int) *Sources {
	s := &Sources{accounts: accounts, hops: hops, payers: newSets(accounts, most)}
	for h := range hops {
		if s.isForeign(h) {
			s.payers.add(h.to, h.from)
		}
	}
	return s
}

func (s *Sources) isForeign(h hop) bool { return int(h.from) >= s.accounts }

// Few reports whether an account has a payer at another bank, but fewer than least that count
// towards a minimum.
func (s *Sources) Few(account, least int) bool {
	return s.Payers(account) > 0 && cmp.Or(s.agreed, s).Payers(account) < least
}

// Payers returns how many accounts at other banks have paid an account.
func (s *Sources) Payers(account int) int { return len(s.payers.of[account]) }

// Withheld returns the accounts that do not learn their scores with min_sources: those that fewer
// accounts at other banks have paid, though at least one, and those whose scores depend on so few
// of them at all, also through other accounts of this bank. The least must not be above the most
// that Payers counts.
func (s *Sources) Withheld(least, periods, iterations int) []bool {
	withheld := make([]bool, s.accounts)
	if least < 2 {
		return withheld
	}
	all := s.follow(least, periods, iterations)
	agreed := all
	if s.agreed != nil {
		agreed = s.agreed.follow(least, periods, iterations)
	}
	for account := range withheld {
		withheld[account] = s.Few(account, least) || (len(all.of[account]) > 0 && len(agreed.of[account]) < least)
	}
	return withheld
}

// follow follows the steps of the computation: in each of them, an account comes to depend on what
// its payers depended on before.
func (s *Sources) follow(most, periods, iterations int) sets {
	all, before := newSets(s.accounts, most), make([]int, s.accounts)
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

// sets holds a set of accounts at other banks for each account, up to a size.
type sets struct {
	most int
	of   [][]uint32
}

func newSets(accounts, most int) sets { return sets{most, make([][]uint32, accounts)} }

func (s sets) add(account uint32, sources ...uint32) {
	for _, source := range sources {
		if len(s.of[account]) < s.most && !slices.Contains(s.of[account], source) {
			s.of[account] = append(s.of[account], source)
		}
	}
}
