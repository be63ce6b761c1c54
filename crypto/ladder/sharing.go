package ladder

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"math/bits"

	"riskprop/crypto/sample"
)

// seedSize is the number of bytes from which a share is expanded.
const seedSize = 32

// ErrInconsistent means that some party has sent wrong shares, now or earlier.
var ErrInconsistent = errors.New("the shares of the comparison do not fit together: " +
	"a member has sent wrong ones, and public data do not tell which")

// Sharing is Shamir's scheme with polynomials of degree Threshold, among 3 to 31 parties. Parties
// count from 0, and party i has the point i+1. The field is the smallest that has these points.
type Sharing struct{ Parties, Threshold int }

// Planes returns b, the number of planes of a [Vector].
func (s Sharing) Planes() int { return bits.Len(uint(s.Parties)) }

// Multipliers returns 2t+1. That many parties, the first ones, deal the products of their shares.
func (s Sharing) Multipliers() int { return 2*s.Threshold + 1 }

// Embed returns a list of bits as a vector.
func (s Sharing) Embed(list []byte) Vector {
	v := zero(s.Planes(), len(list))
	copy(v[0], list)
	return v
}

// seeded reports whether a party gets a seed in place of its share: the dealer and the next t-1 do.
func (s Sharing) seeded(dealer, party int) bool {
	return (party-dealer+s.Parties)%s.Parties < s.Threshold
}

// Dealt returns the length of a dealer's message to a party, for a vector of a given Len.
func (s Sharing) Dealt(dealer, party, size int) int {
	if s.seeded(dealer, party) {
		return seedSize
	}
	return s.Planes() * size
}

// Deal yields the message to each party, the dealer included. The shares that follow from the t
// seeds are uniform, and with the secret they determine the polynomial.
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

// Share returns the share in a dealer's message, whose length must be that of [Sharing.Dealt].
func (s Sharing) Share(dealer, party, size int, message []byte) Vector {
	if s.seeded(dealer, party) {
		message = read(sample.Stream([seedSize]byte(message)), s.Planes()*size)
	}
	return parse(s.Planes(), message)
}

// Reduce returns a party's share of a product, from its shares of what each multiplier has dealt
// [GRR98].
func (s Sharing) Reduce(shares []Vector) Vector {
	points := make([]int, s.Multipliers())
	for party := range points {
		points[party] = party + 1
	}
	return s.interpolate(0, points, shares)
}

// Open returns a shared list of bits. shares has the [Vector.Bytes] of each party, all of one length,
// or nil for a party that is absent. More than t must be there. The error is [ErrInconsistent] if
// they do not lie on one polynomial, or its values are not bits.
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

// interpolate returns the value at x of the polynomial of the lowest degree through some values.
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
		panic("ladder: " + err.Error()) // a key stream does not end
	}
	return data
}
