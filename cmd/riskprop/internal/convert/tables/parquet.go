package tables

import (
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/format"

	"riskprop/party/ledger/tabular"
)

// parquetFile reads a Parquet file as records: first the column names, then the rows.
type parquetFile struct {
	file     *parquet.File
	data     *io.SectionReader
	uses     func(field int) bool // the field must be readable
	decodes  func(field int) bool // the field is used, or is decoded if possible
	columns  []parquetColumn
	fields   []int // indexes of the columns to decode
	group    int   // index of the next row group
	rowsLeft int64 // unread rows in the current row group
	record   tabular.Record
}

// parquetColumn reads the values of a column, a page at a time.
type parquetColumn struct {
	leaf   *parquet.Column
	format func(parquet.Value) string // converts a value to text; nil for an unsupported type
	fault  error                      // why the column is unreadable in the current row group, or nil
	values parquet.ColumnChunkValueReader
	buffer []parquet.Value
	unread []parquet.Value
}

var errType = errors.New("lists, maps and other non-scalar types are not supported: export the column as text")

func (t *Table) openParquet(name string, data *io.SectionReader, o Options) (err error) {
	p := &parquetFile{data: data, uses: func(field int) bool { return t.Uses(field) }}
	p.decodes = func(field int) bool { return t.Uses(field) || slices.Contains(t.decoded, field) }
	if err := p.open(); err != nil {
		return fmt.Errorf("%s: Parquet: %w", name, err)
	}
	t.progress = func() (int, int) { return p.record.Line - 1, max(p.record.Line-1, int(p.file.NumRows())) }
	o.NoHeader, o.IsHeader = false, func([]string) bool { return true }
	t.Reader, err = tabular.FromRecords(name, p.next, o.Options)
	return err
}

func (p *parquetFile) open() (err error) {
	defer recoverDamage(&err)
	if err := checkFooter(p.data); err != nil {
		return err
	}
	p.file, err = parquet.OpenFile(p.data, p.data.Size(), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true),
		parquet.FileCompressionCodecs(truncatingCodec{&parquet.Snappy}, truncatingCodec{&parquet.Gzip},
			truncatingCodec{&parquet.Brotli}, truncatingCodec{&parquet.Zstd}, truncatingCodec{&parquet.Lz4Raw}))
	if err != nil {
		return damaged(err)
	}
	p.addColumns(p.file.Root())
	return nil
}

// truncatingCodec truncates a decompressed page to the size in its header, which parquet-go passes
// as len(dst). It also accepts empty input, which Spark writes for a version 2 page whose values
// are all null.
type truncatingCodec struct{ compress.Codec }

func (c truncatingCodec) Decode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	page, err := c.Codec.Decode(dst, src)
	return page[:min(len(page), len(dst))], err
}

// unpaddedChunk is a column chunk whose pages were rewritten by [pageCheck.unpad].
type unpaddedChunk struct {
	*parquet.FileColumnChunk
	pages io.Reader
}

func (u unpaddedChunk) Pages() parquet.Pages { return u.PagesFrom(u) }

// ReadAt ignores the offset, because parquet-go reads the pages of a chunk once and in order.
func (u unpaddedChunk) ReadAt(p []byte, _ int64) (int, error) { return u.pages.Read(p) }

// addColumns adds group's columns, flattening structs into dotted names such as debtor.iban.
func (p *parquetFile) addColumns(group *parquet.Column) {
	for _, c := range group.Columns() {
		if !c.Leaf() && !c.Repeated() && (len(c.Columns()) != 1 || !c.Columns()[0].Repeated()) {
			p.addColumns(c)
			continue
		}
		column, kind := parquetColumn{leaf: c}, tabular.Text
		if c.Leaf() && !c.Repeated() {
			kind, column.format = formatter(c.Type())
		}
		p.columns = append(p.columns, column)
		p.record.Cells = append(p.record.Cells, strings.Join(c.Path(), "."))
		p.record.Kinds = append(p.record.Kinds, kind)
	}
}

