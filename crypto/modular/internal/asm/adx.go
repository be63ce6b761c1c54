package main

import (
	. "github.com/mmcloughlin/avo/build"
	"github.com/mmcloughlin/avo/ir"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The ADX kernels split one factor into blocks of eight digits, which stay in memory. The other
// factor, called the stream, is read one digit at a time. A column is one digit position of the
// result, and the window is the eight consecutive columns currently held in registers.
//
// A block step multiplies a block by one stream digit. It adds the products, and one column from
// memory, to the window. The lowest column is then complete and is stored, and its register is
// reused for the highest column of the next window.
//
// A step consists of eight MULX instructions with two parallel carry chains: ADCX adds the low
// halves of the products and ADOX the high halves. Both chains end within the step, so that loops
// can use the flags. If the digit count n is not a multiple of eight, the leftover digits are
// processed first, one at a time; see adxKernel.row.
//
// Register usage in a block step: R8 to R15 hold the window, SI points to the block, DI to the
// stream and CX to the columns, DX holds the current digit, and AX and BX hold the halves of a
// product.

const adxBlock = 8

// adxWord returns the memory operand for the i'th 64-bit word at base.
func adxWord(base Register, i int) Mem { return Mem{Base: base, Disp: 8 * i} }

func adxWords(base Register) func(int) Mem { return func(i int) Mem { return adxWord(base, i) } }

// adxAdvance emits code that advances each pointer by the given number of words. The code
// overwrites the CPU flags.
func adxAdvance(words int, pointers ...Register) {
	for _, p := range pointers {
		ADDQ(Imm(uint64(8*words)), p)
	}
}

// adxStore emits code that stores the registers in consecutive words, starting at the address in
// CX.
func adxStore(registers []Register) {
	for i, r := range registers {
		MOVQ(r, adxWord(RCX, i))
	}
}

// adxWindow returns the registers R8 to R15, rotated to start with R(8+first). They hold eight
// consecutive digits of the result, least significant first.
func adxWindow(first int) []Register {
	all := []Register{R8, R9, R10, R11, R12, R13, R14, R15}
	return append(all[first:len(all):len(all)], all[:first]...)
}

// adxKernel holds the name and stack variables of the assembly function being generated.
type adxKernel struct {
	name string
	// zero holds the constant 0. Adding it with carry moves a pending carry flag into a register.
	// Zeroing a register with MOVQ $0 would not work, because that is assembled to XORL, which
	// clears the flags.
	zero      Mem
	end8, end Mem // addresses at which the unrolled loop and the single-digit loop stop
	bytes     Mem // operand length in bytes
	// blockEnd is the address at which the loop over eight-digit blocks stops. sqrADX instead uses
	// it to save CX, its pointer into the result.
	blockEnd Mem
	start    Mem // start address of the factor that is read one digit at a time
}

func adxBegin(name, signature string, doc ...string) *adxKernel {
	begin(name, signature, doc...)
	k := &adxKernel{name: name}
	for _, m := range []*Mem{&k.zero, &k.end8, &k.end, &k.bytes, &k.blockEnd, &k.start} {
		*m = AllocLocal(8)
	}
	XORQ(RAX, RAX)
	MOVQ(RAX, k.zero)
	return k
}

func (k *adxKernel) label(name string) string { return k.name + "_" + name }

func (k *adxKernel) ref(name string) LabelRef { return LabelRef(k.label(name)) }

// adxProduct describes a multiply-accumulate: the words of source are multiplied by DX and added to
// the registers in window. The carry word is written to top. Because window[0] is complete after
// the first multiplication, its register may be reused as top.
type adxProduct struct {
	window []Register
	source func(int) Mem
	top    Register
	store  Op // if not nil, the destination for the final value of window[0]
	next   Op // if not nil, the digit to load into DX for the next multiplication
}

// add emits the multiply-accumulate p. On entry CF (the ADCX carry) must be clear, while OF (the
// ADOX carry) may be set; on exit both are clear. The instruction order was the fastest measured:
// loads are separate from MULX, the store comes late, and the next digit is loaded early.
func (k *adxKernel) add(p adxProduct) {
	last := len(p.window) - 1
	for i, w := range p.window[:last] {
		MOVQ(p.source(i), RAX)
		MULXQ(RAX, RAX, RBX)
		ADCXQ(RAX, w)
		ADOXQ(RBX, p.window[i+1])
		if i == 3 && p.store != nil {
			MOVQ(p.window[0], p.store)
		}
	}
	MOVQ(p.source(last), RAX)
	MULXQ(RAX, RAX, p.top)
	if p.next != nil {
		MOVQ(p.next, RDX)
	}
	ADCXQ(RAX, p.window[last])
	ADCXQ(k.zero, p.top)
	ADOXQ(k.zero, p.top)
}

// step emits code that multiplies the eight digits at SI by DX and adds the product to the
// registers in w. The code also adds the memory word CX[i], and replaces that word with the lowest
// word of the sum. If next is not nil, it is loaded into DX.
func (k *adxKernel) step(w []Register, i int, next Op) {
	XORQ(RAX, RAX)
	ADOXQ(adxWord(RCX, i), w[0])
	k.add(adxProduct{window: w, source: adxWords(RSI), top: w[0], store: adxWord(RCX, i), next: next})
}

// steps emits loops that run the code of k.step for each digit between the addresses DI and k.end.
// The registers adxWindow(first) hold the running sum.
func (k *adxKernel) steps(first int) {
	JMP(k.ref("more8"))
	adxAlign()
	Label(k.label("steps8"))
	MOVQ(adxWord(RDI, 0), RDX)
	for i := range adxBlock {
		var next Op
		if i+1 < adxBlock {
			next = adxWord(RDI, i+1)
		}
		k.step(adxWindow((first+i)%adxBlock), i, next)
	}
	adxAdvance(adxBlock, RDI, RCX)
	Label(k.label("more8"))
	CMPQ(RDI, k.end8)
	JNE(k.ref("steps8"))
	JMP(k.ref("more1"))
	Label(k.label("steps1"))
	w := adxWindow(first)
	MOVQ(adxWord(RDI, 0), RDX)
	k.step(w, 0, nil)
	MOVQ(w[0], RAX)
	for i := range adxBlock - 1 {
		MOVQ(w[i+1], w[i])
	}
	MOVQ(RAX, w[adxBlock-1])
	adxAdvance(1, RDI, RCX)
	Label(k.label("more1"))
	CMPQ(RDI, k.end)
	JNE(k.ref("steps1"))
}

// adxAlign aligns the next instruction to a cache line, which makes the following loops up to six
// percent faster.
func adxAlign() { Instruction(&ir.Instruction{Opcode: "PCALIGN", Operands: []Op{Imm(64)}}) }

// row emits code that multiplies the number at DI by the digit in DX and adds the product to the
// number at CX. R12 holds their length in words. The code leaves the carry in R8, and DI and CX
// just past the last word.
func (k *adxKernel) row() {
	XORQ(R8, R8)
	MOVQ(R12, R10)
	SHRQ(Imm(3), R10)
	JZ(k.ref("row1"))
	Label(k.label("row8s"))
	XORQ(R11, R11)
	for i := range adxBlock {
		high, carry := R9, R8
		if i%2 == 1 {
			high, carry = R8, R9
		}
		MULXQ(adxWord(RDI, i), RAX, high)
		ADCXQ(carry, RAX)
		ADOXQ(adxWord(RCX, i), RAX)
		MOVQ(RAX, adxWord(RCX, i))
	}
	ADCXQ(R11, R8)
	ADOXQ(R11, R8)
	adxAdvance(adxBlock, RDI, RCX)
	DECQ(R10)
	JNZ(k.ref("row8s"))
	Label(k.label("row1"))
	MOVQ(R12, R10)
	ANDQ(Imm(adxBlock-1), R10)
	JZ(k.ref("rowEnd"))
	Label(k.label("row1s"))
	XORQ(R11, R11)
	MULXQ(adxWord(RDI, 0), RAX, R9)
	ADCXQ(R8, RAX)
	ADOXQ(adxWord(RCX, 0), RAX)
	MOVQ(RAX, adxWord(RCX, 0))
	MOVQ(R9, R8)
	ADCXQ(R11, R8)
	ADOXQ(R11, R8)
	adxAdvance(1, RDI, RCX)
	DECQ(R10)
	JNZ(k.ref("row1s"))
	Label(k.label("rowEnd"))
}

// initLoopBounds emits code that sets k.start, k.end, k.end8 and k.bytes for the operand whose
// address is in DI and whose digit count is in R12.
func (k *adxKernel) initLoopBounds() {
	skipWords(RDI, R12, RAX)
	MOVQ(RAX, k.end)
	MOVQ(R12, RAX)
	ANDQ(I8(-adxBlock), RAX)
	skipWords(RDI, RAX, RAX)
	MOVQ(RAX, k.end8)
	MOVQ(R12, RAX)
	SHLQ(Imm(3), RAX)
	MOVQ(RAX, k.bytes)
	MOVQ(RDI, k.start)
}

// loopDigits emits two loops that together advance pointer to k.end. The first handles unroll
// digits per iteration, and the second handles the rest one at a time. do(n) must emit a loop body
// for n digits.
func (k *adxKernel) loopDigits(pointer Register, unroll int, do func(digits int)) {
	MOVQ(k.bytes, RDX)
	ANDQ(I8(-8*unroll), RDX)
	ADDQ(pointer, RDX)
	MOVQ(RDX, k.end8)
	JMP(k.ref("several"))
	Label(k.label("manyDigits"))
	do(unroll)
	Label(k.label("several"))
	CMPQ(pointer, k.end8)
	JNE(k.ref("manyDigits"))
	JMP(k.ref("rest"))
	Label(k.label("oneDigit"))
	do(1)
	Label(k.label("rest"))
	CMPQ(pointer, k.end)
	JNE(k.ref("oneDigit"))
}

func adxKernels() {
	mulADX()
	sqrADX()
	reduceADX()
	differenceADX()
	joinADX()
	selectADX()
}
