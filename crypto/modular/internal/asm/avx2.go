package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The AVX2 kernels multiply limbs of 28 bits, the halves of digits. A limb is a vector register
// with four lanes. As in the IFMA kernels, a block of limbs of one factor stays in registers, the
// other factor is a stream, and a window of 64-bit columns moves along with it.
//
// A step multiplies one limb of the stream by the block. Each addition writes to the register of
// the column below, so the window moves without copies. A step of a full block has six
// multiplications and six additions, but only two loads and one store.
//
// Registers: Y0 to Y5 hold the block, Y6 to Y10 the window, Y11 the limb of the stream, Y12 and Y13
// products, Y14 the bits of a limb, and Y15 -1/m. DI points to the first column of the block, AX to
// the first column of the window, DX to the stream and R9 to its end.

const (
	limbBits = 28
	limbSize = 32 // bytes in a limb, a digit or a column
)

func ymm(i int) Register {
	return []Register{Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y8, Y9, Y10, Y11, Y12, Y13, Y14, Y15}[i]
}

// limb returns vector i of those that a register points to.
func limb(base Register, i int) Mem { return Mem{Base: base, Disp: limbSize * i} }

func avx2Kernels() {
	unpackAVX2()
	mulAVX2()
	sqrAVX2()
	reduceAVX2()
	carryAVX2()
	relaxAVX2()
	doubleAVX2()
	quotientAVX2()
	selectAVX2()
	lookupAVX2()
	transposeAVX2("gatherAVX2", true, "gatherAVX2 sets four lanes of the pack to residues of at least four digits.")
	transposeAVX2("scatterAVX2", false, "scatterAVX2 sets residues of at least four digits to four lanes of the pack.")
}

// span loads the start and the end of a slice.
func span(name string, start, end Register) {
	loadBase(name, start)
	loadLen(name, end)
	skipWords(start, end, end)
}

// fill sets all lanes of a register to a value. It overwrites AX.
func fill(value uint64, to Register) {
	MOVQ(U64(value), RAX)
	VMOVQ(RAX, X12)
	VPBROADCASTQ(X12, to)
}

// while emits a loop that runs as long as size bytes are left before the limit. The body must
// advance the pointer. It overwrites R11.
func while(label string, pointer, limit Register, size int, body func()) {
	JMP(LabelRef(label + "_test"))
	Label(label)
	body()
	Label(label + "_test")
	LEAQ(Mem{Base: pointer, Disp: size}, R11)
	CMPQ(R11, limit)
	JLS(LabelRef(label))
}

// avx2Block emits the code for a block of limbs.
type avx2Block struct {
	label string
	limbs int
}

// avx2Blocks emits loops over blocks of six limbs and then of two, each of which advances the
// pointer by size bytes for a limb.
func avx2Blocks(name string, pointer, limit Register, size int, body func(b avx2Block)) {
	for _, limbs := range []int{6, 2} {
		b := avx2Block{fmt.Sprint(name, "_block", limbs), limbs}
		while(b.label, pointer, limit, limbs*size, func() {
			for i := range limbs - 1 {
				VMOVDQU(limb(RDI, i), b.column(i))
			}
			body(b)
			LEAQ(Mem{Base: pointer, Disp: limbs * size}, pointer)
			move(limbs*limbSize, RDI)
		})
	}
}

func (avx2Block) column(i int) Register { return ymm(6 + i) }

// factors returns the registers of the block.
func (b avx2Block) factors() (list []Op) {
	for i := range b.limbs {
		list = append(list, ymm(i))
	}
	return list
}

// step adds the products of a limb with the factors, of which there can be fewer than in a block,
// to the window that starts at column s of base. It moves the window, and leaves the column that
// drops out in Y12.
func (b avx2Block) step(base Register, s int, by Register, factors []Op) {
	for i := range b.limbs {
		from := Op(limb(base, s+i))
		to := Register(Y12)
		product := Register(Y12)
		if i < b.limbs-1 {
			from = b.column(i)
		}
		if i > 0 {
			to, product = b.column(i-1), Y13
		}
		if i < len(factors) {
			VPMULUDQ(factors[i], by, product)
			VPADDQ(from, product, to)
		} else {
			VMOVDQU(from, to)
		}
	}
}

