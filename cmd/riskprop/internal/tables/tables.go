// Package tables opens a file as a table: delimited text (plain, gzip or zstd, also from a pipe),
// Parquet or xlsx. The format is recognised by content, and other formats are refused by name.
// Package riskprop/internal/tabular describes how to read the rows and their values.
package tables

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/klauspost/compress/zstd"

	"riskprop/internal/tabular"
)

// Options describe a table. Those that do not apply to its format are ignored.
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

// Table is an open table. Line is the row number of a worksheet; in Parquet, the header counts as
// line 1. Cells of both formats are typed: see [tabular.Reader.Kind]. Parquet columns that
// [tabular.Reader.Use] leaves out are not decoded and stay empty, unless it leaves out all.
type Table struct {
	*tabular.Reader
	Format Format
	Sheet  string // that is read, for xlsx

	progress func() (done, all int)
	closers  []io.Closer
}

// Open opens a file and reads its header. Errors name the path.
func Open(path string, o Options) (*Table, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	t := &Table{closers: []io.Closer{file}, progress: func() (int, int) { return position(file) }}
	if err := t.open(file, o); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

func (t *Table) open(file *os.File, o Options) error {
	content, start, err := t.unpack(file)
	if err == nil {
		err = tabular.CheckFormat(start)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file.Name(), err)
	}
	t.Format = CSV
	t.Reader, err = tabular.NewReader(file.Name(), content, o.Options)
	return err
}

// unpack returns the content of a file, decompressed if need be, and its first bytes.
func (t *Table) unpack(file io.Reader) (content io.Reader, start []byte, err error) {
	content, start, err = peek(file)
	switch {
	case bytes.HasPrefix(start, []byte("\x1f\x8b")):
		content, err = gzip.NewReader(content)
	case bytes.HasPrefix(start, []byte("\x28\xb5\x2f\xfd")), bytes.HasPrefix(start, []byte("\x50\x2a\x4d\x18")):
		var d *zstd.Decoder
		if d, err = zstd.NewReader(content, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(1<<27)); err == nil {
			content, t.closers = d, append(t.closers, d.IOReadCloser())
		}
	default:
		return content, start, err
	}
	if err != nil {
		return nil, nil, damaged(err)
	}
	return peek(unpacked{content})
}

func peek(r io.Reader) (io.Reader, []byte, error) {
	buffered := bufio.NewReaderSize(r, 1<<16)
	start, err := buffered.Peek(4096)
	if err == io.EOF {
		err = nil
	}
	return buffered, start, err
}

// unpacked adds a remedy to the errors of a decompressor.
type unpacked struct{ io.Reader }

func (u unpacked) Read(p []byte) (int, error) {
	n, err := u.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = damaged(err)
	}
	return n, err
}

// damaged describes a library's error, which may contain bytes of the file.
func damaged(err error) error {
	return fmt.Errorf("the file is damaged or incomplete (%.160q): export or copy it again", err.Error())
}

// Progress returns how much of the table was read, in any unit, or 0, 0 if that is unknown.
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
