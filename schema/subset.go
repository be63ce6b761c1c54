package schema

import "math/bits"

// Quorum returns the minimum number s of members required for a monthly run, given n members and
// threshold t. Any s members can multiply secret-shared values (s ≥ 2t+1), and any two sets of s
// members have an honest member in common (2s-n > t).
func Quorum(n, t int) int { return max(2*t+1, (n+t)/2+1) }

// Members is a subset of a roster, stored as a bit mask in which bit i represents member i.
type Members uint32

// Has reports whether the set contains member i. It returns false if i is negative.
func (m Members) Has(i int) bool { return i >= 0 && m>>i&1 == 1 }

// Len returns the size of the set.
func (m Members) Len() int { return bits.OnesCount32(uint32(m)) }

// Within reports whether every member index in the set is less than n.
func (m Members) Within(n int) bool { return m>>n == 0 }

// Names returns the names of the members in the set. roster lists all names in index order.
func (m Members) Names(roster []string) (names []string) {
	for i, name := range roster {
		if m.Has(i) {
			names = append(names, name)
		}
	}
	return names
}
