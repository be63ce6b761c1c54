package tables

// parquet-go trusts a file's sizes and counts when allocating, and running out of memory is fatal.
// This file therefore validates the footer and pages before parquet-go reads them.

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"

	"github.com/andybalholm/brotli"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"

	"riskprop/party/ledger/tabular"
)

const (
	maxFooter = 16 << 20
	// The memory budgets for one page, and for all pages that are open at the same time. Large
	// files get larger budgets. Up to version 21, Arrow puts a million repetitive values on a page.
	maxPageBytes = 64 << 20
	maxOpenBytes = 256 << 20
)

var errWideDeltas = errors.New("the delta encoding is wider than the type, so the values would be wrong: " +
	"write the file without it, in DuckDB by omitting PARQUET_VERSION V2")

var errPages = fmt.Errorf("the pages of a row group unpack to more than %d MB, or one of them to more than %d MB: "+
	"write the file with smaller row groups", maxOpenBytes>>20, maxPageBytes>>20)

func checkFooter(data *io.SectionReader) error {
	var tail [8]byte
	if _, err := data.ReadAt(tail[:], data.Size()-8); err != nil || string(tail[4:]) != "PAR1" {
		return damaged(errors.New("no footer"))
	}
	size := int64(binary.LittleEndian.Uint32(tail[:]))
	if size > maxFooter {
		return fmt.Errorf("the footer exceeds %d MB: write the file with fewer row groups or columns",
			maxFooter>>20)
	}
	footer := make([]byte, size)
	if _, err := data.ReadAt(footer, data.Size()-8-size); err != nil {
		return damaged(err)
	}
	if c := (cursor{rest: footer}); !c.skipThrift(thriftStruct, 0) {
		return damaged(errInconsistent)
	}
	var meta struct {
		Schema []format.SchemaElement `thrift:"2,required"`
	}
	if err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReaderFromBytes(footer)).Decode(&meta); err != nil {
		return damaged(err)
	}
	const maxGroups = 500
	groups := 0
	for _, e := range meta.Schema {
		if e.NumChildren.V > 0 {
			groups++
		}
		if len(e.Name) > 1000 || int(e.NumChildren.V) > len(meta.Schema) {
			return damaged(errInconsistent)
		}
	}
	if len(meta.Schema) > tabular.MaxColumns || groups > maxGroups {
		return fmt.Errorf("more than %d columns, or %d nested ones: export only the columns you need",
			tabular.MaxColumns, maxGroups)
	}
	return nil
}

// pageCheck checks the column chunks of a row group against a memory budget.
type pageCheck struct {
	data             *io.SectionReader
	budget           int64
	packed, unpacked []byte
	padded           bool        // the file was written by fastparquet, which pads pages
	pages            []io.Reader // unpadded pages of the last chunk checked, if padded is set
}

// checkChunk validates a column chunk's pages. It deducts from p.budget the memory needed for the
// chunk's dictionary and its largest data page.
func (p *pageCheck) checkChunk(meta *format.ColumnMetaData, leaf *parquet.Column, rows int64) error {
	start := cmp.Or(meta.DictionaryPageOffset, meta.DataPageOffset)
	section := io.NewSectionReader(p.data, start, meta.TotalCompressedSize)
	in := bufio.NewReader(section)
	p.pages = nil
	var largest, total int64
	for rows > 0 {
		var h format.PageHeader
		err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(io.LimitReader(in, 1<<17))).Decode(&h)
		if err != nil {
			return damaged(err)
		}
		values := int64(max(h.DataPageHeader.V.NumValues, h.DataPageHeaderV2.V.NumValues,
			h.DictionaryPageHeader.V.NumValues))
		size := pageMemory(&h, leaf.Type(), values)
		total += int64(h.UncompressedPageSize)
		limit := min(p.budget, max(maxPageBytes, 4*p.data.Size()))
		if size > limit || total > maxOpenBytes+100*meta.TotalCompressedSize {
			return errPages
		}
		p.packed = slices.Grow(p.packed[:0], int(h.CompressedPageSize))[:h.CompressedPageSize]
		if _, err := io.ReadFull(in, p.packed); err != nil {
			return damaged(err)
		}
		prefixes, err := p.checkPage(&h, meta.Codec, leaf, uint64(values))
		if err != nil {
			return err
		}
		if p.padded {
			read, _ := section.Seek(0, io.SeekCurrent) // never fails
			p.unpad(h, start+read-int64(in.Buffered()+len(p.packed)), meta.Codec)
		}
		if h.Type == format.DictionaryPage {
			p.budget -= size
		} else {
			largest, rows = max(largest, size+prefixes), rows-values
		}
	}
	p.budget -= largest
	if p.budget < 0 {
		return errPages
	}
	if rows < 0 {
		return damaged(errInconsistent)
	}
	return nil
}

