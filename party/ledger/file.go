package ledger

import (
	"bytes"
	"io"
)

// File is an in-memory file. Its Name, such as "data/alice/accounts.csv", appears in error
// messages.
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
	// Open returns the name to use in errors, and a new reader for the content. A file is read
	// several times, so reads must fail if it has changed, and must keep failing after an error.
	Open() (name string, content *io.SectionReader)
}

// Files are the input files of a bank. Margin may be nil, and is ignored unless [Rules.Reconcile]
// is set.
type Files struct{ Accounts, Transactions, Margin Input }

// startOf returns up to size bytes from the start of f. Errors are ignored because they recur on
// the next read.
func startOf(f Input, size int64) []byte {
	_, content := f.Open()
	data, _ := io.ReadAll(io.LimitReader(content, size))
	return data
}

// textOf returns f's content without any leading UTF-8 byte order mark.
func textOf(f Input) *io.SectionReader {
	const mark = "\ufeff"
	_, content := f.Open()
	if string(startOf(f, int64(len(mark)))) == mark {
		return io.NewSectionReader(content, int64(len(mark)), content.Size()-int64(len(mark)))
	}
	return content
}
