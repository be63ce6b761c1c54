package tabular

import (
	"io"
	"slices"
)

// Peek returns the data rows among the next records, without consuming them. It looks at up to
// limit records, and at most about 4 MB. The rows are not validated, so their widths may differ.
// The caller must not modify them.
func (r *Reader) Peek(limit int) (rows [][]string) {
	r.readAhead(limit)
	for _, record := range r.ahead {
		if record.err == nil && r.skipReason(record.Cells) == "" {
			rows = append(rows, record.Cells)
		}
	}
	return rows
}

// take returns the next record, draining the read-ahead buffer first.
func (r *Reader) take() (Record, bool) {
	if len(r.ahead) == 0 {
		return r.read()
	}
	record := r.ahead[0]
	r.ahead = r.ahead[1:]
	return record, true
}

// read returns the next record from r.source. A fatal error is returned as a final record with err
// set.
func (r *Reader) read() (Record, bool) {
	if r.ended {
		return Record{}, false
	}
	record, err := r.source()
	if err != nil {
		record = Record{Line: record.Line, err: r.stop(err)}
	}
	return record, err != io.EOF
}

// readAhead buffers up to the given number of records, stopping after about maxAhead bytes.
func (r *Reader) readAhead(records int) {
	r.kinds = slices.Clone(r.kinds)
	for size := 0; len(r.ahead) < records && size < maxAhead; {
		record, ok := r.read()
		if !ok {
			return
		}
		r.ahead = append(r.ahead, record.clone())
		size += record.size()
	}
}
