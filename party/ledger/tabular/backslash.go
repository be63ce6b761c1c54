package tabular

import (
	"fmt"
	"strings"
)

// acceptEscaped reads a malformed record again with backslashes as escapes, as Spark, Hive and
// MySQL write them. It returns the record's error unless that gives a well-formed row.
func (r *Reader) acceptEscaped(record Record) error {
	delimiter := r.text.delimiter
	both := record.text + delimiter + r.widthText + delimiter // an escape in the first row may have set the width
	if !strings.Contains(both, `\"`) && !strings.Contains(both, `\`+delimiter) {
		return record.err
	}
	// No line has a CR or an LF, so they can stand in for the escaped characters.
	hidden := strings.NewReplacer(`\\`, `\`, `\"`, "\r", `\`+delimiter, "\n").Replace(record.text)
	restore := strings.NewReplacer("\r", `"`, "\n", delimiter)
	cells, stray := split(nil, hidden, delimiter, false)
	for i, cell := range cells {
		cells[i] = restore.Replace(cell)
	}
	escaped := Record{Cells: cells, Line: record.Line}
	r.text.clean(&escaped, false)
	if stray != nil || record.text == "" || r.accept(escaped) != nil {
		return fmt.Errorf(`%w; if a backslash is an escape in this file, export it with quoted fields and `+
			`doubled quotes (in Spark: option("escape", "\""))`, record.err)
	}
	r.notes.add(noteEscapes, record.Line)
	return nil
}
