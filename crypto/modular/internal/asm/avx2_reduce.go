package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// reduceAVX2 emits the Montgomery reduction kernel, which adds q·m to t. It computes the quotient q
// one block of digits at a time, choosing the digits so that the lowest remaining columns of t
// become zero. It then adds the rest of that block's product with m to the higher columns.
//
// Additional registers: BX points to m and R12 to k0. The current block of q is stored as triples
// at CX and as digits at R10. Y15 holds the carry into the next digit.
func reduceAVX2() {
	begin("reduceAVX2", "func(t, m []uint64, k0 *[4]uint64)",
		"reduceAVX2 adds the multiple q·m to t that leaves only its last len(m) words, as columns. m has",
		"triples. The digits of q replace the first words of t.")
	alignedFrame(fullBlock*tripleSize, RCX)
	loadBounds("t", RDI, R8)
	loadBounds("m", RBX, R9)
	SUBQ(R9, R8)
	ADDQ(RBX, R8)
	MOVQ(RDI, RSI)
	MOVQ(RDI, R10)
	loadValue("k0", R12)
	fill(1<<limbBits-1, Y14)
	VPXOR(Y15, Y15, Y15)
	avx2Blocks("reduceAVX2", RSI, R8, tripleSize, func(b avx2Block) {
		splitDigit(limb(R12, 0), Y6, Y7)
		for s := range b.limbs {
			gatherColumns(s)
			quotientDigit(s)
		}
		advance(b.limbs*limbSize, R10)
		b.eachPart(b.limbs, func(b avx2Block) {
			for j := range b.limbs {
				VMOVDQU(b.part.of(RCX, j), ymm(j))
				for i := range j {
					addProduct(b.part.of(RBX, b.limbs+i-j), ymm(j), b.column(i))
				}
			}
			LEAQ(lows.of(RDI, b.limbs), RAX)
			LEAQ(lows.of(RBX, b.limbs), RDX)
			b.pass()
		})
	})
	addToDigit(Y15, RDI)
	finish()
}

// addProduct adds x·y to a register.
func addProduct(x Op, y, to Register) {
	VPMULUDQ(x, y, Y12)
	VPADDQ(Y12, to, to)
}

// gatherColumns prepares the input of quotientDigit(s). It loads the three columns of digit
// position s into Y0 to Y2, and adds the terms of q·m that the block's earlier quotient digits
// contribute there. If s > 0, Y3 to Y5 must hold the limbs of quotient digit s-1 and their sum.
func gatherColumns(s int) {
	for p := range sums + 1 {
		column := ymm(int(p))
		VMOVDQU(p.of(RDI, s), column)
		for j := range s - 1 {
			VMOVDQU(p.of(RCX, j), Y11)
			addProduct(p.of(RBX, s-j), Y11, column)
		}
		if s > 0 {
			addProduct(p.of(RBX, 1), ymm(3+int(p)), column)
		}
	}
}

// quotientDigit computes digit s of the current block of the Montgomery quotient from the columns
// in Y0 to Y2. It stores the digit in the array at R10. The digit's Karatsuba triple is stored in
// the array at CX and also left in Y3 to Y5. The carry is left in Y15.
func quotientDigit(s int) {
	VPSUBQ(Y0, Y2, Y2)
	VPSUBQ(Y1, Y2, Y2)
	VPADDQ(Y15, Y0, Y0)
	quotientLimbs(Y0, Y2, Y3, Y4)
	eliminate(Y3, Y0, Y2)
	eliminate(Y4, Y2, Y1)
	VMOVDQU(Y1, Y15)
	VPADDQ(Y3, Y4, Y5)
	for p := range sums + 1 {
		VMOVDQU(ymm(3+int(p)), p.of(RCX, s))
	}
	VPSLLQ(Imm(limbBits), Y4, Y12)
	VPOR(Y3, Y12, Y12)
	VMOVDQU(Y12, limb(R10, s))
}

// quotientLimbs computes the quotient digit (first + second·2^28)·k0 mod 2^56 and puts its limbs in
// low and high. Y6 and Y7 must hold the limbs of k0 = -1/m mod 2^56. Both results are on the
// reduction's critical path, so they are computed together to reduce latency.
func quotientLimbs(first, second, low, high Register) {
	VPSRLQ(Imm(limbBits), first, high)
	VPAND(Y14, first, low)
	VPMULUDQ(Y7, first, Y12)
	VPADDQ(second, high, high)
	VPMULUDQ(Y6, low, low)
	VPMULUDQ(Y6, high, high)
	VPSRLQ(Imm(limbBits), low, Y13)
	VPAND(Y14, low, low)
	VPADDQ(Y12, high, high)
	VPADDQ(Y13, high, high)
	VPAND(Y14, high, high)
}

// eliminate multiplies the quotient limb q by the two lowest limbs of the modulus and adds the
// products to column and next. This zeroes the low 28 bits of column. The remaining bits are
// carried into next.
func eliminate(q, column, next Register) {
	addProduct(lows.of(RBX, 0), q, column)
	addProduct(highs.of(RBX, 0), q, next)
	VPSRLQ(Imm(limbBits), column, column)
	VPADDQ(column, next, next)
}
