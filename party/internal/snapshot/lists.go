package snapshot

import (
	"cmp"
	"encoding/binary"
	"sync"

	"riskprop/party/parallel"
)

// blockItems is the maximum number of list items per block.
const blockItems = 1 << 13

// blocks writes or reads list as a sequence of blocks, which it encodes or decodes in parallel.
// encode appends items to a block, and decode fills items from one. Repeated calls may handle
// different fields of the same list.
func blocks[T any](c *Codec, list *[]T, encode func([]byte, []T) []byte, decode func([]byte, []T)) {
	n := len(*list)
	c.Values(&n)
	if c.err != nil || n == 0 {
		return
	}
	buffers := &sync.Pool{New: func() any { return new([]byte) }}
	count := (n + blockItems - 1) / blockItems
	items := func(i int) []T { return (*list)[i*blockItems : min(n, (i+1)*blockItems)] }
	if !c.Reading() {
		for _, buffer := range parallel.Ordered(count, parallel.Ahead(), func(i int) *[]byte {
			buffer := buffers.Get().(*[]byte)
			*buffer = encode((*buffer)[:0], items(i))
			return buffer
		}) {
			c.write(*buffer)
			buffers.Put(buffer)
		}
		return
	}
	found, errs := make([]block, count), make([]error, count)
	for i := range found {
		found[i] = c.next()
	}
	if len(*list) != n {
		*list = make([]T, n)
	}
	parallel.For(count, func(i int) {
		buffer := buffers.Get().(*[]byte)
		defer buffers.Put(buffer)
		*buffer, errs[i] = c.read(found[i], *buffer)
		if errs[i] == nil {
			decode(*buffer, items(i))
		}
	})
	c.err = cmp.Or(errs...)
}

// Records writes or reads a list of items with a fixed encoded size.
func Records[T any](c *Codec, list *[]T, encode func([]byte, *T) []byte, decode func([]byte, *T)) {
	blocks(c, list, func(b []byte, items []T) []byte {
		for i := range items {
			b = encode(b, &items[i])
		}
		return b
	}, func(b []byte, items []T) {
		size := len(b) / len(items)
		for i := range items {
			decode(b[i*size:], &items[i])
		}
	})
}

// Numbers writes or reads a list of numbers or booleans.
func Numbers[T bool | uint8 | uint16 | uint64 | float32](c *Codec, list *[]T) {
	blocks(c, list, func(b []byte, items []T) []byte {
		b, _ = binary.Append(b, binary.LittleEndian, items) // cannot fail: T has a fixed size
		return b
	}, func(b []byte, items []T) {
		_, _ = binary.Decode(b, binary.LittleEndian, items) // the checksum matched, so the size is correct
	})
}

// Strings writes or reads one string field of each item in list.
func Strings[T any](c *Codec, list *[]T, field func(*T) *string) {
	blocks(c, list, func(b []byte, items []T) []byte {
		for i := range items {
			text := *field(&items[i])
			b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
		}
		return b
	}, func(b []byte, items []T) {
		all, at := string(b), 0
		for i := range items {
			size, skip := binary.Uvarint(b[at:])
			*field(&items[i]) = all[at+skip:][:size]
			at += skip + int(size)
		}
	})
}

// Text writes or reads a long string.
func (c *Codec) Text(text *string) {
	data := []byte(*text)
	Numbers(c, &data)
	if c.Reading() {
		*text = string(data)
	}
}
