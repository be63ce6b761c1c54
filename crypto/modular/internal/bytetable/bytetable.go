// Package bytetable prepares the arguments of the vector backends' lookup kernels. These read a
// whole table, and select one byte of many entries at once by permuting a register. One permutation
// selects from a group of consecutive entries.
package bytetable

const (
	IndexBits  = 9              // bits in an index
	Entries    = 1 << IndexBits // entries in a table
	Packs      = 8              // packs produced by one lookup
	DigitBytes = 7              // bytes stored for each digit
)

// DigitWords is the number of words that a table has for each digit position.
const DigitWords = Entries * DigitBytes / 8

// Arrange returns a table of the Entries residues in entries. For each digit position and each run
// of consecutive entries, it stores byte 0 of every entry, then byte 1, and so on. run must be a
// multiple of 8 that divides Entries.
func Arrange(entries []uint64, run int) []uint64 {
	digits := len(entries) / Entries
	table := make([]uint64, digits*DigitWords)
	for e := 0; e < Entries; e += 8 {
		for d := range digits {
			first := (d*Entries+e/run*run)*DigitBytes + e%run // position of byte 0 of entry e
			for i := range DigitBytes {
				var word uint64 // collects byte i of eight consecutive entries
				for j := range 8 {
					word |= entries[(e+j)*digits+d] >> (8 * i) & 0xff << (8 * j)
				}
				table[(first+i*run)/8] = word
			}
		}
	}
	return table
}

// Split divides each index into the number of its group of 2^groupBits entries, and its slot in
// that group. An index beyond the table gets slot 0 of group 255. index covers the lanes of Packs
// packs, and lane l of pack p determines byte 16·(l/2) + 2p + l%2 of the results, because the
// kernels transpose every 16 bytes of a register separately. Neither branches nor addresses depend
// on the indices.
func Split(index []uint64, groupBits uint) (slots, groups [8]uint64) {
	lanes := len(index) / Packs
	for p := range Packs {
		for l, entry := range index[p*lanes:][:lanes] {
			at := uint(l/2*16 + 2*p + l%2)
			outside := -(-(entry / Entries) >> 63) // all ones if entry is out of range
			slots[at/8] |= entry & (1<<groupBits - 1) &^ outside << (at % 8 * 8)
			groups[at/8] |= (entry>>groupBits | outside) & 0xff << (at % 8 * 8)
		}
	}
	return slots, groups
}
