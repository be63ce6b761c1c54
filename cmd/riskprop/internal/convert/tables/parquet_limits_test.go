package tables

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"riskprop/party/partytest/long"
)

// deltasOf returns the values first and first+1 as DELTA_BINARY_PACKED integers of the given bit
// width. The three miniblocks that only pad the block have arbitrary widths, as the format allows.
func deltasOf(first int64, width byte) []byte {
	data := binary.AppendVarint([]byte{0x80, 1, 4, 2}, first) // 128 values in 4 miniblocks; 2 values
	data = binary.AppendVarint(data, 1)                       // the smallest delta
	data = append(data, width, 33, 65, 255)
	return append(data, make([]byte, 32*int(width)/8)...)
}

// parquetPage is a page of a file that parquetOfPages assembles.
type parquetPage struct {
	header format.PageHeader
	data   []byte
}

// dataPage returns a page of the given version for a column without nulls.
func dataPage(version int, values int32, e format.Encoding, data []byte) parquetPage {
	if version == 1 {
		return parquetPage{format.PageHeader{Type: format.DataPage,
			DataPageHeader: thrift.New(format.DataPageHeader{NumValues: values, Encoding: e})}, data}
	}
	return parquetPage{format.PageHeader{Type: format.DataPageV2,
		DataPageHeaderV2: thrift.New(format.DataPageHeaderV2{NumValues: values, NumRows: values, Encoding: e})}, data}
}

// parquetOfPages returns an uncompressed file whose only row group has the given pages.
func parquetOfPages(t *testing.T, rows int64, schema parquet.Group, pages map[string][]parquetPage) []byte {
	var empty bytes.Buffer
	check(t, parquet.NewWriter(&empty, parquet.NewSchema("t", schema)).Close())
	f, err := parquet.OpenFile(bytes.NewReader(empty.Bytes()), int64(empty.Len()))
	check(t, err)
	data, group := []byte("PAR1"), format.RowGroup{NumRows: rows}
	for _, column := range f.Root().Columns() {
		start := len(data)
		for _, p := range pages[column.Name()] {
			p.header.CompressedPageSize = int32(len(p.data))
			p.header.UncompressedPageSize = int32(len(p.data))
			header, err := thrift.Marshal(new(thrift.CompactProtocol), &p.header)
			check(t, err)
			data = slices.Concat(data, header, p.data)
		}
		group.Columns = append(group.Columns, format.ColumnChunk{MetaData: format.ColumnMetaData{
			Type: *column.Type().PhysicalType(), PathInSchema: column.Path(), NumValues: rows,
			DataPageOffset: int64(start), TotalCompressedSize: int64(len(data) - start),
		}})
	}
	meta := f.Metadata()
	meta.NumRows = rows
	meta.RowGroups = []format.RowGroup{group}
	footer, err := thrift.Marshal(new(thrift.CompactProtocol), meta)
	check(t, err)
	data = binary.LittleEndian.AppendUint32(append(data, footer...), uint32(len(footer)))
	return append(data, "PAR1"...)
}

