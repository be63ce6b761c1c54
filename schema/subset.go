package schema

import "math/bits"

// Quorum returns the fewest of n members that may run a month with threshold t. So many can
// multiply shares (s ≥ 2t+1), and any two such subsets have an honest member in common (2s-n > t).
// It is exported for riskprop's own commands.
func Quorum(n, t int) int { return max(2*t+1, (n+t)/2+1) }

// Members is a subset of a roster: bit i stands for member i.
// It is exported for riskprop's own commands.
type Members uint32

// Has reports whether the set has member i. It has none with a negative index.
func (m Members) Has(i int) bool { return i >= 0 && m>>i&1 == 1 }

// Len returns the size of the set.
func (m Members) Len() int { return bits.OnesCount32(uint32(m)) }

// Within reports whether the set fits a roster of n members.
func (m Members) Within(n int) bool { return m>>n == 0 }

// Names returns the names in the set, given those of the whole roster.
func (m Members) Names(roster []string) (names []string) {
	for i, name := range roster {
		if m.Has(i) {
			names = append(names, name)
		}
	}
	return names
}