// pageMemory returns the number of bytes that an open page with the given number of values needs.
func pageMemory(h *format.PageHeader, t parquet.Type, values int64) int64 {
	size := int64(max(h.UncompressedPageSize, h.CompressedPageSize))
	switch {
	case h.Type != format.DictionaryPage && isIndexed(pageEncoding(h)):
		return size + 5*values // an index and a definition level
	case t.Kind() == parquet.FixedLenByteArray:
		return max(size+8*values, values*int64(t.Length()))
	}
	return size + 8*values
}

// pageEncoding returns the encoding of a data page.
func pageEncoding(h *format.PageHeader) format.Encoding {
	if h.Type == format.DataPageV2 {
		return h.DataPageHeaderV2.V.Encoding
	}
	return h.DataPageHeader.V.Encoding
}

// isIndexed reports whether a data page with encoding e holds indexes into a dictionary.
func isIndexed(e format.Encoding) bool {
	return e == format.RLEDictionary || e == parquet.PlainDictionary.Encoding()
}

// unpad appends a page to p.pages, given its header h and the file offset of its body. It removes
// the padding from plain-encoded pages.
//
// Fastparquet pads each version 1 data page with 8 bytes. parquet-go mistakes these for values, and
// then prints a warning or, for an INT96 column, fails.
func (p *pageCheck) unpad(h format.PageHeader, offset int64, codec format.CompressionCodec) {
	if h.Type == format.DataPage && h.DataPageHeader.V.Encoding == format.Plain {
		h.UncompressedPageSize -= 8
		if codec == format.Uncompressed {
			h.CompressedPageSize -= 8
		}
	}
	header, _ := thrift.Marshal(new(thrift.CompactProtocol), &h) // writing to memory cannot fail
	p.pages = append(p.pages, bytes.NewReader(header), io.NewSectionReader(p.data, offset, int64(h.CompressedPageSize)))
}

// checkPage verifies that the page in p.packed encodes no more values than its header declares. For
// a DELTA_BYTE_ARRAY page, it returns the extra bytes needed to expand the prefix-compressed
// values. Like parquet-go, it may panic on truncated data.
func (p *pageCheck) checkPage(
	h *format.PageHeader, codec format.CompressionCodec, leaf *parquet.Column, values uint64,
) (int64, error) {
	c := cursor{rest: p.packed}
	encoding := pageEncoding(h)
	size := int(h.UncompressedPageSize)
	var levels []byte
	if v2 := h.DataPageHeaderV2.V; h.Type == format.DataPageV2 {
		c.take(uint64(v2.RepetitionLevelsByteLength))
		levels = c.take(uint64(v2.DefinitionLevelsByteLength))
		if v2.NumNulls < 0 {
			return 0, damaged(errInconsistent)
		}
		if v2.IsCompressed.Valid && !v2.IsCompressed.V {
			codec = format.Uncompressed
		}
	}
	var err error
	if c.rest, err = p.decompress(codec, c.rest, size); err != nil || h.Type == format.DictionaryPage {
		return 0, err
	}
	levelBits := uint64(bits.Len(uint(leaf.MaxDefinitionLevel())))
	if h.Type == format.DataPage && levelBits > 0 {
		levels = c.take(uint64(binary.LittleEndian.Uint32(c.take(4))))
	}
	ok := levelBits == 0 || runsFit(levels, levelBits, values)
	expanded := int64(0)
	body := c.rest
	switch {
	case !ok || len(body) == 0:
	case isIndexed(encoding):
		ok = runsFit(body[1:], uint64(body[0]), values)
	case encoding == format.RLE:
		ok = runsFit(body[4:], 1, values)
	case encoding == format.DeltaBinaryPacked, encoding == format.DeltaLengthByteArray:
		ok = c.skipDeltas(values)
	case encoding == format.DeltaByteArray:
		prefixesFit := c.skipDeltas(values)
		if ok = prefixesFit && c.skipDeltas(values); ok {
			prefixes, _ := parquet.DeltaBinaryPacked.DecodeInt32(nil, body) // parquet-go reports any error later
			for _, n := range prefixes {
				expanded += int64(uint32(n))
			}
		}
	}
	if !ok {
		return 0, damaged(errInconsistent)
	}
	// parquet-go does not check the width. The lengths of byte arrays have 32 bits.
	if c.widest > 64 || (c.widest > 32 && leaf.Type().Kind() != parquet.Int64) {
		return 0, errWideDeltas
	}
	return expanded, nil
}

