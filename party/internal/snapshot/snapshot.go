// Package snapshot implements the binary encoding of cached values. A single function describes a
// value for both writing and reading. Long lists are processed in parallel.
//
// A snapshot is a sequence of blocks, each with its length and a CRC-32C of the snapshot's key, the
// block's offset and its content. The first block is the key. The checksums detect damage, not
// forgery: a snapshot must never come from another party.
package snapshot

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

// Key identifies a snapshot's inputs. It must cover everything that the content depends on.
type Key [32]byte

// Codec writes or reads a snapshot. After an error it does nothing.
type Codec struct {
	key    Key
	to     io.Writer
	from   *io.SectionReader
	offset int64
	err    error
}

const (
	headerSize = 12
	// For a block of more than largeBlock bytes, the checksum is verified before a buffer is
	// allocated.
	largeBlock = 4 << 20
)

var errInvalid = errors.New("the snapshot is damaged or has a different key")

// Write writes a snapshot of the values that the describe callback passes to the codec.
func Write(to io.Writer, key Key, describe func(*Codec)) error {
	c := &Codec{key: key, to: to}
	c.write(key[:])
	describe(c)
	return c.err
}

// Read decodes a snapshot into the values that the describe callback passes to the codec. The
// callback need not read the whole snapshot. If Read fails, the caller must discard the values.
func Read(from *io.SectionReader, key Key, describe func(*Codec)) error {
	c := &Codec{key: key, from: from}
	if stored, _ := c.read(c.next(), nil); !bytes.Equal(stored, key[:]) {
		return errInvalid
	}
	describe(c)
	return c.err
}

// Reading reports whether the codec is reading, and has had no error.
func (c *Codec) Reading() bool { return c.from != nil && c.err == nil }

// Values writes or reads the pointed-to values using [gob].
func (c *Codec) Values(pointers ...any) {
	if c.Reading() {
		var data []byte
		data, c.err = c.read(c.next(), nil)
		decoder := gob.NewDecoder(bytes.NewReader(data))
		for _, p := range pointers {
			c.err = cmp.Or(c.err, decoder.Decode(p))
		}
	} else if c.err == nil {
		var data bytes.Buffer
		encoder := gob.NewEncoder(&data)
		for _, p := range pointers {
			c.err = cmp.Or(c.err, encoder.Encode(p))
		}
		c.write(data.Bytes())
	}
}

func (c *Codec) checksum(offset int64, data []byte) uint32 {
	castagnoli := crc32.MakeTable(crc32.Castagnoli) // package crc32 caches this table
	prefix := binary.LittleEndian.AppendUint64(c.key[:], uint64(offset))
	return crc32.Update(crc32.Checksum(prefix, castagnoli), castagnoli, data)
}

func (c *Codec) write(data []byte) {
	header := binary.LittleEndian.AppendUint64(nil, uint64(len(data)))
	header = binary.LittleEndian.AppendUint32(header, c.checksum(c.offset, data))
	for _, part := range [][]byte{header, data} {
		if c.err == nil {
			_, c.err = c.to.Write(part)
		}
		c.offset += int64(len(part))
	}
}

// block holds a block's location and checksum. The zero value represents a missing block.
type block struct {
	content, size int64
	checksum      uint32
}

// next advances past the next block and returns its location.
func (c *Codec) next() block {
	var header [headerSize]byte
	_, err := c.from.ReadAt(header[:], c.offset)
	size, content := binary.LittleEndian.Uint64(header[:]), c.offset+headerSize
	if err != nil || size > uint64(c.from.Size()-content) {
		return block{}
	}
	c.offset = content + int64(size)
	return block{content, int64(size), binary.LittleEndian.Uint32(header[8:])}
}

// read returns the verified content of b, reusing buffer if possible. It may be called
// concurrently.
func (c *Codec) read(b block, buffer []byte) ([]byte, error) {
	if b.size > largeBlock && !c.intact(b) {
		return nil, errInvalid
	}
	data := slices.Grow(buffer[:0], int(b.size))[:b.size]
	_, err := c.from.ReadAt(data, b.content)
	if err != nil || b == (block{}) || c.checksum(b.content-headerSize, data) != b.checksum {
		return nil, errInvalid
	}
	return data, nil
}

// intact verifies the checksum of a block in constant memory.
func (c *Codec) intact(b block) bool {
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	sum.Write(binary.LittleEndian.AppendUint64(c.key[:], uint64(b.content-headerSize)))
	_, err := io.Copy(sum, io.NewSectionReader(c.from, b.content, b.size))
	return err == nil && sum.Sum32() == b.checksum
}
