package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func reduceADX() {
	k := adxBegin("reduceADX", "func(z, t, m []uint64, k0 uint64)",
		"reduceADX sets z to t/R mod m, below R. z and m have n >= 1 digits, and t has 2n and is below R².",
		"The lower half of t becomes the quotient q with t + q·m = z·R or (z+m)·R, and its upper half is",
		"overwritten. t must not overlap the others.")
	k0, carry := AllocLocal(8), AllocLocal(8)
	loadValue("k0", RAX)
	MOVQ(RAX, k0)
	loadBase("t", RCX)
	loadBase("m", RDI)
	loadLen("m", R12)
	k.initLoopBounds()
	skipWords(RCX, R12, RAX)
	MOVQ(RAX, k.blockEnd)
	XORQ(R14, R14) // running carry, stored as a mask (0 or -1)
	MOVQ(R14, carry)
	MOVQ(RCX, RSI)

	MOVQ(R12, R13)
	ANDQ(Imm(adxBlock-1), R13)
	JZ(LabelRef("reduceADX_blocks"))
	Label("reduceADX_rows")
	MOVQ(adxWord(RCX, 0), RDX)
	IMULQ(k0, RDX)
	k.row()
	MOVQ(RDX, adxWord(RSI, 0)) // save the quotient digit
	ADDQ(R14, R14)
	ADCQ(R8, adxWord(RCX, 0))
	SBBQ(R14, R14)
	MOVQ(k.start, RDI)
	adxAdvance(1, RSI)
	MOVQ(RSI, RCX)
	DECQ(R13)
	JNZ(LabelRef("reduceADX_rows"))
	MOVQ(R14, carry)
	CMPQ(RSI, k.blockEnd)
	JE(LabelRef("reduceADX_subtract"))

	repeat("reduceADX_blocks", RSI, k.blockEnd, func() {
		k.quotients(k0)
		LEAQ(adxWord(RSI, adxBlock), RCX)
		adxAdvance(adxBlock, RDI)
		k.steps(0)
		MOVQ(carry, RAX)
		ADDQ(RAX, RAX)
		for i, r := range adxWindow(0) {
			ADCQ(r, adxWord(RCX, i))
		}
		SBBQ(RAX, RAX)
		MOVQ(RAX, carry)
		MOVQ(k.start, RDI)
		adxAdvance(adxBlock, RSI)
	})

	// SI points to the result. If the final carry is set, the result is at least R, so subtract m.
	Label("reduceADX_subtract")
	MOVQ(carry, RBX)
	loadBase("z", RCX)
	XORQ(RAX, RAX)
	k.loopDigits(RDI, 8, k.subtract)
	RET()
}

// quotients emits eight Montgomery reduction steps. They zero the eight words at SI by adding
// multiples of the lowest eight digits of the modulus (at DI). The quotient digits replace the
// zeroed words. The upper half of the sum stays in the registers returned by adxWindow(0).
func (k *adxKernel) quotients(k0 Mem) {
	for i, r := range adxWindow(0) {
		MOVQ(adxWord(RSI, i), r)
	}
	for i := range adxBlock {
		w := adxWindow(i)
		MOVQ(w[0], RDX)
		IMULQ(k0, RDX)
		MOVQ(RDX, adxWord(RSI, i))
		XORQ(RAX, RAX)
		k.add(adxProduct{window: w, source: adxWords(RDI), top: w[0]})
	}
}

// subtract emits the reduction's final, conditional subtraction for the given number of digits. It
// masks the modulus at DI with BX, subtracts it from the number at SI, and stores the result at CX.
// AX holds the borrow as 0 or -1.
func (k *adxKernel) subtract(digits int) {
	w := adxWindow(0)[:digits]
	for i, r := range w {
		MOVQ(adxWord(RDI, i), r)
		ANDQ(RBX, r)
	}
	ADDQ(RAX, RAX)
	for i, r := range w {
		MOVQ(adxWord(RSI, i), RDX)
		SBBQ(r, RDX)
		MOVQ(RDX, adxWord(RCX, i))
	}
	SBBQ(RAX, RAX)
	adxAdvance(digits, RDI, RSI, RCX)
}
