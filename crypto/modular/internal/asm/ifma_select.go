package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// selectionKernel emits selectIFMA, the constant-time table selection kernel. It builds the result
// in registers, ten digits at a time. The selection mask is applied after each load, so every entry
// is read.
func selectionKernel() {
	begin("selectIFMA", "func(z []uint64, table []uint64, index *[8]uint64)",
		"selectIFMA sets lane l of z to lane l of entry index[l] of the table, or to zero if that index is",
		"out of range. It always reads the whole table, which has at least one entry. Entries have as many",
		"words as z, whose number of digits is a positive multiple of 10.")
	zEnd := R8
	z := loadBase("z", RSI)
	size := loadLen("z", RCX)
	table := loadBase("table", RBX)
	tableEnd := loadLen("table", R9)
	loadValue("index", RDX)
	skipWords(z, size, zEnd)
	skipWords(table, tableEnd, tableEnd)
	SHLQ(Imm(3), size)
	VMOVDQU64(at(RDX, 0), wanted)
	broadcast(1, one)
	broadcast(1<<64-1, ones)
	repeat("selectIFMA_block", z, zEnd, func() {
		VPXORQ(entry, entry, entry)
		for i := range block {
			VPXORQ(column(i), column(i), column(i))
		}
		MOVQ(table, columns)
		repeat("selectIFMA_entry", columns, tableEnd, func() {
			VPCMPEQQ(entry, wanted, K1)
			VMOVDQU64_Z(ones, K1, chosen)
			VPADDQ(one, entry, entry)
			for i := range block {
				VPTERNLOGQ(Imm(orWithAnd), at(columns, i), chosen, column(i))
			}
			ADDQ(size, columns)
		})
		store(column, z)
		advance(blockSize, z, table, tableEnd)
	})
	finish()
}

// Vector registers for the indices, masks and constants used in table selection.
var (
	entry  = Z20 // index of the current table entry
	wanted = Z21 // index of the entry requested by each lane
	chosen = Z22 // all ones in the lanes where entry equals wanted
	one    = Z23
	ones   = Z24
)

const (
	lookupEntries = 128 // number of entries in a lookupIFMA table
	permuteWidth  = 16  // number of table entries that one VPERMT2Q selects from
)

// lookupKernel emits lookupIFMA, which scans all entries for each digit position, in groups of
// sixteen. A permutation, whose timing is independent of the index, picks one word of the group for
// each lane. A lane keeps that word only if its requested entry is in the group.
func lookupKernel() {
	begin("lookupIFMA", "func(z []uint64, table []uint64, index *[8]uint64)",
		"lookupIFMA sets lane l of z to entry index[l], below 128, of a table with single residues: word",
		"128·d+i is digit d of entry i. It always reads the whole table, which has as many digits as z, a",
		"positive multiple of 10.")
	zEnd := R8
	z := loadBase("z", RSI)
	size := loadLen("z", RCX)
	table := loadBase("table", RBX)
	loadValue("index", RDX)
	skipWords(z, size, zEnd)
	VMOVDQU64(at(RDX, 0), wanted)
	broadcast(1, one)
	broadcast(1<<64-1, ones)
	VPSRLQ(Imm(4), wanted, chosen)
	VPXORQ(entry, entry, entry)
	groupMask := factor // groupMask(g) is all ones in the lanes whose entry is in group g
	const groups = lookupEntries / permuteWidth
	for g := range groups {
		VPCMPEQQ(entry, chosen, K1)
		VMOVDQU64_Z(ones, K1, groupMask(g))
		VPADDQ(one, entry, entry)
	}
	repeat("lookupIFMA_digit", z, zEnd, func() {
		for d := range 2 {
			digit := column(d)
			VPXORQ(digit, digit, digit)
			for g := range groups {
				word := d*lookupEntries/8 + 2*g
				selected := column(2 + g)
				VMOVDQU64(at(table, word), selected)
				VPERMT2Q(at(table, word+1), wanted, selected)
				VPTERNLOGQ(Imm(orWithAnd), groupMask(g), selected, digit)
			}
			VMOVDQU64(digit, at(z, d))
		}
		advance(2*vectorSize, z)
		advance(2*lookupEntries*wordSize, table)
	})
	finish()
}
