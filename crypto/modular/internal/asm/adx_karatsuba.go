package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// adxGroup is the number of digits per loop iteration in the additions and subtractions of
// Karatsuba multiplication. Between iterations, the carry flag is saved as a mask (0 or -1).
// Subtracting a register from itself with borrow creates the mask, and adding the mask to itself
// restores the flag.
const adxGroup = 4

// adxChain emits adxGroup additions or subtractions that share a carry chain. It restores the carry
// flag from the mask in carry and saves it there afterwards. It overwrites AX.
func adxChain(carry Op, add func(i int)) {
	MOVQ(carry, RAX)
	ADDQ(RAX, RAX)
	for i := range adxGroup {
		add(i)
	}
	SBBQ(RAX, RAX)
	MOVQ(RAX, carry)
}

func differenceADX() {
	begin("differenceADX", "func(z, x, y []uint64) (negative uint64)",
		"differenceADX sets z to |x-y|. It returns a mask with all bits set if x-y is negative, otherwise",
		"0. All have the same number of digits, a positive multiple of four. z must not overlap the",
		"others.")
	loadBase("z", RCX)
	loadLen("z", RDX)
	loadBase("x", RSI)
	loadBase("y", RDI)
	skipWords(RCX, RDX, RDX)
	w := adxWindow(0)[:adxGroup]
	XORQ(RBX, RBX)
	repeat("differenceADX_subtract", RCX, RDX, func() {
		for i, r := range w {
			MOVQ(adxWord(RSI, i), r)
		}
		adxChain(RBX, func(i int) { SBBQ(adxWord(RDI, i), w[i]) })
		adxStore(w)
		adxAdvance(adxGroup, RCX, RSI, RDI)
	})

	// If the difference was negative, negate it: complement all digits and add one.
	Store(RBX, ReturnIndex(0))
	loadBase("z", RCX)
	MOVQ(RBX, RSI)
	repeat("differenceADX_negate", RCX, RDX, func() {
		for i, r := range w {
			MOVQ(adxWord(RCX, i), r)
			XORQ(RSI, r)
		}
		adxChain(RBX, func(i int) { ADCQ(Imm(0), w[i]) })
		adxStore(w)
		adxAdvance(adxGroup, RCX)
	})
	RET()
}

func joinADX() {
	begin("joinADX", "func(t, p []uint64, subtract uint64)",
		"joinADX adds the lower half and the upper half of t to the columns of t from n/2 on. It also",
		"subtracts p there if all bits of subtract are set, and adds p if subtract is 0. t has 2n digits",
		"and p has n, a positive multiple of eight. The result must fit into t.")
	end := AllocLocal(8)
	carries := map[string]Mem{}
	for _, name := range []string{"s", "low", "lowP", "high", "highP"} {
		carries[name] = AllocLocal(8)
	}
	loadBase("t", RCX)
	loadBase("p", RDI)
	loadLen("p", RBX)
	loadValue("subtract", RDX)
	SHLQ(Imm(2), RBX) // size of n/2 digits in bytes
	LEAQ(Mem{Base: RCX, Index: RBX, Scale: 1}, RAX)
	MOVQ(RAX, end)
	LEAQ(Mem{Base: RAX, Index: RBX, Scale: 2}, RSI)
	XORQ(RAX, RAX)
	for _, name := range []string{"s", "low", "high", "highP"} {
		MOVQ(RAX, carries[name])
	}
	MOVQ(RDX, carries["lowP"]) // to subtract p, add its complement with an initial carry of 1

	// Split t into the quarters a, b, c and d, least significant first, and let s = b+c. The loop
	// sets b to s + a ± (lower half of p), and c to s + d ± (upper half of p).
	s, sum := adxWindow(0)[:adxGroup], adxWindow(adxGroup)[:adxGroup]
	at := func(base Register, scale uint8) func(int) Mem {
		return func(i int) Mem { return Mem{Base: base, Index: RBX, Scale: scale, Disp: 8 * i} }
	}
	adxAlign()
	repeat("joinADX_columns", RCX, end, func() {
		for i, r := range s {
			MOVQ(at(RCX, 1)(i), r)
		}
		adxChain(carries["s"], func(i int) { ADCQ(at(RCX, 2)(i), s[i]) })
		for i, r := range sum {
			MOVQ(adxWord(RDI, i), r)
			XORQ(RDX, r)
		}
		adxChain(carries["lowP"], func(i int) { ADCQ(s[i], sum[i]) })
		adxChain(carries["low"], func(i int) { ADCQ(adxWord(RCX, i), sum[i]) })
		for i, r := range sum {
			MOVQ(r, at(RCX, 1)(i))
		}
		for i, r := range sum {
			MOVQ(at(RDI, 1)(i), r)
			XORQ(RDX, r)
		}
		adxChain(carries["highP"], func(i int) { ADCQ(sum[i], s[i]) })
		adxChain(carries["high"], func(i int) { ADCQ(adxWord(RSI, i), s[i]) })
		for i, r := range s {
			MOVQ(r, at(RCX, 2)(i))
		}
		adxAdvance(adxGroup, RCX, RSI, RDI)
	})

	// Propagate the carries from quarter b to c, and then from c to d. Quarter d also receives the
	// sign extension of ±p. Carries are saved as masks (0 or -1), so subtracting a mask adds its
	// carry.
	total := func(names ...string) {
		for _, name := range names {
			SUBQ(carries[name], R8)
		}
	}
	ADDQ(RBX, RCX) // advance CX from quarter b to quarter c
	XORQ(R8, R8)
	total("s", "low", "lowP")
	adxPropagate("joinADX_third", RBX)
	MOVQ(RDX, R8)
	SUBQ(R9, R8)
	total("s", "high", "highP")
	adxPropagate("joinADX_fourth", RBX)
	RET()
}

// adxPropagate emits code that adds the signed value in R8 to the multi-word number at CX, whose
// length is given by the bytes register. Afterwards CX points just past the number, and R9 holds
// the carry as 0 or -1. The code overwrites AX, R8, R10 and R11.
func adxPropagate(label string, bytes Register) {
	LEAQ(Mem{Base: RCX, Index: bytes, Scale: 1}, R11)
	MOVQ(R8, R10)
	SARQ(Imm(63), R10)
	XORQ(R9, R9)
	repeat(label, RCX, R11, func() {
		adxChain(R9, func(i int) {
			if i == 0 {
				ADCQ(R8, adxWord(RCX, i))
			} else {
				ADCQ(R10, adxWord(RCX, i))
			}
		})
		MOVQ(R10, R8)
		adxAdvance(adxGroup, RCX)
	})
}
