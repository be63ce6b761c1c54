package party

import "math/bits"

// Set is a set of members, by their index in the roster. The zero value is the empty set.
type Set uint32

// SetOf returns the set containing the given roster indices.
func SetOf(members ...int) Set {
	var s Set
	for _, member := range members {
		s |= 1 << member
	}
	return s
}

// Has reports whether a member is in the set.
func (s Set) Has(member int) bool { return s>>member&1 == 1 }

// Len returns the number of members in the set.
func (s Set) Len() int { return bits.OnesCount32(uint32(s)) }

// Without returns the members of s that are not in t.
func (s Set) Without(t Set) Set { return s &^ t }
