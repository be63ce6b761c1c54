package cache

import (
	"io"

	"riskprop/party/ledger"
)

// withProgress returns a copy of f that calls r.Progress as the transactions file is read.
func (r Reader) withProgress(f ledger.Files) ledger.Files {
	if r.Progress != nil {
		name, content := f.Transactions.Open()
		f.Transactions = &progressFile{name: name, content: content, progress: r.Progress}
	}
	return f
}

// progressFile is a file that reports read progress. It is not safe for concurrent use.
type progressFile struct {
	name     string
	content  *io.SectionReader
	progress func(file string, percent int)
	percent  int // last percentage reported
}

// Open implements [ledger.Input].
func (w *progressFile) Open() (string, *io.SectionReader) {
	return w.name, io.NewSectionReader(w, 0, w.content.Size())
}

// ReadAt implements [io.ReaderAt].
func (w *progressFile) ReadAt(p []byte, offset int64) (int, error) {
	const sniffed = 1 << 16 // size of the prefix that the parser inspects before parsing
	end := offset + int64(len(p))
	if percent := int(100 * end / w.content.Size()); percent != w.percent && end > sniffed {
		w.percent = percent
		w.progress(w.name, percent)
	}
	return w.content.ReadAt(p, offset)
}