func TestWideDeltas(t *testing.T) {
	lengths := func(width byte) []byte { return append(deltasOf(1, width), "abc"...) }
	numbers := func(width byte) []byte { return deltasOf(1, width) }
	for _, c := range []struct {
		name     string
		node     parquet.Node
		encoding format.Encoding
		data     func(width byte) []byte
		width    byte
		want     string // the second value
	}{
		{"signed", parquet.Int(32), format.DeltaBinaryPacked, numbers, 32, "n:2"},
		{"unsigned", parquet.Uint(32), format.DeltaBinaryPacked, numbers, 32, "n:2"},
		{"first value", parquet.Uint(32), format.DeltaBinaryPacked,
			func(width byte) []byte { return deltasOf(int64(-1)<<(width-1), 0) }, 32, "n:2147483649"},
		{"date", parquet.Date(), format.DeltaBinaryPacked, numbers, 32, "d:1970-01-03"},
		{"decimal", parquet.Decimal(2, 9, parquet.Int32Type), format.DeltaBinaryPacked, numbers, 32, "n:0.02"},
		{"long", parquet.Int(64), format.DeltaBinaryPacked, numbers, 64, "n:2"},
		{"lengths", parquet.String(), format.DeltaLengthByteArray, lengths, 32, "bc"},
		{"prefixes", parquet.String(), format.DeltaByteArray,
			func(width byte) []byte { return append(deltasOf(0, width), lengths(0)...) }, 32, "abc"},
		{"suffixes", parquet.String(), format.DeltaByteArray,
			func(width byte) []byte { return append(deltasOf(0, 0), lengths(width)...) }, 32, "abc"},
	} {
		for version := 1; version <= 2; version++ {
			t.Run(fmt.Sprint(c.name, version), func(t *testing.T) {
				file := func(width byte) []byte {
					schema := parquet.Group{"id": parquet.Int(32), "x": c.node}
					return parquetOfPages(t, 2, schema, map[string][]parquetPage{
						"id": {dataPage(version, 2, format.DeltaBinaryPacked, deltasOf(7, 0))},
						"x":  {dataPage(version, 2, c.encoding, c.data(width))},
					})
				}
				if rows, err := read(t, file(c.width), Options{}); err != nil || rows[2] != "n:8|"+c.want {
					t.Errorf("%d bits: %q, %v", c.width, rows, err)
				}
				wide := file(c.width + 1)
				table := open(t, wide, Options{})
				for range 2 {
					if err := table.Next(); !errors.Is(err, errWideDeltas) {
						t.Errorf("%d bits: %q, %v", c.width+1, table.Row, err)
					}
				}
				// An unused column neither blocks the file nor yields a wrong value.
				table = open(t, wide, Options{})
				table.Use(0)
				table.Decode(1)
				err := errors.Join(table.Next(), table.Next())
				if err != nil || !slices.Equal(table.Row, []string{"8", "\ufffd"}) {
					t.Errorf("unused: %q, %v", table.Row, err)
				}
			})
		}
	}
}

// repetitive returns a file whose optional columns each have one dictionary-encoded page for all
// rows, as pyarrow 21 writes it. All cells have the same 16 bytes.
func repetitive(t *testing.T, node parquet.Node, columns int, rows int32) []byte {
	values := node.Type().NewValues([]byte("0123456789abcdef"), []uint32{0, 16})
	value, err := node.Type().Encode(nil, values, &parquet.Plain)
	check(t, err)
	dictionary := parquetPage{format.PageHeader{Type: format.DictionaryPage,
		DictionaryPageHeader: thrift.New(format.DictionaryPageHeader{NumValues: 1})}, value}
	run := binary.AppendUvarint(nil, uint64(rows)<<1)
	data := binary.LittleEndian.AppendUint32(nil, uint32(len(run)+1))
	data = slices.Concat(data, run, []byte{1}, []byte{1}, run, []byte{0}) // levels, bit width, indexes
	page := dataPage(1, rows, format.RLEDictionary, data)
	page.header.DataPageHeader.V.DefinitionLevelEncoding = format.RLE
	schema, pages := make(parquet.Group), make(map[string][]parquetPage)
	for i := range columns {
		name := fmt.Sprint("c", i)
		schema[name] = parquet.Optional(node)
		pages[name] = []parquetPage{dictionary, page}
	}
	return parquetOfPages(t, int64(rows), schema, pages)
}

func TestPagesOfAMillionRows(t *testing.T) {
	long.NoRace(t)
	decimal := parquet.Decimal(2, 38, parquet.FixedLenByteArrayType(16))
	for _, c := range []struct {
		node    parquet.Node
		columns int
		rows    int32
		want    error
	}{
		{parquet.String(), 50, 1 << 20, nil},
		{decimal, 50, 1 << 20, nil},
		{parquet.String(), 52, 1 << 20, errPages},
		{parquet.String(), 1, 13 << 20, errPages},
		{parquet.String(), 1, 1<<31 - 1, errPages},
	} {
		data := repetitive(t, c.node, c.columns, c.rows)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		table := open(t, data, Options{})
		if err := table.Next(); !errors.Is(err, c.want) {
			t.Errorf("%d columns of %d rows: %v, want %v", c.columns, c.rows, err, c.want)
		}
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > 300<<20 { // buffers are rounded up
			t.Errorf("%d columns of %d rows: %d bytes allocated", c.columns, c.rows, used)
		}
	}
}