// decompress decompresses a page, failing if it expands beyond size bytes.
func (p *pageCheck) decompress(codec format.CompressionCodec, packed []byte, size int) (page []byte, err error) {
	if codec == format.Uncompressed || len(packed) == 0 {
		return packed, nil
	}
	p.unpacked = slices.Grow(p.unpacked[:0], size+2*bytes.MinRead)
	var stream io.Reader
	switch codec {
	case format.Snappy:
		if n, _ := binary.Uvarint(packed); n > uint64(size) {
			return nil, damaged(errInconsistent)
		}
		page, err = parquet.Snappy.Decode(p.unpacked, packed)
	case format.Lz4Raw:
		var n int
		n, err = lz4.UncompressBlock(packed, p.unpacked[:size+1])
		page = p.unpacked[:n]
	case format.Zstd:
		var d *zstd.Decoder
		if d, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)); err == nil {
			defer d.Close()
			page, err = d.DecodeAll(packed, p.unpacked)
		}
	case format.Gzip:
		stream, err = gzip.NewReader(bytes.NewReader(packed))
	case format.Brotli:
		stream = brotli.NewReader(bytes.NewReader(packed))
	default:
		return nil, fmt.Errorf("unsupported compression %s: write the file with snappy or zstd", codec)
	}
	if stream != nil && err == nil {
		out := bytes.NewBuffer(p.unpacked)
		_, err = out.ReadFrom(io.LimitReader(stream, int64(size)+1))
		page = out.Bytes()
	}
	if err == nil && len(page) > size {
		err = errInconsistent
	}
	if err != nil {
		return nil, damaged(err)
	}
	return page, nil
}

// runsFit reports whether data, in the RLE/bit-packed hybrid encoding, holds at most the given
// number of values, allowing for padding.
func runsFit(data []byte, width, values uint64) bool {
	left := values + 1024
	for c := (cursor{rest: data}); len(c.rest) > 0; {
		header := c.uvarint()
		count := min(header>>1, left+1)
		size := (width + 7) / 8
		if header&1 == 1 || count == 0 {
			count, size = 8*count, count*width
		}
		if count > left {
			return false
		}
		left -= count
		c.take(min(size, uint64(len(c.rest))))
	}
	return true
}

// cursor reads encoded bytes sequentially.
type cursor struct {
	rest   []byte
	cost   int  // estimated memory, in bytes, to decode the Thrift values skipped so far
	widest byte // largest bit width of the deltas skipped so far
}

func (c *cursor) take(n uint64) []byte {
	taken := c.rest[:n]
	c.rest = c.rest[n:]
	return taken
}

func (c *cursor) uvarint() uint64 {
	x, n := binary.Uvarint(c.rest)
	c.take(uint64(max(1, n)))
	return x
}

// skipDeltas skips a sequence of DELTA_BINARY_PACKED integers. It returns false if the header is
// invalid or declares more than limit values.
func (c *cursor) skipDeltas(limit uint64) bool {
	block := c.uvarint()
	miniBlocks := c.uvarint()
	count := c.uvarint()
	first := c.uvarint() // the first value is stored in the header
	c.widest = max(c.widest, byte(bits.Len64(first)))
	if count > limit || miniBlocks == 0 || block > 1<<16 {
		return false
	}
	for done := uint64(1); done < count; {
		c.uvarint()
		for _, width := range c.take(miniBlocks) {
			if done < count { // the widths of unneeded miniblocks are arbitrary
				c.widest = max(c.widest, width)
				c.take(min(block/miniBlocks*uint64(width)/8, uint64(len(c.rest))))
				done += block / miniBlocks
			}
		}
	}
	return true
}

// Types of Thrift's compact protocol.
const (
	thriftTrue = iota + 1
	thriftFalse
	thriftByte
	thriftInt16
	thriftInt32
	thriftInt64
	thriftDouble
	thriftBinary
	thriftList
	thriftStruct = 12
)

// skipThrift skips one Thrift value. It returns false if the value is nested too deeply, has an
// unsupported type, or would take too much memory to decode.
func (c *cursor) skipThrift(kind byte, depth int) bool {
	ok := depth < 16 && c.cost < 160<<20
	switch kind {
	case thriftTrue, thriftFalse:
	case thriftByte:
		c.take(1)
	case thriftInt16, thriftInt32, thriftInt64:
		c.uvarint()
	case thriftDouble:
		c.take(8)
	case thriftBinary:
		c.take(c.uvarint())
	case thriftList:
		header := c.take(1)[0]
		n := uint64(header >> 4)
		element := max(header&15, thriftByte)
		cost := 16
		if n == 15 {
			n = c.uvarint()
		}
		// Structs at these depths (schema elements, row groups and column chunks) are large.
		if element == thriftStruct && depth <= 3 {
			cost = 800
		}
		for ; ok && n > 0; n-- {
			c.cost += cost
			ok = c.skipThrift(element, depth+1)
		}
	case thriftStruct:
		for ok {
			header := c.take(1)[0]
			if header == 0 {
				break
			}
			if header>>4 == 0 {
				c.uvarint()
			}
			ok = c.skipThrift(header&15, depth+1)
		}
	default:
		return false
	}
	return ok
}
