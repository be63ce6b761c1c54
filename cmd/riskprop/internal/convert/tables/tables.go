// Package tables opens a file as a table: delimited text (plain, gzip or zstd, also from a pipe),
// Parquet or xlsx. The format is detected from the content; known unsupported formats are named in
// the error. Package riskprop/party/ledger/tabular describes how to read rows and values. [Files]
// lists the files of a table stored as a folder.
package tables

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"

	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// Options configures how a table is read. Options that do not apply to its format are ignored.
type Options struct {
	tabular.Options
	// Sheet names the worksheet of an xlsx file. It may be empty if only one visible sheet has data,
	// or only one has a header that IsHeader accepts.
	Sheet string
}

// Format is the format of a file.
type Format string

// The formats that Open reads.
const (
	CSV     Format = "CSV"
	Parquet Format = "Parquet"
	XLSX    Format = "xlsx"
)

// Table is an open table. For xlsx, Line is the worksheet row number; for Parquet, the header is
// line 1. Both formats have typed cells; see [tabular.Reader.Kind].
//
// By default, all Parquet columns are decoded. If [tabular.Reader.Use] selects columns, the others
// stay empty unless they are passed to [Table.Decode].
type Table struct {
	*tabular.Reader
	Header []string // Reader.Header, then the partition columns (see Open)
	Format Format
	Sheet  string // name of the worksheet being read (xlsx only)

	Continued []string // unread worksheets on which the table seems to continue

	partition  []string       // the values of the partition columns
	currencies map[int]string // currency displayed by each numeric xlsx cell of the current row, by field
	decoded    []int          // extra fields requested by Decode
	sheets     []string       // worksheets that may contain rows of the table
	progress   func() (done, all int)
	closers    []io.Closer
}

// Open opens the file at path and reads its header. Each key=value folder in path becomes a
// partition column, unless the file already has that column. Errors include the path.
func Open(path string, o Options) (*Table, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	t := &Table{closers: []io.Closer{file}, progress: func() (int, int) { return position(file) }}
	keys, values := partitions(path)
	if err := t.open(path, file, o.withColumns(keys)); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	t.Header = slices.Clone(t.Reader.Header)
	for i, key := range keys {
		if tabular.Column(t.Reader.Header, key) < 0 {
			t.Header, t.partition = append(t.Header, key), append(t.partition, values[i])
		}
	}
	return t, nil
}

// Decode selects additional Parquet fields to decode. Unlike fields passed to [tabular.Reader.Use],
// they may contain unreadable values without causing an error.
func (t *Table) Decode(fields ...int) { t.decoded = fields }

// Next is like [tabular.Reader.Next], and adds the partition columns to the row.
func (t *Table) Next() error {
	if err := t.Reader.Next(); err != nil {
		return err
	}
	if t.Format == XLSX {
		clear(t.currencies)
		for field, text := range t.Row {
			if t.Kind(field) == tabular.Numeric {
				t.Row[field], t.currencies[field], _ = strings.Cut(text, " ")
			}
		}
	}
	t.Row = append(t.Row, t.partition...)
	return nil
}

// Peek is like [tabular.Reader.Peek], but each row has as many cells as t.Header.
func (t *Table) Peek(limit int) (rows [][]string) {
	for _, cells := range t.Reader.Peek(limit) {
		row := make([]string, len(t.Reader.Header), len(t.Header))
		copy(row, cells)
		rows = append(rows, append(row, t.partition...))
	}
	return rows
}

// Number is like [tabular.Reader.Number], but also accepts partition columns. For a numeric
// worksheet cell, the currency comes from its number format.
func (t *Table) Number(field int) (tabular.Number, error) {
	if field >= len(t.Reader.Header) {
		return tabular.ParseNumber(t.Row[field], '.')
	}
	n, err := t.Reader.Number(field)
	n.Currency = cmp.Or(n.Currency, t.currencies[field])
	return n, err
}

// Notes is like [tabular.Reader.Notes], but also warns about unread sheets that may contain a
// table.
func (t *Table) Notes() warning.List {
	notes := t.Reader.Notes()
	for _, sheet := range t.sheets {
		if sheet != t.Sheet {
			notes = append(notes, warning.In(warning.Data, t.Name, "the sheet %.31q has data but was not read: %s",
				sheet, sheetsRemedy))
		}
	}
	return notes
}

