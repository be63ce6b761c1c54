package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The AVX2 kernels split each digit into two 28-bit limbs. A vector register holds one limb for
// each of four lanes. Products are summed in 64-bit accumulators called columns. Factors and
// columns are stored as Karatsuba triples (low, high, sum; see package avx2), whose three parts are
// multiplied independently. A block of limbs of one factor stays in registers while the other
// factor, the stream, is read from memory. The columns being updated also stay in registers, and
// form a sliding window.
//
// A step multiplies one limb of the stream by the block. Each addition writes to the register of
// the column below, so the window moves without copies. A step of a full block has six
// multiplications and six additions, but only two loads and one store.
//
// Registers: Y0 to Y5 hold the block, Y6 to Y10 the window, Y11 the current stream limb, Y12 and
// Y13 products, and Y14 the 28-bit limb mask. DI points to the first column of the block, AX to the
// first column of the window, DX to the stream and R9 to its end.

const (
	limbBits   = 28
	limbSize   = 32 // bytes per four-lane vector of limbs, digits or columns
	tripleSize = 3 * limbSize
	fullBlock  = 6 // limbs in a full block
)

// part selects one component of a Karatsuba triple: the low limb, the high limb or their sum.
type part int

const (
	lows part = iota
	highs
	sums
)

// of returns the memory operand for part p of the i'th triple at base.
func (p part) of(base Register, i int) Mem { return limb(base, 3*i+int(p)) }

func ymm(i int) Register {
	return []Register{Y0, Y1, Y2, Y3, Y4, Y5, Y6, Y7, Y8, Y9, Y10, Y11, Y12, Y13, Y14, Y15}[i]
}

// limb returns the memory operand for the i'th vector at base.
func limb(base Register, i int) Mem { return Mem{Base: base, Disp: limbSize * i} }

func avx2Kernels() {
	unpackAVX2()
	mulAVX2()
	sqrAVX2()
	reduceAVX2()
	carryAVX2()
	loadAVX2()
	doubleAVX2()
	quotientAVX2()
	selectAVX2()
	lookupAVX2()
	transposeAVX2("gatherAVX2", true, "gatherAVX2 sets four lanes of the pack to residues of at least four digits.")
	transposeAVX2("scatterAVX2", false, "scatterAVX2 sets residues of at least four digits to four lanes of the pack.")
}

// loadBounds loads the start and end addresses of the named slice parameter.
func loadBounds(name string, start, end Register) {
	loadBase(name, start)
	loadLen(name, end)
	skipWords(start, end, end)
}

// fill sets all lanes of a register to value. It overwrites AX and Y12.
func fill(value uint64, to Register) {
	MOVQ(U64(value), RAX)
	VMOVQ(RAX, X12)
	VPBROADCASTQ(X12, to)
}

// alignedFrame reserves size bytes of 32-byte-aligned stack space and loads its address into the
// given register.
func alignedFrame(size int, to Register) {
	AllocLocal(size + limbSize)
	LEAQ(Mem{Base: StackPointer, Disp: limbSize - 1}, to)
	ANDQ(I8(-limbSize), to)
}

// while emits a loop that runs while pointer+size <= limit. body must advance pointer. The loop
// test overwrites R11.
func while(label string, pointer, limit Register, size int, body func()) {
	JMP(LabelRef(label + "_test"))
	Label(label)
	body()
	Label(label + "_test")
	LEAQ(Mem{Base: pointer, Disp: size}, R11)
	CMPQ(R11, limit)
	JLS(LabelRef(label))
}

// avx2Block holds the parameters for generating the code that processes one block of digits.
type avx2Block struct {
	label  string
	limbs  int
	part   part
	source Register // if not nil, holds the byte offset from the output columns to the input columns
}

// avx2Blocks emits three loops that process the digits from pointer to limit in blocks of six, four
// and one. size is the number of bytes by which pointer advances per digit.
func avx2Blocks(name string, pointer, limit Register, size int, body func(b avx2Block)) {
	for _, limbs := range []int{fullBlock, 4, 1} {
		b := avx2Block{label: fmt.Sprint(name, "_block", limbs), limbs: limbs}
		while(b.label, pointer, limit, limbs*size, func() {
			body(b)
			LEAQ(Mem{Base: pointer, Disp: limbs * size}, pointer)
			LEAQ(lows.of(RDI, limbs), RDI)
		})
	}
}

// eachPart calls body for each part of a Karatsuba triple (low, high, sum). Before each call, it
// loads that part of the columns at DI into the b.column registers. The parameter first is the
// index of the lowest column to load.
func (b avx2Block) eachPart(first int, body func(b avx2Block)) {
	for p := range sums + 1 {
		for i := range b.limbs - 1 {
			VMOVDQU(p.of(RDI, first+i).Idx(b.source, 1), b.column(i))
		}
		body(avx2Block{fmt.Sprint(b.label, "_part", p), b.limbs, p, b.source})
	}
}

func (avx2Block) column(i int) Register { return ymm(6 + i) }

// factors returns the registers that hold the block's limbs.
func (b avx2Block) factors() (list []Op) {
	for i := range b.limbs {
		list = append(list, ymm(i))
	}
	return list
}

