package modular

import (
	"fmt"
	"math/big"
)

// These reference implementations follow the definitions and process one number at a time.

func refMap(xs []*big.Int, f func(x *big.Int) *big.Int) []*big.Int {
	out := make([]*big.Int, len(xs))
	for i, x := range xs {
		out[i] = f(x)
	}
	return out
}

func refExp(x, e, m *big.Int) *big.Int { return new(big.Int).Exp(x, e, m) }

func refMul(x, y, m *big.Int) *big.Int {
	z := new(big.Int).Mul(x, y)
	return z.Mod(z, m)
}

func refProduct(xs []*big.Int, m *big.Int) *big.Int {
	p := big.NewInt(1)
	for _, x := range xs {
		p = refMul(p, x, m)
	}
	return p
}

func refNonUnit(xs []*big.Int, m *big.Int) int {
	for i, x := range xs {
		if new(big.Int).GCD(nil, nil, x, m).Cmp(big.NewInt(1)) != 0 {
			return i
		}
	}
	return -1
}

func refHorner(xs []*big.Int, group, shift int, m *big.Int) []*big.Int {
	var out []*big.Int
	for i, x := range xs {
		if i%group == 0 {
			out = append(out, big.NewInt(1))
		}
		e := new(big.Int).Lsh(big.NewInt(1), uint(shift*(i%group)))
		out[i/group] = refMul(out[i/group], refExp(x, e, m), m)
	}
	return out
}

func refMultiExp(xs []*big.Int, s Sums, m *big.Int) []*big.Int {
	var out []*big.Int
	for k := 1; k < len(s.Offsets); k++ {
		p := big.NewInt(1)
		for i := s.Offsets[k-1]; i < s.Offsets[k]; i++ {
			p = refMul(p, refExp(xs[s.Index[i]], new(big.Int).SetUint64(s.Weights[i]), m), m)
		}
		out = append(out, p)
	}
	return out
}

// refAppend appends the fixed-width, big-endian encoding of xs to out.
func refAppend(out []byte, xs []*big.Int, m *big.Int) []byte {
	for _, x := range xs {
		out = append(out, x.FillBytes(make([]byte, (m.BitLen()+7)/8))...)
	}
	return out
}

// refDecode returns the error that Ring.Decode should return for blob, or nil if blob is valid.
func refDecode(blob []byte, m *big.Int) error {
	width := (m.BitLen() + 7) / 8
	if len(blob)%width != 0 {
		return ErrLength
	}
	for i := range len(blob) / width {
		if new(big.Int).SetBytes(blob[i*width:][:width]).Cmp(m) >= 0 {
			return &ElementError{Index: i, Err: ErrRange}
		}
	}
	return nil
}

// refAllOps returns the expected output of runAllOps for the residues xs, with xs[0] as the fixed
// base.
func refAllOps(xs, exps []*big.Int, bits int, sums Sums, m *big.Int) []byte {
	power := func(e *big.Int) func(x *big.Int) *big.Int {
		return func(x *big.Int) *big.Int { return refExp(x, e, m) }
	}
	out := refAppend(nil, refMap(xs, func(x *big.Int) *big.Int { return refMul(x, x, m) }), m)
	var err error
	if first := refNonUnit(xs, m); first < 0 {
		out = refAppend(out, refMap(xs, func(x *big.Int) *big.Int { return new(big.Int).ModInverse(x, m) }), m)
	} else {
		err = &ElementError{Index: first, Err: ErrNotUnit}
	}
	out = fmt.Append(out, err, refProduct(xs, m), refNonUnit(xs, m))
	for _, ys := range [][]*big.Int{
		refMap(xs, power(exps[0])), refMap(xs, power(exps[1])), refHorner(xs, 3, bits/2, m), refMultiExp(xs, sums, m),
		refMap(exps, func(e *big.Int) *big.Int { return refExp(xs[0], e, m) }),
	} {
		out = refAppend(out, ys, m)
	}
	symbols := make([]int, len(exps))
	for i, e := range exps {
		symbols[i] = big.Jacobi(e, m)
	}
	coprime := new(big.Int).GCD(nil, nil, m, big.NewInt(3*5*7)).Cmp(big.NewInt(1)) == 0
	out = fmt.Append(out, refMap(exps, power(exps[0])), symbols, []bool{coprime})
	return refAppend(out, []*big.Int{refExp(xs[0], big.NewInt(3), m)}, m)
}