func (t *Table) open(name string, file *os.File, o Options) error {
	content, start, err := t.unpack(file)
	switch {
	case err != nil:
	case bytes.HasPrefix(start, []byte("PAR1")) && bytes.ContainsAny(start, "\x00\x15"):
		t.Format = Parquet
	case bytes.HasPrefix(start, []byte("PK\x03\x04")):
		t.Format = XLSX
	default:
		t.Format, err = CSV, tabular.CheckFormat(start)
	}
	var data *io.SectionReader
	if err == nil && t.Format != CSV {
		data, err = randomAccess(file, content, start)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	switch t.Format {
	case Parquet:
		return t.openParquet(name, data, o)
	case XLSX:
		return t.openXLSX(name, data, o)
	}
	o.Reopen = func() (io.Reader, error) { // returns an error for a pipe, which cannot be reread
		again, _, err := t.unpack(io.NewSectionReader(file, 0, math.MaxInt64))
		return again, err
	}
	t.Reader, err = tabular.NewReader(name, content, o.Options)
	return err
}

// randomAccess returns the file itself or, if it is compressed or a pipe, its content in memory.
func randomAccess(file *os.File, content io.Reader, start []byte) (*io.SectionReader, error) {
	const limit = 32 << 20
	magic := make([]byte, 4)
	if _, err := file.ReadAt(magic, 0); err == nil && bytes.HasPrefix(start, magic) {
		size, err := file.Seek(0, io.SeekEnd)
		return io.NewSectionReader(file, 0, size), err
	}
	data, err := io.ReadAll(io.LimitReader(content, limit+1))
	if len(data) > limit {
		err = fmt.Errorf("a Parquet or xlsx file from a pipe, gzip or zstd is limited to %d MB: pass the unpacked file",
			limit>>20)
	}
	return io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), err
}

// recoverDamage, when deferred, converts a panic into a damaged-file error. The parsing libraries
// panic on some corrupt files.
func recoverDamage(err *error) {
	if recover() != nil {
		*err = damaged(errInconsistent)
	}
}

var errInconsistent = errors.New("inconsistent sizes or counts")

// localLayout is the layout of a [tabular.LocalTime].
const localLayout = "2006-01-02T15:04:05.999999999"

// formatFloat formats x, using an exponent if |x| >= exact. Callers set exact to the magnitude at
// which the source type starts to round integers. The exponent then signals that a numeric ID may
// have lost digits.
func formatFloat(x, exact float64, bits int) string {
	if math.Abs(x) >= exact {
		return strconv.FormatFloat(x, 'E', -1, bits)
	}
	return strconv.FormatFloat(x, 'f', -1, bits)
}

// unpack returns the content of a file, decompressed if need be, and its first bytes.
func (t *Table) unpack(file io.Reader) (content io.Reader, start []byte, err error) {
	content, start, err = peek(file)
	switch {
	case bytes.HasPrefix(start, []byte("\x1f\x8b")):
		content, err = gzip.NewReader(content)
	case bytes.HasPrefix(start, []byte("\x28\xb5\x2f\xfd")), bytes.HasPrefix(start, []byte("\x50\x2a\x4d\x18")):
		var d *zstd.Decoder
		d, err = zstd.NewReader(content, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(1<<27))
		if err == nil {
			content, t.closers = d, append(t.closers, d.IOReadCloser())
		}
	default:
		return content, start, err
	}
	if err != nil {
		return nil, nil, damaged(err)
	}
	return peek(damageReader{content})
}

func peek(r io.Reader) (io.Reader, []byte, error) {
	buffered := bufio.NewReaderSize(r, 1<<16)
	start, err := buffered.Peek(4096)
	if err == io.EOF {
		err = nil
	}
	return buffered, start, err
}

// damageReader wraps a decompressor and reports its errors as file damage.
type damageReader struct{ io.Reader }

func (u damageReader) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = damaged(err)
	}
	return n, err
}

// damaged returns a damaged-file error. It quotes and truncates err's message, which may contain
// bytes from the file.
func damaged(err error) error {
	return fmt.Errorf("the file is damaged or incomplete (%.160q): export or copy it again", err.Error())
}

// Progress returns the amount read and the total, in a format-dependent unit, or 0, 0 if unknown.
func (t *Table) Progress() (done, all int) { return t.progress() }

func position(file *os.File) (done, all int) {
	at, err := file.Seek(0, io.SeekCurrent)
	info, other := file.Stat()
	if err != nil || other != nil {
		return 0, 0
	}
	return int(min(at, info.Size())), int(info.Size())
}

// Close releases the file.
func (t *Table) Close() error {
	var err error
	for _, c := range slices.Backward(t.closers) {
		err = errors.Join(err, c.Close())
	}
	return err
}
