package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// runDigits is the number of digits of each dividend that one remainderIFMA call consumes.
const runDigits = 20

// remainderKernel emits remainderIFMA, which keeps the table's powers of 2^52 in registers. The low
// and high product halves each use four accumulators, so that eight multiplications are
// independent.
func remainderKernel() {
	begin("remainderIFMA", "func(z []uint64, x []uint64, table []uint64)",
		"remainderIFMA sets every vector of z to (z·weight + x)/2^104 modulo eight moduli, below 2^52.",
		"For each vector, x has a number of 20 digits, the most significant one first. The table has",
		"2^(52·i) for i from 19 to 0, the weight, the moduli m, which are below 2^51, and -1/m mod 2^52.")
	zEnd := R8
	low, high := vector, func(i int) Register { return vector(4 + i) }
	power := func(i int) Register { return vector(8 + i) }
	weight := vector(28)
	digit := vector(29)
	remainder := vector(30)
	z := loadBase("z", RDI)
	words := loadLen("z", RCX)
	x := loadBase("x", RSI)
	table := loadBase("table", RBX)
	skipWords(z, words, zEnd)
	broadcast(digitMask, mask)
	for i := range runDigits + 1 { // the extra iteration loads the weight register, an alias of power(runDigits)
		VMOVDQU64(at(table, i), power(i))
	}
	repeat("remainderIFMA_number", z, zEnd, func() {
		VMOVDQU64(at(z, 0), remainder)
		for i := range 8 {
			VPXORQ(vector(i), vector(i), vector(i))
		}
		VPMADD52LUQ(weight, remainder, low(3))
		VPMADD52HUQ(weight, remainder, high(3))
		for i := range runDigits {
			VPBROADCASTQ(Mem{Base: x, Disp: wordSize * i}, digit)
			VPMADD52LUQ(power(i), digit, low(i%4))
			VPMADD52HUQ(power(i), digit, high(i%4))
		}
		for _, half := range []func(int) Register{low, high} {
			VPADDQ(half(1), half(0), half(0))
			VPADDQ(half(3), half(2), half(2))
			VPADDQ(half(2), half(0), half(0))
		}
		m := low(1)
		inverse := low(2)
		q := low(3)
		VMOVDQU64(at(table, runDigits+1), m)
		VMOVDQU64(at(table, runDigits+2), inverse)
		// shift divides sum by 2^52 modulo m with one Montgomery step; see the quotient function.
		shift := func(sum Register) {
			VPXORQ(q, q, q)
			VPMADD52LUQ(inverse, sum, q)
			VPADDQ(mask, sum, sum)
			VPSRLQ(Imm(52), sum, sum)
			VPMADD52HUQ(m, q, sum)
		}
		shift(low(0))
		VPADDQ(low(0), high(0), high(0))
		shift(high(0))
		VMOVDQU64(high(0), at(z, 0))
		advance(vectorSize, z)
		advance(runDigits*wordSize, x)
	})
	finish()
}

// divisibilityKernel emits divisibilityIFMA, which tests remainders for divisibility by primes p.
// Multiplying a remainder by 1/p mod 2^52 yields the exact quotient if p divides it, and a value
// above (2^52-1)/p otherwise. Adding an offset from the table then sets bit 52 only in the second
// case; see ifma.Divisor.
func divisibilityKernel() {
	begin("divisibilityIFMA", "func(z []uint64, table []uint64)",
		"divisibilityIFMA clears the bit 2^52 in the words of z that were multiples of a prime of their",
		"lane, and sets it in all others. z has vectors of numbers below 2^52. The table has vectors with",
		"1/p mod 2^52 and with 2^52-1 - ⌊(2^52-1)/p⌋, alternately, for one or more primes p in each lane.")
	zEnd := R8
	tableEnd := R9
	number := column(0)
	limit := column(1)
	result := column(2)
	z := loadBase("z", RDI)
	words := loadLen("z", RCX)
	skipWords(z, words, zEnd)
	table := loadBase("table", RBX)
	loadLen("table", words)
	skipWords(table, words, tableEnd)
	broadcast(1<<64-1, ones)
	repeat("divisibilityIFMA_number", z, zEnd, func() {
		VMOVDQU64(at(z, 0), number)
		VPXORQ(result, result, result)
		VPADDQ(ones, result, result)
		MOVQ(table, RDX)
		repeat("divisibilityIFMA_prime", RDX, tableEnd, func() {
			VMOVDQU64(at(RDX, 0), stream)
			VMOVDQU64(at(RDX, 1), limit)
			VPMADD52LUQ(stream, number, limit)
			VPANDQ(limit, result, result)
			advance(2*vectorSize, RDX)
		})
		VMOVDQU64(result, at(z, 0))
		advance(vectorSize, z)
	})
	finish()
}
