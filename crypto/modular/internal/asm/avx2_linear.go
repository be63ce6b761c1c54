package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// These AVX2 kernels go once through their operands, which are not empty.

func unpackAVX2() {
	begin("unpackAVX2", "func(z, x []uint64)", "unpackAVX2 sets z to the limbs of the digits x.")
	loadBase("z", RDI)
	span("x", RSI, R8)
	fill(1<<limbBits-1, Y14)
	repeat("unpackAVX2_digit", RSI, R8, func() {
		splitDigit(limb(RSI, 0), Y0, Y1)
		VMOVDQU(Y0, limb(RDI, 0))
		VMOVDQU(Y1, limb(RDI, 1))
		move(limbSize, RSI)
		move(2*limbSize, RDI)
	})
	finish()
}

// carryAVX2 keeps the chain of carries short: only two additions and a shift for a digit depend on
// the digit before.
func carryAVX2() {
	begin("carryAVX2", "func(z, t []uint64)",
		"carryAVX2 sets the digits z to the value of the columns t, two for each digit.")
	span("z", RDI, R8)
	loadBase("t", RSI)
	fill(1<<(2*limbBits)-1, Y14)
	VPXOR(Y0, Y0, Y0)
	repeat("carryAVX2_digit", RDI, R8, func() {
		VMOVDQU(limb(RSI, 1), Y2)
		VPSLLQ(Imm(limbBits), Y2, Y1)
		VPAND(Y14, Y1, Y1)
		VPSRLQ(Imm(limbBits), Y2, Y2)
		VPADDQ(limb(RSI, 0), Y1, Y1)
		VPADDQ(Y0, Y1, Y1)
		VPSRLQ(Imm(2*limbBits), Y1, Y0)
		VPADDQ(Y2, Y0, Y0)
		VPAND(Y14, Y1, Y1)
		VMOVDQU(Y1, limb(RDI, 0))
		move(limbSize, RDI)
		move(2*limbSize, RSI)
	})
	finish()
}

func relaxAVX2() {
	begin("relaxAVX2", "func(t []uint64)",
		"relaxAVX2 moves the carry of every column to the next, which leaves columns below 2^37. The last",
		"column must have none.")
	span("t", RDI, R8)
	fill(1<<limbBits-1, Y14)
	VPXOR(Y0, Y0, Y0)
	repeat("relaxAVX2_column", RDI, R8, func() {
		VMOVDQU(limb(RDI, 0), Y1)
		VPAND(Y14, Y1, Y2)
		VPADDQ(Y0, Y2, Y2)
		VPSRLQ(Imm(limbBits), Y1, Y0)
		VMOVDQU(Y2, limb(RDI, 0))
		move(limbSize, RDI)
	})
	finish()
}

func doubleAVX2() {
	begin("doubleAVX2", "func(t []uint64)", "doubleAVX2 doubles the columns of t, a multiple of four.")
	span("t", RDI, R8)
	repeat("doubleAVX2_columns", RDI, R8, func() {
		for i := range 4 {
			VMOVDQU(limb(RDI, i), Y0)
			VPADDQ(Y0, Y0, Y0)
			VMOVDQU(Y0, limb(RDI, i))
		}
		move(4*limbSize, RDI)
	})
	finish()
}

func quotientAVX2() {
	begin("quotientAVX2", "func(t, q, offset []uint64)",
		"quotientAVX2 adds the digits of offset and of R-1-q to every second column of t.")
	loadBase("t", RDI)
	span("q", RSI, R8)
	loadBase("offset", RBX)
	fill(1<<(2*limbBits)-1, Y14)
	repeat("quotientAVX2_digit", RSI, R8, func() {
		VPXOR(limb(RSI, 0), Y14, Y0)
		VPADDQ(limb(RBX, 0), Y0, Y0)
		VPADDQ(limb(RDI, 0), Y0, Y0)
		VMOVDQU(Y0, limb(RDI, 0))
		move(limbSize, RSI, RBX)
		move(2*limbSize, RDI)
	})
	finish()
}