func (p *parquetFile) next() (tabular.Record, error) {
	var err error
	p.record.Line++
	if p.record.Line > 1 {
		err = p.readRow()
	}
	return p.record, err
}

func (p *parquetFile) readRow() (err error) {
	defer recoverDamage(&err)
	for p.rowsLeft <= 0 {
		if err := p.nextGroup(); err != nil {
			return err
		}
	}
	p.rowsLeft--
	p.record.Faults = nil
	for _, field := range p.fields {
		c := &p.columns[field]
		text := ""
		fault := c.fault
		if fault == nil {
			value, err := c.next()
			if err != nil {
				return damaged(err)
			}
			isLong := value.Kind() >= parquet.ByteArray && len(value.ByteArray()) > tabular.MaxRow
			switch {
			case isLong && p.uses(field):
				return tabular.ErrLong
			case isLong:
				fault = tabular.ErrLong
			case !value.IsNull():
				text = c.format(value)
			}
			if !utf8.ValidString(text) {
				fault = errors.New("binary data that is not UTF-8: export it as text")
			}
		}
		p.record.Cells[field] = text
		if fault != nil {
			p.record.Faults = append(p.record.Faults, tabular.Fault{Field: field, Err: fault})
		}
	}
	return nil
}

// nextGroup advances to the next row group and opens the columns to be decoded.
func (p *parquetFile) nextGroup() error {
	if p.group == len(p.file.RowGroups()) {
		if int64(p.record.Line-2) < p.file.NumRows() {
			return damaged(errInconsistent)
		}
		return io.EOF
	}
	if p.group == 0 {
		clear(p.record.Cells)
		for field := range p.columns {
			p.fields = append(p.fields, field)
		}
		if slices.ContainsFunc(p.fields, p.decodes) {
			p.fields = slices.DeleteFunc(p.fields, func(field int) bool { return !p.decodes(field) })
		}
		// The used fields come first, so that the others cannot exhaust their memory budget.
		used := slices.DeleteFunc(slices.Clone(p.fields), func(field int) bool { return !p.uses(field) })
		p.fields = append(used, slices.DeleteFunc(p.fields, p.uses)...)
	}
	group, chunks := p.file.RowGroups()[p.group], p.file.Metadata().RowGroups[p.group].Columns
	p.group++
	p.rowsLeft = group.NumRows()
	check := pageCheck{data: p.data, budget: max(maxOpenBytes, 4*p.data.Size()),
		padded: strings.HasPrefix(p.file.Metadata().CreatedBy, "fastparquet")}
	for _, field := range p.fields {
		c := &p.columns[field]
		if c.format == nil || p.rowsLeft == 0 {
			c.fault = errType
			continue
		}
		chunk, meta := group.ColumnChunks()[c.leaf.Index()], &chunks[c.leaf.Index()].MetaData
		c.fault = check.checkChunk(meta, c.leaf, p.rowsLeft)
		if c.fault != nil && c.fault != errWideDeltas && p.uses(field) {
			return c.fault
		} else if c.fault != nil { // the reader reports it with each row if the column is used
			continue
		}
		if check.padded {
			meta.TotalCompressedSize = math.MaxInt64 // the re-encoded page headers may be longer
			chunk = unpaddedChunk{chunk.(*parquet.FileColumnChunk), io.MultiReader(check.pages...)}
		}
		if c.values != nil {
			_ = c.values.Close() // only releases buffers
		}
		c.values, c.unread = parquet.NewColumnChunkValueReader(chunk), nil
		c.buffer = make([]parquet.Value, 64)
	}
	return nil
}

func (c *parquetColumn) next() (value parquet.Value, err error) {
	if len(c.unread) == 0 {
		n, err := c.values.ReadValues(c.buffer)
		if err != nil {
			return value, err
		}
		c.unread = c.buffer[:n]
	}
	value, c.unread = c.unread[0], c.unread[1:]
	return value, nil
}

