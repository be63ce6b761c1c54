package main

import (
	"github.com/mmcloughlin/avo/attr"
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// The IFMA kernels work on blocks of ten digits. A vector register holds one digit for each of
// eight lanes. One block of the first factor stays in registers, while the other factor, the
// stream, is loaded one digit at a time. Products accumulate in columns, one per digit position,
// and a sliding window of ten columns is also kept in registers.
//
// A step multiplies one digit of the stream by the ten digits. First it adds the low halves of the
// products. The lowest column of the window is then complete, so it is stored, and its register is
// loaded with the column that follows the window. The window has thereby moved by one column. Then
// the step adds the high halves.
//
// A step has twenty multiplications, ten independent ones at a time, and needs only two loads and
// one store. A multiplication takes four cycles and a processor starts at most two per cycle, so
// ten independent multiplications are enough to keep the multipliers busy.
//
// Columns are 64 bits wide. Carries are not propagated until the end.

const (
	block      = 10         // digits per block, held in registers together
	vectorSize = 64         // bytes per eight-lane vector
	wordSize   = 8          // bytes per word
	digitMask  = 1<<52 - 1  // selects the 52 bits of a digit
	blockSize  = block * 64 // bytes per block
	orWithAnd  = 0xf8       // VPTERNLOGQ truth table for dst | (src1 & src2)
)

// vector returns one of the 32 vector registers.
func vector(i int) Register {
	return []Register{
		Z0, Z1, Z2, Z3, Z4, Z5, Z6, Z7, Z8, Z9, Z10, Z11, Z12, Z13, Z14, Z15,
		Z16, Z17, Z18, Z19, Z20, Z21, Z22, Z23, Z24, Z25, Z26, Z27, Z28, Z29, Z30, Z31,
	}[i]
}

// The following declarations assign roles to the vector registers.

// column returns the register that accumulates digit position i of the result, counted from the
// start of a block. Ten registers are reused cyclically.
func column(i int) Register { return vector(i % block) }

// factor returns the register for digit i of the current factor block or quotient block.
func factor(i int) Register { return vector(block + i) }

// modulus returns the register that holds digit i of the modulus while the quotient is computed.
func modulus(i int) Register { return vector(2*block + i) }

// stream holds the current digit of the factor that is read from memory. It is the same register as
// modulus(0); the two are not needed at the same time.
var stream = Z20

var (
	inverse = Z30 // -1/m mod 2^52
	mask    = Z31 // digitMask in every lane
)

// General-purpose registers with roles shared between the IFMA kernels. Each kernel assigns the
// remaining registers itself.
var (
	columns = RAX // pointer to the columns being accumulated
	digits  = RDX // pointer to the next digits of the factor that is read from memory
	end     = R9  // end address of the factor that is read from memory
)

// at returns the memory operand for the i'th vector at base.
func at(base Register, i int) Mem { return Mem{Base: base, Disp: vectorSize * i} }

func ifmaKernels() {
	productKernel()
	squareKernel()
	reductionKernel()
	quotientKernel()
	selectionKernel()
	lookupKernel()
	scaleKernel()
	remainderKernel()
	divisibilityKernel()
}

func begin(name, signature string, doc ...string) {
	TEXT(name, attr.NOSPLIT, signature)
	Doc(doc...)
	Pragma("noescape")
}

func finish() {
	VZEROUPPER()
	RET()
}

// loadValue loads the named integer or pointer parameter into a register.
func loadValue(name string, to Register) { Load(Param(name), to) }

// loadBase loads the base address of the named slice parameter into a register, which it returns.
func loadBase(name string, to Register) Register { return Load(Param(name).Base(), to) }

// loadLen loads the length of the named slice parameter into a register, which it returns.
func loadLen(name string, to Register) Register { return Load(Param(name).Len(), to) }

// skipWords sets sum to the address base + 8·words without changing the flags.
func skipWords(base, words, sum Register) {
	LEAQ(Mem{Base: base, Index: words, Scale: wordSize}, sum)
}

// repeat emits a loop that runs at least once and ends when pointer equals limit. body must advance
// pointer.
func repeat(label string, pointer Register, limit Op, body func()) {
	Label(label)
	body()
	CMPQ(pointer, limit)
	JNE(LabelRef(label))
}

func load(register func(int) Register, base Register) {
	for i := range block {
		VMOVDQU64(at(base, i), register(i))
	}
}

func store(register func(int) Register, base Register) {
	for i := range block {
		VMOVDQU64(register(i), at(base, i))
	}
}

func advance(by int, pointers ...Register) {
	for _, p := range pointers {
		ADDQ(U32(by), p)
	}
}

// broadcast sets all lanes of a register to a value.
func broadcast(value uint64, to Register) {
	MOVQ(U64(value), RAX)
	VPBROADCASTQ(RAX, to)
}

// step multiplies the first count factor registers by digit and adds the products to the column
// registers, starting at column(s). It stores column s in the array at base and reuses its register
// for column s+10.
func step(base Register, s, count int, digit Op) {
	for i := range count {
		VPMADD52LUQ(factor(i), digit, column(s+i))
	}
	VMOVDQU64(column(s), at(base, s))
	VMOVDQU64(at(base, s+block), column(s))
	for i := range count {
		VPMADD52HUQ(factor(i), digit, column(s+1+i))
	}
}

// pass multiplies the factor registers by an operand in memory and adds the product to a running
// sum. The operand starts at DX and ends at R9; its length must be a positive multiple of ten
// digits. On entry, AX points to the first ten columns of the sum, which must also be in the column
// registers. On exit, those registers hold the last ten columns, and AX holds their address.
func pass(label string) {
	repeat(label, digits, end, func() {
		for s := range block {
			VMOVDQU64(at(digits, s), stream)
			step(columns, s, block, stream)
		}
		advance(blockSize, digits, columns)
	})
}

func flush() { store(column, columns) }

// productKernel emits mulIFMA, which multiplies all of y by one block of x at a time.
func productKernel() {
	begin("mulIFMA", "func(t []uint64, x []uint64, y []uint64)",
		"mulIFMA adds x·y to the 2n columns of t without carrying. x and y have n digits, where n is a",
		"positive multiple of 10. t must not overlap x or y.")
	xEnd := R8
	t := loadBase("t", RDI)
	x := loadBase("x", RSI)
	words := loadLen("x", RCX)
	y := loadBase("y", RBX)
	skipWords(x, words, xEnd)
	skipWords(y, words, end)
	repeat("mulIFMA_row", x, xEnd, func() {
		load(factor, x)
		load(column, t)
		MOVQ(t, columns)
		MOVQ(y, digits)
		pass("mulIFMA_pass")
		flush()
		advance(blockSize, x, t)
	})
	finish()
}

// squareKernel emits sqrIFMA, which sums the cross products x[i]·x[j], i < j, block by block, then
// doubles the sum and adds the squares of the digits.
func squareKernel() {
	begin("sqrIFMA", "func(t []uint64, x []uint64)",
		"sqrIFMA sets t to x² in 2n columns without carrying. The columns must be zero before. x has n",
		"digits, where n is a positive multiple of 10. t must not overlap x.")
	t := loadBase("t", RDI)
	x := loadBase("x", RSI)
	words := loadLen("x", RCX)
	skipWords(x, words, end)
	Label("sqrIFMA_row")
	load(factor, x)
	for i := 1; i <= block; i++ { // skip column 0, to which this block adds no cross product
		VMOVDQU64(at(t, i), column(i))
	}
	for s := 1; s < block; s++ {
		step(t, s, s, factor(s))
	}
	LEAQ(Mem{Base: t, Disp: blockSize}, columns)
	advance(blockSize, x)
	CMPQ(x, end)
	JEQ(LabelRef("sqrIFMA_last"))
	MOVQ(x, digits)
	pass("sqrIFMA_pass")
	flush()
	advance(2*blockSize, t)
	JMP(LabelRef("sqrIFMA_row"))
	Label("sqrIFMA_last")
	flush()
	finishSquare()
	finish()
}

// finishSquare doubles the accumulated cross products and adds the squares of the digits.
func finishSquare() {
	t, x := columns, digits
	loadBase("t", t)
	loadBase("x", x)
	const unrolled = block / 2
	repeat("sqrIFMA_double", x, end, func() {
		for i := range unrolled {
			low := column(2 * i)
			high := column(2*i + 1)
			digit := factor(i)
			VMOVDQU64(at(x, i), digit)
			VMOVDQU64(at(t, 2*i), low)
			VMOVDQU64(at(t, 2*i+1), high)
			VPADDQ(low, low, low)
			VPADDQ(high, high, high)
			VPMADD52LUQ(digit, digit, low)
			VPMADD52HUQ(digit, digit, high)
			VMOVDQU64(low, at(t, 2*i))
			VMOVDQU64(high, at(t, 2*i+1))
		}
		advance(unrolled*vectorSize, x)
		advance(2*unrolled*vectorSize, t)
	})
}

// reductionKernel emits reduceIFMA, the Montgomery reduction. It clears the low columns, ten at a
// time, by adding multiples of m. It then propagates the carries.
func reductionKernel() {
	begin("reduceIFMA", "func(z []uint64, t []uint64, m []uint64, k0 *[8]uint64)",
		"reduceIFMA sets z to t/R mod m, below t/R + m, which must not exceed R. z and m have n digits,",
		"where n is a positive multiple of 10. t has 2n columns. Its lower half becomes the quotient q",
		"with t + q·m = z·R, and its upper half is overwritten. It must not overlap the others.")
	tEnd := R8
	t := loadBase("t", RDI)
	m := loadBase("m", RBX)
	words := loadLen("m", RCX)
	loadValue("k0", R10)
	skipWords(t, words, tEnd)
	skipWords(m, words, end)
	VMOVDQU64(at(R10, 0), inverse)
	broadcast(digitMask, mask)
	repeat("reduceIFMA_row", t, tEnd, func() {
		load(modulus, m)
		load(column, t)
		for s := range block {
			quotient(t, s)
		}
		LEAQ(Mem{Base: t, Disp: blockSize}, columns)
		LEAQ(Mem{Base: m, Disp: blockSize}, digits)
		CMPQ(digits, end)
		JEQ(LabelRef("reduceIFMA_last"))
		pass("reduceIFMA_pass")
		Label("reduceIFMA_last")
		flush()
		store(factor, t)
		advance(blockSize, t)
	})
	carry(t)
	finish()
}

// quotient emits one Montgomery reduction step. It computes a quotient digit q from column(s) and
// adds q times the ten lowest digits of the modulus.
//
// The addition is known to zero the column's low 52 bits, so their carry needs no multiplication:
// it is the original column divided by 2^52, rounded up. The two products that the next quotient
// digit depends on are computed first.
func quotient(t Register, s int) {
	q, lowest := factor(s), column(s)
	VPXORQ(q, q, q)
	VPMADD52LUQ(inverse, lowest, q)
	VPADDQ(mask, lowest, lowest)
	VPSRLQ(Imm(52), lowest, lowest)
	VPMADD52LUQ(modulus(1), q, column(s+1))
	VPMADD52HUQ(modulus(0), q, lowest)
	VPADDQ(lowest, column(s+1), column(s+1))
	VMOVDQU64(at(t, s+block), lowest)
	for i := 2; i < block; i++ {
		VPMADD52LUQ(modulus(i), q, column(s+i))
	}
	for i := 1; i < block; i++ {
		VPMADD52HUQ(modulus(i), q, column(s+i+1))
	}
}

// carry propagates the carries of the columns at t and stores the resulting digits in the kernel's
// output z.
func carry(t Register) {
	words := RCX
	limit := R8
	z := loadBase("z", RSI)
	skipWords(z, words, limit)
	over := factor(0)
	VPXORQ(over, over, over)
	repeat("reduceIFMA_carry", z, limit, func() {
		for i := range block {
			VPADDQ(at(t, i), over, column(i))
			VPSRLQ(Imm(52), column(i), over)
			VPANDQ(mask, column(i), column(i))
			VMOVDQU64(column(i), at(z, i))
		}
		advance(blockSize, t, z)
	})
}

// quotientKernel emits quotientIFMA, which implements ifma.SubtractQuotient ten columns at a time.
// It subtracts the quotient q by adding its bitwise complement, R-1-q.
func quotientKernel() {
	begin("quotientIFMA", "func(t []uint64, q []uint64, offset []uint64, shift *[8]uint64)",
		"quotientIFMA sets t to t·2^shift + offset + R-1 - q without carrying. t has 2n columns, and q and",
		"offset have n digits, where n is a positive multiple of 10.")
	limit := R8
	by := factor(0)
	t := loadBase("t", RDI)
	q := loadBase("q", RSI)
	words := loadLen("q", RCX)
	offset := loadBase("offset", RBX)
	loadValue("shift", R10)
	VMOVDQU64(at(R10, 0), by)
	broadcast(digitMask, mask)
	skipWords(q, words, limit)
	repeat("quotientIFMA_low", q, limit, func() {
		for i := range block {
			VMOVDQU64(at(q, i), stream)
			VPXORQ(mask, stream, stream)
			VPADDQ(at(offset, i), stream, stream)
			VMOVDQU64(at(t, i), column(i))
			VPSLLVQ(by, column(i), column(i))
			VPADDQ(stream, column(i), column(i))
			VMOVDQU64(column(i), at(t, i))
		}
		advance(blockSize, t, q, offset)
	})
	skipWords(t, words, limit)
	repeat("quotientIFMA_high", t, limit, func() {
		for i := range block {
			VMOVDQU64(at(t, i), column(i))
			VPSLLVQ(by, column(i), column(i))
			VMOVDQU64(column(i), at(t, i))
		}
		advance(blockSize, t)
	})
	finish()
}

// scaleKernel emits scaleIFMA, which computes (z·y + q·m)/2^52, with q chosen to make the division
// exact. Result digits are produced in order, so one accumulator is enough.
func scaleKernel() {
	begin("scaleIFMA", "func(z []uint64, y *[8]uint64, m []uint64, k0 *[8]uint64)",
		"scaleIFMA sets z to z·y/2^52 mod m, below 2m, for digits y up to 2^51. z and m have n digits,",
		"where n is a positive multiple of 10.")
	upper := RSI
	zEnd := R8
	y := factor(0)
	q := factor(1)
	carry := factor(2)
	sum := column(0)
	z := loadBase("z", RDI)
	words := loadLen("z", RCX)
	loadValue("y", RDX)
	m := loadBase("m", RBX)
	loadValue("k0", R10)
	MOVQ(z, upper)
	skipWords(z, words, zEnd)
	VMOVDQU64(at(RDX, 0), y)
	VMOVDQU64(at(R10, 0), inverse)
	broadcast(digitMask, mask)
	// next loads the next digits of z and m.
	next := func() {
		VMOVDQU64(at(upper, 0), stream)
		VMOVDQU64(at(m, 0), modulus(1))
		advance(vectorSize, upper, m)
	}
	high := func() {
		VPXORQ(sum, sum, sum)
		VPMADD52HUQ(y, stream, sum)
		VPMADD52HUQ(q, modulus(1), sum)
	}
	next()
	VPXORQ(carry, carry, carry)
	VPMADD52LUQ(y, stream, carry)
	VPXORQ(q, q, q)
	VPMADD52LUQ(inverse, carry, q)
	// Adding q·m would zero the low 52 bits, so the carry is this value divided by 2^52, rounded
	// up.
	VPADDQ(mask, carry, carry)
	VPSRLQ(Imm(52), carry, carry)
	high()
	repeat("scaleIFMA_digit", upper, zEnd, func() {
		next()
		VPMADD52LUQ(y, stream, sum)
		VPMADD52LUQ(q, modulus(1), sum)
		VPADDQ(carry, sum, sum)
		VPSRLQ(Imm(52), sum, carry)
		VPANDQ(mask, sum, sum)
		VMOVDQU64(sum, at(z, 0))
		advance(vectorSize, z)
		high()
	})
	VPADDQ(carry, sum, sum)
	VMOVDQU64(sum, at(z, 0))
	finish()
}