// step adds factors[i]·multiplier to column s+i for each i. base points to column 0, and factors
// may be shorter than a block. The window then slides: column s ends up in Y12, and the other
// columns move down one register.
func (b avx2Block) step(base Register, s int, multiplier Register, factors []Op) {
	for i := range b.limbs {
		from := Op(b.part.of(base, s+i).Idx(b.source, 1))
		to := Register(Y12)
		product := Register(Y12)
		if i < b.limbs-1 {
			from = b.column(i)
		}
		if i > 0 {
			to, product = b.column(i-1), Y13
		}
		if i < len(factors) {
			VPMULUDQ(factors[i], multiplier, product)
			VPADDQ(from, product, to)
		} else {
			VMOVDQU(from, to)
		}
	}
}

// pass multiplies the limbs in b.factors by the operand that starts at address DX and ends at R9.
// It adds the products to the columns at AX and writes those columns back to memory.
func (b avx2Block) pass() {
	for _, unrolled := range []int{fullBlock, 1} {
		while(fmt.Sprint(b.label, "_pass", unrolled), RDX, R9, unrolled*tripleSize, func() {
			for s := range unrolled {
				VMOVDQU(b.part.of(RDX, s), Y11)
				b.step(RAX, s, Y11, b.factors())
				VMOVDQU(Y12, b.part.of(RAX, s))
			}
			advance(unrolled*tripleSize, RDX, RAX)
		})
	}
	for i := range b.limbs - 1 {
		VMOVDQU(b.column(i), b.part.of(RAX, i))
	}
}

// splitDigit loads digit and splits it into its low and high 28-bit limbs.
func splitDigit(digit Mem, low, high Register) {
	VMOVDQU(digit, high)
	VPAND(Y14, high, low)
	VPSRLQ(Imm(limbBits), high, high)
}

// load loads the low limb of digit, its high limb or their sum, as selected by p.
func (p part) load(digit Mem, to Register) {
	switch p {
	case lows:
		VPAND(digit, Y14, to)
	case highs:
		VMOVDQU(digit, to)
		VPSRLQ(Imm(limbBits), to, to)
	case sums:
		splitDigit(digit, Y12, to)
		VPADDQ(Y12, to, to)
	}
}

// loadColumns prepares a kernel that sets the columns t to addend plus a product, whose factor in
// triples has the given name. Each column is read from addend on first use, so t need not be
// initialized. The first block reads its columns directly from addend. Every block also extends t
// by some high columns, which it copies from addend.
//
// Additional registers: R10 points to these high columns, and R12 is the byte offset from t to
// addend. R13 is the offset for column loads: R12 in the first block, then 0.
func loadColumns(factor string) {
	loadBase("t", RDI)
	loadBase("addend", R12)
	SUBQ(RDI, R12)
	MOVQ(R12, R13)
	skipWords(RDI, loadLen(factor, R10), R10)
}

// extend is eachPart for a kernel that has called loadColumns.
func (b avx2Block) extend(body func(b avx2Block)) {
	b.source = R13
	b.eachPart(0, func(b avx2Block) {
		for i := range b.limbs {
			VMOVDQU(b.part.of(R10, i).Idx(R12, 1), Y12)
			VMOVDQU(Y12, b.part.of(R10, i))
		}
		body(b)
	})
	MOVQ(U32(0), R13)
	advance(b.limbs*tripleSize, R10)
}

// mulAVX2 emits the kernel that computes t = addend + x·y, one block of x at a time.
func mulAVX2() {
	begin("mulAVX2", "func(t, addend, x, y []uint64)",
		"mulAVX2 sets the columns t to addend + x·y without carrying. x has digits, and y has triples. The",
		"addend can be t.")
	loadBounds("x", RSI, R8)
	loadBounds("y", RBX, R9)
	loadColumns("y")
	fill(1<<limbBits-1, Y14)
	avx2Blocks("mulAVX2", RSI, R8, limbSize, func(b avx2Block) {
		b.extend(func(b avx2Block) {
			for i := range b.limbs {
				b.part.load(limb(RSI, i), ymm(i))
			}
			MOVQ(RDI, RAX)
			MOVQ(RBX, RDX)
			b.pass()
		})
	})
	finish()
}

// sqrAVX2 emits the squaring kernel, which multiplies each limb by itself and by twice each lower
// limb. It initializes the columns in the same way as mulAVX2.
func sqrAVX2() {
	begin("sqrAVX2", "func(t, addend, x []uint64)",
		"sqrAVX2 sets the columns t to addend + x² without carrying. x has triples.")
	loadBounds("x", RSI, R9)
	loadColumns("x")
	avx2Blocks("sqrAVX2", RSI, R9, tripleSize, func(b avx2Block) {
		b.extend(func(b avx2Block) {
			for s := range b.limbs {
				VMOVDQU(b.part.of(RSI, s), ymm(s))
				b.step(RDI, s, ymm(s), b.factors()[:s+1])
				VMOVDQU(Y12, b.part.of(RDI, s))
				VPADDQ(ymm(s), ymm(s), ymm(s))
			}
			LEAQ(lows.of(RDI, b.limbs), RAX)
			LEAQ(lows.of(RSI, b.limbs), RDX)
			b.pass()
		})
		advance(b.limbs*tripleSize, RDI)
	})
	finish()
}
