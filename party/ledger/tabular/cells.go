package tabular

import (
	"encoding/binary"
	"strings"
	"unicode"
)

// trim removes spaces, padding NULs, zero-width spaces and the DOS end-of-file mark around a cell,
// and turns no-break spaces into spaces.
func trim(cell string) string {
	if cell == "" || (cell[0] > ' ' && cell[len(cell)-1] > ' ' && isASCII(cell)) { // fast path for most cells
		return cell
	}
	return strings.ReplaceAll(strings.TrimFunc(cell, isPadding), "\u00a0", " ")
}

func isPadding(c rune) bool {
	return unicode.IsSpace(c) || c == 0 || c == 0x1a || c == '\u200b' || c == '\ufeff'
}

func isASCII(text string) bool {
	var all uint64
	for ; len(text) >= 8; text = text[8:] {
		all |= binary.LittleEndian.Uint64([]byte(text[:8]))
	}
	for _, c := range []byte(text) {
		all |= uint64(c)
	}
	return all&0x8080808080808080 == 0
}
