package schema

import (
	"encoding/binary"
	"fmt"
)

// Limits on a msgpack document, enforced before decoding.
const (
	maxDepth    = 8
	maxElements = 1 << 16 // number of array elements in the whole document
)

// checkShape checks the structure of a msgpack document, without allocating memory. The document
// must be a single array with no trailing bytes. It is rejected if a length exceeds the remaining
// bytes, if it exceeds maxDepth or maxElements, or if it contains maps, floats, signed integers or
// extensions.
//
// The check must precede decoding, because the decoder allocates memory for a declared length
// before reading the data, and recurses without a limit.
func checkShape(raw []byte) error {
	if len(raw) == 0 || !isArray(raw[0]) {
		return untrusted("not a msgpack array")
	}
	w := walker{raw: raw}
	if err := w.value(0); err != nil {
		return untrusted("msgpack at byte %d: %v", w.at, err)
	}
	if w.at != len(raw) {
		return untrusted("%d bytes after the end of the document", len(raw)-w.at)
	}
	return nil
}

func isArray(code byte) bool { return code&0xf0 == 0x90 || code == 0xdc || code == 0xdd }

// walker scans the structure of a msgpack document without decoding it.
type walker struct {
	raw      []byte
	at       int // offset of the next byte
	elements int // number of array elements so far
}

// value checks and skips one value at the given nesting depth.
func (w *walker) value(depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("nested deeper than %d", maxDepth)
	}
	if w.at >= len(w.raw) {
		return fmt.Errorf("unexpected end")
	}
	code := w.raw[w.at]
	w.at++
	switch {
	case code <= 0x7f, code == 0xc0, code == 0xc2, code == 0xc3: // small integer, nil, false, true
		return nil
	case code&0xf0 == 0x90:
		return w.array(uint64(code&0x0f), depth)
	case code&0xe0 == 0xa0:
		return w.skip(uint64(code & 0x1f))
	}
	switch code {
	case 0xc4, 0xd9: // bin 8, str 8
		return w.skipCounted(1)
	case 0xc5, 0xda:
		return w.skipCounted(2)
	case 0xc6, 0xdb:
		return w.skipCounted(4)
	case 0xcc, 0xcd, 0xce, 0xcf: // uint 8, 16, 32, 64
		return w.skip(1 << (code - 0xcc))
	case 0xdc:
		return w.countedArray(2, depth)
	case 0xdd:
		return w.countedArray(4, depth)
	}
	return fmt.Errorf("type %#x is not allowed", code)
}

// countedArray checks and skips an array whose length prefix is size bytes long.
func (w *walker) countedArray(size, depth int) error {
	n, err := w.length(size)
	if err != nil {
		return err
	}
	return w.array(n, depth)
}

// array checks and skips n array elements. Each takes at least one byte, so n cannot exceed the
// number of remaining bytes.
func (w *walker) array(n uint64, depth int) error {
	if n > uint64(len(w.raw)-w.at) {
		return fmt.Errorf("array of %d elements in %d bytes", n, len(w.raw)-w.at)
	}
	w.elements += int(n)
	if w.elements > maxElements {
		return fmt.Errorf("more than %d elements", maxElements)
	}
	for range n {
		if err := w.value(depth + 1); err != nil {
			return err
		}
	}
	return nil
}

// skipCounted skips a string or byte string whose length prefix is size bytes long.
func (w *walker) skipCounted(size int) error {
	n, err := w.length(size)
	if err != nil {
		return err
	}
	return w.skip(n)
}

// length reads a big-endian length of size bytes.
func (w *walker) length(size int) (uint64, error) {
	if len(w.raw)-w.at < size {
		return 0, fmt.Errorf("unexpected end of a length")
	}
	var wide [8]byte
	copy(wide[8-size:], w.raw[w.at:w.at+size])
	w.at += size
	return binary.BigEndian.Uint64(wide[:]), nil
}

// skip advances by n bytes, or fails if fewer remain.
func (w *walker) skip(n uint64) error {
	if n > uint64(len(w.raw)-w.at) {
		return fmt.Errorf("%d bytes declared, %d left", n, len(w.raw)-w.at)
	}
	w.at += int(n)
	return nil
}
