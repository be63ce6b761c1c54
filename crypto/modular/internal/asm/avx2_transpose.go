package main

import (
	. "github.com/mmcloughlin/avo/build"
	. "github.com/mmcloughlin/avo/operand"
	. "github.com/mmcloughlin/avo/reg"
)

// transposeAVX2 emits a kernel that copies words between four residues and four lanes of a pack by
// transposing 4×4 tiles. The last tile overlaps the previous one unless the digit count is a
// multiple of four.
func transposeAVX2(name string, gather bool, doc ...string) {
	begin(name, "func(pack []uint64, lanes int, a, b, c, d []uint64)", doc...)
	var residues, rows []Mem
	for i, r := range []Register{R8, R9, R10, RBX} {
		loadBase("abcd"[i:i+1], r)
		residues = append(residues, Mem{Base: r, Index: RCX, Scale: wordSize})
	}
	loadBase("pack", RSI)
	loadValue("lanes", RDX)
	SHLQ(Imm(3), RDX)
	loadLen("a", R12)
	SUBQ(Imm(4), R12)
	for _, base := range []Register{RDI, RAX} {
		rows = append(rows, Mem{Base: base}, Mem{Base: base, Index: RDX, Scale: 1})
	}
	from, to := rows, residues
	if gather {
		from, to = residues, rows
	}
	square := func() {
		MOVQ(RCX, RDI)
		IMULQ(RDX, RDI)
		ADDQ(RSI, RDI)
		LEAQ(Mem{Base: RDI, Index: RDX, Scale: 2}, RAX)
		for i := 0; i < 4; i += 2 {
			VMOVDQU(from[i], Y4)
			VMOVDQU(from[i+1], Y5)
			VPUNPCKLQDQ(Y5, Y4, ymm(i))
			VPUNPCKHQDQ(Y5, Y4, ymm(i+1))
		}
		for i, halves := range []uint64{0x20, 0x20, 0x31, 0x31} {
			VPERM2I128(Imm(halves), ymm(2+i%2), ymm(i%2), Y4)
			VMOVDQU(Y4, to[i])
		}
	}
	MOVQ(U32(0), RCX)
	while(name+"_square", RCX, R12, 1, func() {
		square()
		advance(4, RCX)
	})
	MOVQ(R12, RCX)
	square()
	finish()
}
