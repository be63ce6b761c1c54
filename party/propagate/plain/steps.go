package plain

import (
	"encoding/binary"
	"io"
	"iter"
	"math"
	"slices"

	"riskprop/crypto/sample"
)

// Steps is like [Network.Values], but adds no noise.
func (n *Network) Steps(delta []float64, periods int) iter.Seq[[]float64] {
	return n.Values(Options{Delta: delta, Periods: periods})
}

// Values yields the values of all accounts, in ledger order, after each iteration. The final values
// correspond to those that the banks decrypt, before adding [Private] and applying
// [ledger.Rules.Score]. The neighbourhood method has two iterations, which yield q + Uq and g as
// defined in the package comment. Each iteration overwrites the yielded slice.
func (n *Network) Values(o Options) iter.Seq[[]float64] {
	return func(yield func([]float64) bool) {
		s := newState(n, o)
		if n.rules.Neighbourhood {
			s.neighbourhood(yield)
			return
		}
		for period := range o.Periods {
			for _, delta := range o.Delta {
				s.step(n.arcs(period), 1-delta, delta)
				if !yield(s.values) {
					return
				}
			}
		}
	}
}

// state holds the working data of a propagation in progress.
type state struct {
	*Network
	values []float64
	sums   []sum     // per-account accumulators, zero between iterations
	roots  []float64 // square root of each account's weighted degree; nil unless the method is neighbourhood

	sigma  float64
	random io.Reader
	// An account's noise is the sum of two samples: one drawn at the start, and one drawn in each
	// iteration. common holds the first sample, and noise holds the current sum, scaled like
	// values.
	common, noise []float64
}

// sum is the numerator and denominator of an account's weighted mean.
type sum struct{ risk, total float64 }

func newState(n *Network, o Options) *state {
	s := &state{Network: n, values: slices.Clone(n.initial), sums: make([]sum, len(n.initial)), sigma: o.Noise}
	if s.sigma > 0 {
		var key [32]byte
		binary.BigEndian.PutUint64(key[:], o.Seed)
		s.random = sample.Stream(key)
		s.common, s.noise = make([]float64, len(s.values)), make([]float64, len(s.values))
		for a := range s.common {
			s.common[a] = s.draw()
		}
	}
	return s
}

// draw returns an approximately normal noise sample with standard deviation s.sigma. As in the
// encrypted protocol, it sums 12 uniform values.
func (s *state) draw() float64 {
	var uniform [12 * 4]byte
	if _, err := io.ReadFull(s.random, uniform[:]); err != nil {
		panic("plain: " + err.Error()) // unreachable: the key stream is endless
	}
	x := -6.0
	for term := range slices.Chunk(uniform[:], 4) {
		x += float64(binary.BigEndian.Uint32(term)) / (1 << 32)
	}
	return s.sigma * x
}

// neighbourhood runs the two iterations of the neighbourhood method. It first divides each value by
// the square root of the account's weighted degree. On that scale, multiplying by the normalized
// weight matrix U is the same as taking the weighted mean that s.step computes.
func (s *state) neighbourhood(yield func([]float64) bool) {
	s.roots = make([]float64, len(s.values))
	for _, e := range s.arcs(0) {
		s.roots[e.destination] += e.weight
	}
	for a, degree := range s.roots {
		s.roots[a] = math.Sqrt(degree)
		s.values[a] = s.scaled(a, s.values[a])
	}
	x := make([]float64, len(s.values))
	for _, keep := range []float64{1, 0} {
		s.step(s.arcs(0), keep, 1)
		for a, root := range s.roots {
			x[a] = s.values[a] * root
			if root == 0 {
				x[a] = keep * s.initial[a]
			}
		}
		if !yield(x) {
			return
		}
	}
}

// scaled converts x to the scale of s.values. With the neighbourhood method, it divides x by the
// square root of the account's weighted degree; otherwise it returns x.
func (s *state) scaled(account int, x float64) float64 {
	switch {
	case s.roots == nil:
		return x
	case s.roots[account] == 0:
		return 0
	}
	return x / s.roots[account]
}

// step runs one iteration: new = keep·old + take·(the weighted mean of the sources). If
// s.rules.OwnFunds is set, it updates only accounts with income, so periods with few payments are
// cheap.
func (s *state) step(arcs []arc, keep, take float64) {
	for a, common := range s.common {
		s.noise[a] = s.scaled(a, common+s.draw())
	}
	for _, e := range arcs {
		s.sums[e.destination].total += e.weight
		if e.source == outside {
			continue
		}
		sent := s.values[e.source]
		if s.noise != nil && s.banks != nil && s.banks[e.source] != s.banks[e.destination] {
			sent += s.noise[e.source]
		}
		s.sums[e.destination].risk += float64(e.weight * sent)
	}
	if !s.rules.OwnFunds {
		for a := range s.values {
			if s.sums[a].total == 0 {
				s.values[a] *= keep
			}
		}
	}
	for _, e := range arcs {
		if a := e.destination; s.sums[a].total > 0 {
			s.values[a] = float64(keep*s.values[a]) + take*s.sums[a].risk/s.sums[a].total
			s.sums[a] = sum{}
		}
	}
}
