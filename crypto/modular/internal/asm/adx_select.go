package main

import (
	"fmt"

	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

func selectADX() {
	begin("selectADX", "func(z, table []uint64, entries int, index uint64)",
		"selectADX sets z to the entry with the given index, or to zero if the index is out of range. It",
		"always reads the whole table.")
	loadBase("z", RCX)
	loadLen("z", RDX)
	loadBase("table", RSI)
	loadValue("entries", RBX)
	loadValue("index", RDI)
	MOVQ(RDX, R11)
	SHLQ(Imm(3), R11) // bytes in an entry
	for _, words := range []int{16, 4, 1} {
		label := func(name string) string { return fmt.Sprint("selectADX_", name, words) }
		JMP(LabelRef(label("more")))
		Label(label("columns"))
		adxSelectColumns(words, label)
		Label(label("more"))
		CMPQ(RDX, Imm(uint64(words)))
		JGE(LabelRef(label("columns")))
	}
	RET()
}

// adxSelectColumns copies the given number of words from the selected table entry to address CX. To
// hide the selection, it reads the corresponding words of every entry.
//
// DI is the selected index, BX the number of entries, and SI the address to read in entry 0. R8
// points into the current entry, and R10 counts the remaining entries. R9 counts up from -DI, so it
// is zero at the selected entry.
func adxSelectColumns(words int, label func(string) string) {
	load, width := MOVOU, 2
	if words == 1 {
		load, width = MOVQ, 1
	}
	sums := make([]Register, words/width)
	for i := range sums {
		sums[i] = XMM()
		PXOR(sums[i], sums[i])
	}
	MOVQ(RSI, R8)
	MOVQ(RDI, R9)
	NEGQ(R9)
	MOVQ(RBX, R10)
	Label(label("entry"))
	CMPQ(R9, Imm(1))
	SBBQ(RAX, RAX)
	mask, entry := XMM(), XMM()
	MOVQ(RAX, mask)
	PUNPCKLQDQ(mask, mask)
	for i, sum := range sums {
		load(adxWord(R8, i*width), entry)
		PAND(mask, entry)
		POR(entry, sum)
	}
	ADDQ(R11, R8)
	INCQ(R9)
	DECQ(R10)
	JNZ(LabelRef(label("entry")))
	for i, sum := range sums {
		load(sum, adxWord(RCX, i*width))
	}
	adxAdvance(words, RSI, RCX)
	SUBQ(Imm(uint64(words)), RDX)
}
