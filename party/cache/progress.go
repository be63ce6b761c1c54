package cache

import (
	"io"

	"riskprop/party/ledger"
)

// watched returns files whose transactions report the progress of the parser.
func (r Reader) watched(f ledger.Files) ledger.Files {
	if r.Progress != nil {
		name, content := f.Transactions.Open()
		f.Transactions = &watchedFile{name: name, content: content, progress: r.Progress}
	}
	return f
}

// watchedFile is a file that one goroutine reads at a time.
type watchedFile struct {
	name     string
	content  *io.SectionReader
	progress func(file string, percent int)
	percent  int // as last reported
}

// Open implements [ledger.Input].
func (w *watchedFile) Open() (string, *io.SectionReader) {
	return w.name, io.NewSectionReader(w, 0, w.content.Size())
}

// ReadAt implements [io.ReaderAt].
func (w *watchedFile) ReadAt(p []byte, offset int64) (int, error) {
	const sniffed = 1 << 16 // the bytes that the parser looks at before it begins
	end := offset + int64(len(p))
	if percent := int(100 * end / w.content.Size()); percent != w.percent && end > sniffed {
		w.percent = percent
		w.progress(w.name, percent)
	}
	return w.content.ReadAt(p, offset)
}