// formatter returns the cell kind and formatting function for type t. The function is nil if t is
// unsupported.
func formatter(t parquet.Type) (tabular.Kind, func(parquet.Value) string) {
	var logical format.LogicalTypeValue
	if l := t.LogicalType(); l != nil {
		logical = l.Value
	}
	switch l := logical.(type) {
	case nil, *format.StringType, *format.EnumType, *format.JsonType, *format.NullType:
	case *format.IntType:
		if !l.IsSigned {
			return tabular.Numeric, func(v parquet.Value) string { return strconv.FormatUint(v.Uint64(), 10) }
		}
	case *format.DecimalType:
		if l.Scale < 0 || l.Scale > 100 {
			return tabular.Text, nil
		}
		return tabular.Numeric, func(v parquet.Value) string { return formatDecimal(v, int(l.Scale)) }
	case *format.DateType:
		return tabular.Date, func(v parquet.Value) string { return day(int64(v.Int32())).Format(time.DateOnly) }
	case *format.TimestampType:
		if l.IsAdjustedToUTC {
			return tabular.Instant, timeFormatter(l.Unit, time.RFC3339Nano)
		}
		return tabular.LocalTime, timeFormatter(l.Unit, localLayout)
	case *format.TimeType:
		return tabular.Text, timeFormatter(l.Unit, time.TimeOnly)
	case *format.UUIDType:
		return tabular.Text, func(v parquet.Value) string { return uuid.UUID(v.ByteArray()).String() }
	default:
		return tabular.Text, nil
	}
	switch t.Kind() {
	case parquet.Int32, parquet.Int64:
		return tabular.Numeric, parquet.Value.String
	case parquet.Float, parquet.Double:
		return tabular.Numeric, formatReal
	case parquet.Int96: // Julian day plus nanoseconds; Spark and Hive write it in UTC
		return tabular.Instant, func(v parquet.Value) string {
			const unixEpoch = 2440588
			return day(int64(v.Int96()[2]) - unixEpoch).Add(time.Duration(v.Int96().Int64())).Format(time.RFC3339Nano)
		}
	}
	return tabular.Text, parquet.Value.String
}

func day(sinceEpoch int64) time.Time { return time.Unix(sinceEpoch*24*60*60, 0).UTC() }

// timeFormatter returns a function that formats times stored as integers in the given unit. The
// values need no type check, because parquet-go drops a logical type that does not match the
// column's physical type.
func timeFormatter(unit format.TimeUnit, layout string) func(parquet.Value) string {
	tick := int64(unit.Value.Duration())
	perSecond := int64(time.Second) / tick
	return func(v parquet.Value) string {
		return time.Unix(v.Int64()/perSecond, v.Int64()%perSecond*tick).UTC().Format(layout)
	}
}

// formatReal formats a float or double. Like data frame libraries, it treats NaN as null.
func formatReal(v parquet.Value) string {
	x := v.Double()
	exact := float64(1 << 53)
	bits := 64
	if v.Kind() == parquet.Float {
		x = float64(v.Float())
		exact = 1 << 24
		bits = 32
	}
	if math.IsNaN(x) {
		return ""
	}
	return formatFloat(x, exact, bits)
}

func formatDecimal(v parquet.Value, scale int) string {
	var unscaled string
	if v.Kind() == parquet.Int32 || v.Kind() == parquet.Int64 {
		unscaled = v.String()
	} else {
		b := v.ByteArray() // two's complement, big-endian
		if len(b) > 64 {
			return "Inf"
		}
		n := new(big.Int).SetBytes(b)
		if len(b) > 0 && b[0] >= 0x80 {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		unscaled = n.String()
	}
	digits, negative := strings.CutPrefix(unscaled, "-")
	digits = strings.Repeat("0", max(0, scale+1-len(digits))) + digits
	point := len(digits) - scale
	return tabular.Number{
		Negative: negative,
		Whole:    digits[:point],
		Fraction: strings.TrimRight(digits[point:], "0"),
	}.String()
}