// selectAVX2 keeps eight digits of the result in registers, and in the end one. No load is masked.
func selectAVX2() {
	begin("selectAVX2", "func(z, table []uint64, index *[4]uint64)",
		"selectAVX2 sets lane l of z to lane l of entry index[l] of the table, or to zero if that index is",
		"out of range. It always reads the whole table.")
	span("z", RDI, R8)
	span("table", RBX, R9)
	MOVQ(R8, RCX)
	SUBQ(RDI, RCX)
	loadValue("index", RAX)
	VMOVDQU(limb(RAX, 0), Y15)
	fill(1, Y14)
	for _, digits := range []int{8, 1} {
		label := fmt.Sprint("selectAVX2_digits", digits)
		while(label, RDI, R8, digits*limbSize, func() {
			VPXOR(Y13, Y13, Y13) // the number of the entry
			for i := range digits {
				VPXOR(ymm(i), ymm(i), ymm(i))
			}
			MOVQ(RBX, RAX)
			repeat(label+"_entry", RAX, R9, func() {
				VPCMPEQQ(Y13, Y15, Y11)
				VPADDQ(Y14, Y13, Y13)
				for i := range digits {
					VPAND(limb(RAX, i), Y11, Y12)
					VPOR(Y12, ymm(i), ymm(i))
				}
				ADDQ(RCX, RAX)
			})
			for i := range digits {
				VMOVDQU(ymm(i), limb(RDI, i))
			}
			move(digits*limbSize, RDI, RBX, R9)
		})
	}
	finish()
}

// lookupAVX2 reads one digit of four entries at a time: their low 32 bits are in one half of a
// register, and their high 32 bits in the other. A permutation within the halves, whose time does
// not depend on the index, selects for all lanes. Its result counts for the lanes whose entry is
// among these four.
func lookupAVX2() {
	TEXT("lookupAVX2", 0, "func(z, table []uint64, index *[4]uint64)") // its frame is too large for NOSPLIT
	Pragma("noescape")
	Doc("lookupAVX2 sets lane l of z to entry index[l] of a table of 128 entries, in the order of Arrange.",
		"It always reads the whole table.")
	const groups = lookupEntries / 4
	AllocLocal((groups + 1) * limbSize)
	span("z", RDI, R8)
	loadBase("table", RBX)
	LEAQ(Mem{Base: StackPointer, Disp: limbSize - 1}, RSI) // a mask for each group
	ANDQ(I8(-limbSize), RSI)
	order := func(bytes uint64, to Register) {
		MOVQ(U64(bytes), RAX)
		VMOVQ(RAX, X12)
		VPMOVZXBD(X12, to)
	}
	order(0x0604020006040200, Y10) // from lanes to both halves
	order(0x0703060205010400, Y11) // from halves to lanes
	fill(1, Y14)
	loadValue("index", RAX)
	VMOVDQU(limb(RAX, 0), Y0)
	VPERMD(Y0, Y10, Y15)
	VPSRLQ(Imm(2), Y0, Y0)
	VPXOR(Y13, Y13, Y13)
	for g := range groups {
		VPCMPEQQ(Y13, Y0, Y1)
		VPERMD(Y1, Y10, Y1)
		VMOVDQU(Y1, limb(RSI, g))
		VPADDQ(Y14, Y13, Y13)
	}
	repeat("lookupAVX2_digit", RDI, R8, func() {
		for g := range groups {
			selected := ymm(min(g, 2))
			VMOVDQU(limb(RBX, g), selected)
			VPERMILPS(Y15, selected, selected)
			VPAND(limb(RSI, g), selected, selected)
			if g >= 2 {
				VPOR(selected, ymm(g%2), ymm(g%2))
			}
		}
		VPOR(Y1, Y0, Y0)
		VPERMD(Y0, Y11, Y0)
		VMOVDQU(Y0, limb(RDI, 0))
		move(limbSize, RDI)
		move(groups*limbSize, RBX)
	})
	finish()
}
