package prepare

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"
)

// maxRow is the largest number of bytes in a row.
const maxRow = 1 << 20

// errLong says that a row does not end.
var errLong = fmt.Errorf("the row has more than %d bytes: is a quote never closed, or does the file have no line breaks?", maxRow)

// input is the text of a file.
type input struct {
	text io.Reader
	left int // bytes until the row is too long; refilled for every row
	file *os.File
	zstd *zstd.Decoder
}

// kinds of files by their first bytes, and what to do with those that are no text.
var kinds = []struct{ magic, remedy string }{
	{"PAR1", "this is Parquet: make it CSV first, see exampledata/DATA.md"},
	{"PK\x03\x04", "this is a ZIP archive or a spreadsheet: unpack it, or save it as CSV"},
	{"BZh", "this is compressed with bzip2: unpack it, or use gzip or zstd"},
	{"\xfd7zXZ", "this is compressed with xz: unpack it, or use gzip or zstd"},
	{"\xff\xfe", "this is UTF-16 text: save it as UTF-8"},
	{"\xfe\xff", "this is UTF-16 text: save it as UTF-8"},
}

// openInput opens a file, and unpacks it if its content is compressed.
func openInput(path string) (*input, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	in := &input{file: file, left: maxRow}
	if err := in.unpack(); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), file.Close())
	}
	return in, nil
}

func (in *input) unpack() error {
	packed := bufio.NewReaderSize(in.file, 1<<16)
	start, err := packed.Peek(4)
	if err != nil && err != io.EOF {
		return err
	}
	in.text = packed
	switch {
	case bytes.HasPrefix(start, []byte("\x1f\x8b")):
		in.text, err = gzip.NewReader(packed)
	case bytes.HasPrefix(start, []byte("\x28\xb5\x2f\xfd")):
		in.zstd, err = zstd.NewReader(packed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(1<<27))
		in.text = in.zstd
	default:
		err = nil
	}
	if err != nil {
		return err
	}
	text := bufio.NewReaderSize(in.text, 1<<16)
	in.text = text
	start, err = text.Peek(6)
	if err != nil && err != io.EOF {
		return err
	}
	for _, kind := range kinds {
		if bytes.HasPrefix(start, []byte(kind.magic)) {
			return errors.New(kind.remedy)
		}
	}
	if bytes.HasPrefix(start, []byte("\ufeff")) {
		_, err = text.Discard(3)
		return err
	}
	return nil
}

// Read reads text, but no more than a row may have and what is read ahead of it.
func (in *input) Read(p []byte) (int, error) {
	if in.left <= 0 {
		return 0, errLong
	}
	n, err := in.text.Read(p[:min(len(p), in.left)])
	in.left -= n
	return n, err
}

// progress returns how many bytes of the file were read, and how many it has: 0 for a pipe.
func (in *input) progress() (done, all int) {
	at, err := in.file.Seek(0, io.SeekCurrent)
	info, other := in.file.Stat()
	if err != nil || other != nil {
		return 0, 0
	}
	return int(min(at, info.Size())), int(info.Size())
}

// nextRow allows another row to be read.
func (in *input) nextRow() { in.left = maxRow }

func (in *input) close() error {
	if in.zstd != nil {
		in.zstd.Close()
	}
	return in.file.Close()
}
