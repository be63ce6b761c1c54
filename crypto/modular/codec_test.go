package modular

import (
	"bytes"
	"errors"
	"math/big"
	"slices"
	"testing"

	"riskprop/party/partytest/long"
)

// refCodecDecode is a math/big reference implementation of Codec.Decode for the modulus root².
func refCodecDecode(blob []byte, root *big.Int, radix int) (xs []*big.Int) {
	m, size := new(big.Int).Mul(root, root), root.BitLen()/8+1
	inverse := new(big.Int).Exp(big.NewInt(2), big.NewInt(int64(-radix)), m)
	for pair := range slices.Chunk(blob, 2*size) {
		x := new(big.Int).SetBytes(pair[size:])
		x.Mul(x, root).Add(x, new(big.Int).SetBytes(pair[:size]))
		xs = append(xs, x.Mod(x.Mul(x, inverse), m))
	}
	return xs
}

// Residues encoded by one backend must decode and multiply correctly on every other, using either
// backend's Montgomery radix.
func TestCodecAcrossBackends(t *testing.T) {
	long.NoRace(t)
	s := newSource(40)
	for _, bits := range []int{2, 7, 8, 52, 60, 61, 64, 516, 517, 2048, 4096} {
		root := s.modulus(bits)
		m := new(big.Int).Mul(root, root)
		largest := new(big.Int).Lsh(root, 1)
		extreme := bytes.Repeat(largest.Sub(largest, big.NewInt(1)).FillBytes(make([]byte, bits/8+1)), 2)
		var rings []*Ring
		for _, e := range engines() {
			rings = append(rings, newRing(m, e))
		}
		for _, from := range rings {
			v := from.Vector(s.edgeResidues(m, 5))
			v = v.Mul(v)
			for _, to := range rings {
				for _, radix := range []int{from.Radix(), to.Radix(), 0} {
					blob := from.Codec(radix).Append([]byte{1}, v)[1:]
					wantInts(t, "Append", v, refCodecDecode(blob, root, radix))
					blob = append(blob, extreme...)
					got, err := to.Codec(radix).Decode(blob)
					if err != nil {
						t.Fatal(err)
					}
					want := to.Vector(refCodecDecode(blob, root, radix))
					wantInts(t, "Decode", got, want.Ints())
					wantInts(t, "product", got.Mul(got), want.Mul(want).Ints())
				}
			}
		}
	}
}

func TestCodecRejectsInvalidInput(t *testing.T) {
	r := NewRing(big.NewInt(15 * 15))
	c := r.Codec(r.Radix())
	if _, err := c.Decode([]byte{1, 2, 3}); !errors.Is(err, ErrLength) {
		t.Errorf("half a residue: %v", err)
	}
	for _, blob := range [][]byte{{29, 29, 30, 0, 255, 0}, {0, 0, 0, 30}} {
		if _, err := c.Decode(blob); !sameError(err, &ElementError{Index: 1, Err: ErrRange}) {
			t.Errorf("%v: %v", blob, err)
		}
	}
	wantPanic(t, "no square", func() { NewRing(big.NewInt(15)).Codec(0) })
	wantPanic(t, "another ring", func() { c.Append(nil, NewRing(big.NewInt(49)).Vector(nil)) })
}
