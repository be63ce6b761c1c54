package modular

import (
	"math/big"
	"testing"
)

func TestBufferPutInOrder(t *testing.T) {
	s := newSource(20)
	r := s.ring(256)
	v := s.vector(r, 10)
	b := r.Buffer(10)
	var views []*Vector
	for _, cut := range [][2]int{{0, 0}, {0, 3}, {3, 4}, {4, 10}} {
		b.Put(cut[0], v.Slice(cut[0], cut[1]))
		if b.Vector().Len() != cut[1] {
			t.Errorf("%d residues, want %d", b.Vector().Len(), cut[1])
		}
		views = append(views, b.Vector())
	}
	// Appending residues must not change the vectors returned earlier.
	for i, n := range []int{0, 3, 4, 10} {
		wantInts(t, "Vector", views[i], v.Slice(0, n).Ints())
	}
	if got := views[1].Mul(views[1]); got.Len() != 3 {
		t.Errorf("%d residues", got.Len())
	}
}

func TestBufferPutInAnyOrder(t *testing.T) {
	s := newSource(21)
	r := s.ring(256)
	v := s.vector(r, 10)
	b := r.Buffer(10)
	b.Put(0, s.vector(r, 3)) // overwritten below
	for _, cut := range [][2]int{{7, 10}, {3, 7}, {0, 3}, {5, 5}} {
		b.Put(cut[0], v.Slice(cut[0], cut[1]))
	}
	if b.Vector().Len() != 10 {
		t.Errorf("%d residues", b.Vector().Len())
	}
	wantInts(t, "Vector", b.Vector(), v.Ints())
	few := r.Buffer(4)
	few.Put(1, v.Slice(0, 2))
	if few.Vector().Len() != 3 {
		t.Errorf("%d residues, want one more than the last position", few.Vector().Len())
	}
}

func TestMisuseOfBufferPanics(t *testing.T) {
	r, other := NewRing(big.NewInt(101)), NewRing(big.NewInt(103))
	for name, call := range map[string]func(){
		"negative capacity": func() { r.Buffer(-1) },
		"put another ring":  func() { r.Buffer(2).Put(0, other.Vector([]*big.Int{big.NewInt(1)})) },
		"put too far":       func() { r.Buffer(2).Put(2, r.Vector([]*big.Int{big.NewInt(1)})) },
		"put before":        func() { r.Buffer(2).Put(-1, r.Vector([]*big.Int{big.NewInt(1)})) },
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%s: no panic", name)
				}
			}()
			call()
		}()
	}
}