// pass multiplies the stream, which has an even number of limbs, by the block and stores all
// columns.
func (b avx2Block) pass() {
	for _, unrolled := range []int{8, 2} {
		while(fmt.Sprint(b.label, "_pass", unrolled), RDX, R9, unrolled*limbSize, func() {
			for s := range unrolled {
				VMOVDQU(limb(RDX, s), Y11)
				b.step(RAX, s, Y11, b.factors())
				VMOVDQU(Y12, limb(RAX, s))
			}
			move(unrolled*limbSize, RDX, RAX)
		})
	}
	for i := range b.limbs - 1 {
		VMOVDQU(b.column(i), limb(RAX, i))
	}
}

// splitDigit loads the two limbs of a digit.
func splitDigit(digit Mem, low, high Register) {
	VMOVDQU(digit, high)
	VPAND(Y14, high, low)
	VPSRLQ(Imm(limbBits), high, high)
}

func mulAVX2() {
	begin("mulAVX2", "func(t, x, y []uint64)",
		"mulAVX2 adds x·y to the columns of t without carrying. x has digits, and y has limbs.")
	loadBase("t", RDI)
	span("x", RSI, R8)
	span("y", RBX, R9)
	fill(1<<limbBits-1, Y14)
	avx2Blocks("mulAVX2", RSI, R8, limbSize/2, func(b avx2Block) {
		for i := range b.limbs / 2 {
			splitDigit(limb(RSI, i), ymm(2*i), ymm(2*i+1))
		}
		MOVQ(RDI, RAX)
		MOVQ(RBX, RDX)
		b.pass()
	})
	finish()
}

// sqrAVX2 multiplies every limb by itself and by the doubles of the limbs below it.
func sqrAVX2() {
	begin("sqrAVX2", "func(t, x []uint64)", "sqrAVX2 adds x² to the columns of t without carrying. x has limbs.")
	loadBase("t", RDI)
	span("x", RSI, R9)
	avx2Blocks("sqrAVX2", RSI, R9, limbSize, func(b avx2Block) {
		for s := range b.limbs {
			VMOVDQU(limb(RSI, s), ymm(s))
			b.step(RDI, s, ymm(s), b.factors()[:s+1])
			VMOVDQU(Y12, limb(RDI, s))
			VPADDQ(ymm(s), ymm(s), ymm(s))
		}
		move(b.limbs*limbSize, RDI)
		MOVQ(RDI, RAX)
		LEAQ(limb(RSI, b.limbs), RDX)
		b.pass()
	})
	finish()
}

// reduceAVX2 computes a block of the quotient from the lowest limbs of m, and then multiplies it by
// the others.
func reduceAVX2() {
	begin("reduceAVX2", "func(t, m []uint64, k0 *[4]uint64)",
		"reduceAVX2 adds the multiple q·m to t that leaves only its last len(m) words, as columns. m has",
		"limbs. The digits of q replace the first words of t.")
	span("t", RDI, R8)
	span("m", RBX, R9)
	SUBQ(R9, R8)
	ADDQ(RBX, R8)
	MOVQ(RDI, RSI)
	MOVQ(RDI, R10)
	loadValue("k0", RAX)
	VMOVDQU(limb(RAX, 0), Y15)
	fill(1<<limbBits-1, Y14)
	avx2Blocks("reduceAVX2", RSI, R8, limbSize, func(b avx2Block) {
		var lowest []Op
		for i := range b.limbs {
			lowest = append(lowest, limb(RBX, i))
		}
		for s := range b.limbs {
			VPMULUDQ(Y15, b.column(0), ymm(s))
			VPAND(Y14, ymm(s), ymm(s))
			b.step(RDI, s, ymm(s), lowest)
			VPSRLQ(Imm(limbBits), Y12, Y12)
			VPADDQ(Y12, b.column(0), b.column(0))
		}
		for i := range b.limbs / 2 {
			VPSLLQ(Imm(limbBits), ymm(2*i+1), Y12)
			VPOR(ymm(2*i), Y12, Y12)
			VMOVDQU(Y12, limb(R10, i))
		}
		move(b.limbs/2*limbSize, R10)
		LEAQ(limb(RDI, b.limbs), RAX)
		LEAQ(limb(RBX, b.limbs), RDX)
		b.pass()
	})
	finish()
}
