package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func mulADX() {
	k := adxBegin("mulADX", "func(t, x, y []uint64)",
		"mulADX sets t to x·y. x and y have n >= 1 digits, and t has 2n. t must not overlap x or y.")
	loadBase("t", RCX)
	loadBase("x", RDI)
	loadLen("x", R12)
	loadBase("y", RSI)
	k.initLoopBounds()
	skipWords(RSI, R12, RAX)
	MOVQ(RAX, k.blockEnd)
	k.clearColumns()

	MOVQ(R12, R13)
	ANDQ(Imm(adxBlock-1), R13)
	JZ(LabelRef("mulADX_blocks"))
	Label("mulADX_rows")
	MOVQ(adxWord(RSI, 0), RDX)
	k.row()
	MOVQ(R8, adxWord(RCX, 0))
	SUBQ(k.bytes, RCX)
	adxAdvance(1, RCX)
	MOVQ(k.start, RDI)
	adxAdvance(1, RSI)
	DECQ(R13)
	JNZ(LabelRef("mulADX_rows"))
	CMPQ(RSI, k.blockEnd)
	JE(LabelRef("mulADX_end"))

	repeat("mulADX_blocks", RSI, k.blockEnd, func() {
		for _, w := range adxWindow(0) {
			XORQ(w, w)
		}
		k.steps(0)
		adxStore(adxWindow(0))
		SUBQ(k.bytes, RCX)
		adxAdvance(adxBlock, RCX)
		MOVQ(k.start, RDI)
		adxAdvance(adxBlock, RSI)
	})
	Label("mulADX_end")
	RET()
}

// clearColumns zeroes the words starting at address CX. R12 holds the number of words.
func (k *adxKernel) clearColumns() {
	XORQ(RAX, RAX)
	MOVQ(R12, RBX)
	Label(k.label("clear"))
	MOVQ(RAX, Mem{Base: RCX, Index: RBX, Scale: 8, Disp: -8})
	DECQ(RBX)
	JNZ(k.ref("clear"))
}

// triangle computes the cross products x[i]·x[j], i < j, where x is the eight-digit block at SI. It
// adds them to the result words (columns) at CX. Columns 1 to 7 are stored, and columns 8 to 15
// stay in the registers returned by adxWindow(7).
func (k *adxKernel) triangle() {
	columns := map[int]Register{}
	free := adxWindow(0)
	take := func(column int) Register {
		columns[column], free = free[0], free[1:]
		return columns[column]
	}
	for c := 1; c < adxBlock; c++ {
		MOVQ(adxWord(RCX, c), take(c))
	}
	for row := range adxBlock - 1 {
		var w []Register
		for c := 2*row + 1; c < row+adxBlock; c++ {
			w = append(w, columns[c])
		}
		MOVQ(adxWord(RSI, row), RDX)
		XORQ(RAX, RAX)
		source := func(j int) Mem { return adxWord(RSI, row+1+j) }
		k.add(adxProduct{window: w, source: source, top: take(row + adxBlock)})
		for c := 2*row + 1; c <= 2*row+2 && c < adxBlock; c++ { // store the finished columns
			MOVQ(columns[c], adxWord(RCX, c))
			free = append(free, columns[c])
		}
	}
	top := take(2*adxBlock - 1)
	XORQ(top, top)
	for i, r := range adxWindow(adxBlock - 1) {
		if columns[adxBlock+i] != r {
			panic("triangle: the columns are not where the steps expect them")
		}
	}
}

func sqrADX() {
	k := adxBegin("sqrADX", "func(t, x []uint64)",
		"sqrADX sets t to x². x has n >= 1 digits, and t has 2n. t must not overlap x.")
	t := AllocLocal(8)
	loadBase("t", RCX)
	MOVQ(RCX, t)
	loadBase("x", RDI)
	loadLen("x", R12)
	k.initLoopBounds()
	k.clearColumns()

	// Compute each cross product x[i]·x[j], i < j, once.
	MOVQ(RDI, RSI)
	adxAdvance(1, RCX)
	MOVQ(R12, R13)
	ANDQ(Imm(adxBlock-1), R13)
	JZ(LabelRef("sqrADX_blocks"))
	Label("sqrADX_rows")
	MOVQ(adxWord(RSI, 0), RDX)
	LEAQ(adxWord(RSI, 1), RDI)
	DECQ(R12)
	k.row()
	MOVQ(R8, adxWord(RCX, 0))
	MOVQ(R12, RAX)
	SHLQ(Imm(3), RAX)
	SUBQ(RAX, RCX)
	adxAdvance(2, RCX)
	adxAdvance(1, RSI)
	DECQ(R13)
	JNZ(LabelRef("sqrADX_rows"))
	CMPQ(RSI, k.end)
	JE(LabelRef("sqrADX_diagonal"))

	Label("sqrADX_blocks")
	SUBQ(Imm(8), RCX)
	MOVQ(k.end, RAX)
	MOVQ(RAX, k.end8)
	repeat("sqrADX_block", RSI, k.end, func() {
		MOVQ(RCX, k.blockEnd)
		k.triangle()
		adxAdvance(adxBlock, RCX)
		LEAQ(adxWord(RSI, adxBlock), RDI)
		k.steps(adxBlock - 1)
		adxStore(adxWindow(adxBlock - 1))
		MOVQ(k.blockEnd, RCX)
		adxAdvance(2*adxBlock, RCX)
		adxAdvance(adxBlock, RSI)
	})

	// Double the cross products and add the squares of the digits.
	Label("sqrADX_diagonal")
	MOVQ(t, RCX)
	MOVQ(k.start, RSI)
	XORQ(RAX, RAX)
	XORQ(RBX, RBX)
	k.loopDigits(RSI, 4, k.diagonal)
	RET()
}

// diagonal emits the last stage of squaring for the given number of digits at SI. For each digit,
// it doubles two result words at CX and adds the digit's square. AX holds the carry of the doubling
// and BX the carry of the addition, each as 0 or -1. The code advances SI and CX past the words it
// processes.
func (k *adxKernel) diagonal(digits int) {
	w := adxWindow(0)[:2*digits]
	ADDQ(RAX, RAX)
	for i, r := range w {
		MOVQ(adxWord(RCX, i), r)
		ADCQ(r, r)
	}
	SBBQ(RAX, RAX)
	ADDQ(RBX, RBX)
	for i := range digits {
		MOVQ(adxWord(RSI, i), RDX)
		MULXQ(RDX, RDI, RDX)
		ADCQ(RDI, w[2*i])
		ADCQ(RDX, w[2*i+1])
	}
	SBBQ(RBX, RBX)
	adxStore(w)
	adxAdvance(digits, RSI)
	adxAdvance(2*digits, RCX)
}
