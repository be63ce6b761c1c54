package ledger

import (
	"bytes"
	"io"
)

// File is the content of a file and the name that errors cite, such as "data/alice/accounts.csv".
type File struct {
	Name string
	Data []byte
}

// Open implements [Input].
func (f File) Open() (string, *io.SectionReader) {
	return f.Name, io.NewSectionReader(bytes.NewReader(f.Data), 0, int64(len(f.Data)))
}

// Input is a file that need not be in memory.
type Input interface {
	// Open returns the name that errors cite, and a new reader of the content. A file is read several
	// times, so reading must fail if it has changed, and must keep failing after an error.
	Open() (name string, content *io.SectionReader)
}

// Files are the input files of a bank. Margin may be nil, and is read only with [Rules.Reconcile].
type Files struct{ Accounts, Transactions, Margin Input }

// startOf returns the first bytes of a file. An error is ignored: it comes again when that is read.
func startOf(f Input, size int64) []byte {
	_, content := f.Open()
	data, _ := io.ReadAll(io.LimitReader(content, size))
	return data
}

// textOf returns the content of a file without a byte order mark of UTF-8.
func textOf(f Input) *io.SectionReader {
	const mark = "\ufeff"
	_, content := f.Open()
	if string(startOf(f, int64(len(mark)))) == mark {
		return io.NewSectionReader(content, int64(len(mark)), content.Size()-int64(len(mark)))
	}
	return content
}
