package modular

import (
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"testing"

	"pgregory.net/rapid"

	"riskprop/party/partytest/long"
)

func drawSums(t *rapid.T, n int) Sums {
	s := Sums{Offsets: []int{0}}
	for range rapid.IntRange(0, 20).Draw(t, "rows") {
		if n > 0 {
			for range rapid.IntRange(0, 8).Draw(t, "terms") {
				s.Index = append(s.Index, uint32(rapid.IntRange(0, n-1).Draw(t, "index")))
				weight, shift := rapid.Uint64().Draw(t, "weight"), rapid.SampledFrom([]int{0, 24, 60}).Draw(t, "shift")
				s.Weights = append(s.Weights, weight>>shift)
			}
		}
		s.Offsets = append(s.Offsets, len(s.Index))
	}
	return s
}

func TestMultiExpMatchesReference(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		m := moduli(512).Draw(rt, "m")
		xs := residues(m, 6).Draw(rt, "xs")
		s := drawSums(rt, len(xs))
		v := drawRing(rt, m).Vector(xs)
		wantInts(rt, "MultiExp", v.MultiExp(s), refMultiExp(xs, s, m))
		wantInts(rt, "the argument", v, xs)
	})
}

func TestMultiExpOfExtremes(t *testing.T) { eachBackend(t, testMultiExpOfExtremes) }

func testMultiExpOfExtremes(t *testing.T, e *engine) {
	r := newRing(shiftedPlusOne(100, 64), e)
	v := r.Vector([]*big.Int{new(big.Int), big.NewInt(1), big.NewInt(100), big.NewInt(2)})
	s := Sums{
		Offsets: []int{0, 0, 1, 2, 4, 6, 8, 8},
		Index:   []uint32{0, 0, 1, 2, 2, 2, 3, 3},
		Weights: []uint64{0, 1, math.MaxUint64, 1, math.MaxUint64, math.MaxUint64, 1 << 63, 1},
	}
	wantInts(t, "MultiExp", v.MultiExp(s), refMultiExp(v.Ints(), s, r.m))
	wantInts(t, "no rows", v.MultiExp(Sums{}), nil)
	wantInts(t, "no rows of nothing", r.Vector(nil).MultiExp(Sums{Offsets: []int{0}}), nil)
	wantInts(t, "empty rows of nothing", r.Vector(nil).MultiExp(Sums{Offsets: []int{0, 0}}), []*big.Int{big.NewInt(1)})
}

// MultiExp must handle a mix of empty rows, short rows, and rows long enough to be split across
// goroutines.
func TestMultiExpOfLongRows(t *testing.T) { eachBackend(t, testMultiExpOfLongRows) }

func testMultiExpOfLongRows(t *testing.T, e *engine) {
	s := newSource(5)
	v := s.vector(newRing(s.modulus(256), e), 300)
	sums := s.sums(v.Len(), 40, 0, 5000, 1, 0, 100, 2*maxSegment+1, 600, 0)
	got := v.MultiExp(sums)
	wantInts(t, "MultiExp", got, refMultiExp(v.Ints(), sums, v.ring.m))
}

func TestMultiExpAtProductionSize(t *testing.T) {
	long.NoRace(t)
	eachBackend(t, func(t *testing.T, e *engine) {
		s := newSource(6)
		v := s.vector(newRing(s.modulus(4096), e), 12)
		sums := s.sums(v.Len(), 40, 10, 3)
		wantInts(t, "MultiExp", v.MultiExp(sums), refMultiExp(v.Ints(), sums, v.ring.m))
	})
}

// MultiExp's addition chains must stay short for weights that are equal, close, far apart or nearly
// multiples of each other. These cases cover every branch of the algorithm.
func TestChainsOfRelatedWeights(t *testing.T) {
	weights := []uint64{1, 2, 3, 4, 7, 1 << 31, 1<<31 + 1, 3 << 31, 3<<31 - 1, math.MaxUint64 / 3, math.MaxUint64}
	eachBackend(t, func(t *testing.T, plain *engine) {
		s := newSource(22)
		e, log := traced(plain)
		v := s.vector(newRing(s.modulus(128), e), 3)
		for i, a := range weights {
			for j, b := range weights[i:] {
				for _, c := range weights[i+j:] {
					sums := Sums{Offsets: []int{0, 3}, Index: []uint32{0, 1, 2}, Weights: []uint64{b, c, a}}
					var got *Vector
					if log.run(func() { got = v.MultiExp(sums) }); log.products > 2*bits.Len64(c)+bits.Len64(b) {
						t.Errorf("weights %d take %d products", sums.Weights, log.products)
					}
					wantInts(t, fmt.Sprint("weights ", sums.Weights), got, refMultiExp(v.Ints(), sums, v.ring.m))
				}
			}
		}
	})
}

// Work must be split evenly over the SIMD lanes of 32 cores, even if most terms are in one row.
func TestSegmentsFillAllLanes(t *testing.T) {
	const lanes = 32 * maxLanes
	sums := newSource(23).sums(10, 32, 0, 20_000, 18, 18)
	segments, next := sums.segments(lanes), 0
	for _, g := range segments {
		if g.from != next || g.from < sums.Offsets[g.row] || g.to > sums.Offsets[g.row+1] ||
			g.terms() > ceilDiv(len(sums.Index), lanes) {
			t.Errorf("segment %+v after term %d", g, next)
		}
		next = g.to
	}
	if next != len(sums.Index) || len(segments) > lanes+sums.Rows() {
		t.Errorf("%d segments for %d of %d terms", len(segments), next, len(sums.Index))
	}
}

func TestValidateRejectsInvalidSums(t *testing.T) {
	ok := Sums{Offsets: []int{0, 2, 2, 3}, Index: []uint32{0, 4, 4}, Weights: []uint64{1, 2, 3}}
	if err := ok.Validate(5); err != nil || ok.Rows() != 3 {
		t.Errorf("valid sums: %v, %d rows", err, ok.Rows())
	}
	for name, s := range map[string]Sums{
		"weight missing":    {Offsets: ok.Offsets, Index: ok.Index, Weights: ok.Weights[:2]},
		"terms without row": {Index: ok.Index, Weights: ok.Weights},
		"late start":        {Offsets: []int{1, 3}, Index: ok.Index, Weights: ok.Weights},
		"negative start":    {Offsets: []int{-1, 3}, Index: ok.Index, Weights: ok.Weights},
		"falling":           {Offsets: []int{0, 2, 1, 3}, Index: ok.Index, Weights: ok.Weights},
		"terms left over":   {Offsets: []int{0, 2}, Index: ok.Index, Weights: ok.Weights},
		"beyond the terms":  {Offsets: []int{0, 4}, Index: ok.Index, Weights: ok.Weights},
		"beyond the vector": {Offsets: []int{0, 1}, Index: []uint32{5}, Weights: []uint64{1}},
		"far beyond":        {Offsets: []int{0, 1}, Index: []uint32{math.MaxUint32}, Weights: []uint64{1}},
	} {
		if s.Validate(5) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
