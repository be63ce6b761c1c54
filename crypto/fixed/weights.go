package fixed

import (
	"cmp"
	"encoding/binary"
	"math/big"
	"slices"
)

// Weights returns the integer weights [w0, w1, w2, ...] for the update of one account. The first
// one, w0 = 2^bits - delta, applies to the account's own old score. The others apply to the sources
// of its income, one for each amount and in the same order:
//
//	new = w0·old + Σ w_j·source_j        with a scale that is 2^bits times the old one
//
// Each w_j is delta·amount_j / Σ amounts, rounded down. The units lost by rounding down are given
// back, one each, to the weights with the largest remainders, and to the lower index in case of a
// tie. So w1 + w2 + ... is exactly delta, and all weights together sum to exactly 2^bits. Without
// amounts the result is [w0] alone: an account without income loses the fraction δ of its score
// (party/PROTOCOL.md, section 3.6).
//
// The unit of delta is 2^-bits (see [Delta]). Weights panics unless 1 <= bits <= [MaxWeightBits]
// and delta < 2^bits. It also panics if amounts is not empty but sums to zero. It takes O(n log n)
// time for n amounts, and all intermediate values are exact.
func Weights(delta uint64, amounts []Amount, bits int) []uint64 {
	checkWeightBits(bits)
	if delta >= uint64(1)<<bits {
		panic("fixed: delta is not below 2^bits")
	}
	weights := make([]uint64, 1, 1+len(amounts))
	weights[0] = uint64(1)<<bits - delta
	if len(amounts) == 0 {
		return weights
	}
	var sum Amount
	for _, a := range amounts {
		sum = sum.Add(a)
	}
	if sum.IsZero() {
		panic("fixed: income of no money")
	}
	total := sum.Big()
	share := new(big.Int)
	remainder := new(big.Int)
	damping, amount := new(big.Int).SetUint64(delta), new(big.Int)
	remainders := make([]Amount, len(amounts))
	left := delta
	var buf [16]byte
	for j, a := range amounts {
		binary.BigEndian.PutUint64(buf[:8], a.hi)
		binary.BigEndian.PutUint64(buf[8:], a.lo)
		share.Mul(amount.SetBytes(buf[:]), damping)
		share.QuoRem(share, total, remainder)
		w := share.Uint64() // at most delta, so it fits
		weights = append(weights, w)
		left -= w
		remainders[j] = amountOf(remainder)
	}
	for _, j := range descendingOrder(remainders)[:left] {
		weights[1+j]++
	}
	return weights
}

// descendingOrder returns the indices of values, sorted from largest value to smallest. Ties are
// ordered by index.
func descendingOrder(values []Amount) []int {
	order := make([]int, len(values))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		return cmp.Or(values[j].Compare(values[i]), cmp.Compare(i, j))
	})
	return order
}
