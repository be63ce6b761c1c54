package ladder

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"math/bits"

	"riskprop/crypto/sample"
)

// seedSize is the length in bytes of a seed that expands to a pseudorandom share.
const seedSize = 32

// ErrInconsistent means that a party sent incorrect shares in this round or an earlier one.
var ErrInconsistent = errors.New("the shares of the comparison do not fit together: " +
	"a member has sent wrong ones, and public data do not tell which")

// Sharing is Shamir secret sharing among 3 to 31 parties, with polynomials of degree t = Threshold.
// Parties are numbered from 0, and party i has evaluation point i+1. The field is the smallest
// GF(2^b) that contains these points.
type Sharing struct{ Parties, Threshold int }

// Planes returns the number of bit planes in a [Vector], which is the b of GF(2^b).
func (s Sharing) Planes() int { return bits.Len(uint(s.Parties)) }

// Multipliers returns the number of parties that reshare their products in a multiplication. These
// are the first 2t+1 parties.
func (s Sharing) Multipliers() int { return 2*s.Threshold + 1 }

// Embed converts a packed bit list to a vector of the field elements 0 and 1.
func (s Sharing) Embed(list []byte) Vector {
	v := zero(s.Planes(), len(list))
	copy(v[0], list)
	return v
}

// seeded reports whether dealer sends party a seed instead of a full share. Seeds go to the dealer
// itself and to the next Threshold-1 parties, in cyclic order.
func (s Sharing) seeded(dealer, party int) bool {
	return (party-dealer+s.Parties)%s.Parties < s.Threshold
}

// Dealt returns the length in bytes of the message that [Sharing.Deal] produces for party. size is
// the [Vector.Len] of the secret.
func (s Sharing) Dealt(dealer, party, size int) int {
	if s.seeded(dealer, party) {
		return seedSize
	}
	return s.Planes() * size
}

// Deal splits secret into shares. For each party, including the dealer, it yields the party's index
// and message. The first Threshold messages are seeds that expand to pseudorandom shares. These
// shares and the secret determine the polynomial, from which the other shares are computed.
func (s Sharing) Deal(dealer int, secret Vector, random io.Reader) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		points, values := []int{0}, []Vector{secret}
		for k := range s.Threshold {
			party, seed := (dealer+k)%s.Parties, read(random, seedSize)
			points = append(points, party+1)
			values = append(values, s.Share(dealer, party, secret.Len(), seed))
			if !yield(party, seed) {
				return
			}
		}
		for party := range s.Parties {
			if !s.seeded(dealer, party) && !yield(party, s.interpolate(party+1, points, values).Bytes()) {
				return
			}
		}
	}
}

// Share decodes party's share from dealer's message, which must have the length returned by
// [Sharing.Dealt].
func (s Sharing) Share(dealer, party, size int, message []byte) Vector {
	if s.seeded(dealer, party) {
		message = read(sample.Stream([seedSize]byte(message)), s.Planes()*size)
	}
	return parse(s.Planes(), message)
}

// Reduce performs degree reduction [GRR98]: it combines the shares that a party received from the
// first 2t+1 parties into its degree-t share of the product.
func (s Sharing) Reduce(shares []Vector) Vector {
	points := make([]int, s.Multipliers())
	for party := range points {
		points[party] = party + 1
	}
	return s.interpolate(0, points, shares)
}

// Open reconstructs a shared bit list. shares[i] is party i's share as encoded by [Vector.Bytes],
// or nil if the party is absent. More than t shares must be present, all of the same length. Open
// returns [ErrInconsistent] if they do not lie on one polynomial or a reconstructed value is not 0
// or 1.
func (s Sharing) Open(shares [][]byte) ([]byte, error) {
	var points []int
	var values []Vector
	for party, share := range shares {
		switch {
		case share == nil:
		case len(points) <= s.Threshold:
			points = append(points, party+1)
			values = append(values, parse(s.Planes(), share))
		case !bytes.Equal(s.interpolate(party+1, points, values).Bytes(), share):
			return nil, ErrInconsistent
		}
	}
	secret := s.interpolate(0, points, values)
	if !bytes.Equal(secret.Bytes(), s.Embed(secret[0]).Bytes()) {
		return nil, ErrInconsistent
	}
	return secret[0], nil
}

// interpolate evaluates at x the lowest-degree polynomial that maps points[i] to values[i].
func (s Sharing) interpolate(x int, points []int, values []Vector) Vector {
	b := s.Planes()
	sum := zero(b, values[0].Len())
	for i, point := range points {
		numerator, denominator := 1, 1
		for _, other := range points {
			if other != point {
				numerator = multiply(b, numerator, x^other)
				denominator = multiply(b, denominator, point^other)
			}
		}
		// The field has at most 32 elements, so divide by exhaustive search.
		factor := 0
		for multiply(b, factor, denominator) != numerator {
			factor++
		}
		for j, plane := range values[i] {
			sum.add(multiply(b, factor, 1<<j), plane)
		}
	}
	return sum
}

func read(stream io.Reader, size int) []byte {
	data := make([]byte, size)
	if _, err := io.ReadFull(stream, data); err != nil {
		panic("ladder: " + err.Error()) // unreachable: callers pass endless pseudorandom streams
	}
	return data
}
