package ledger

import (
	"bytes"
	"encoding/csv"
	"strings"
)

// JournalLayout describes how to format lines appended to a labels file. The zero value represents
// a new file with the columns id, label and date.
type JournalLayout struct {
	Text   bool // the file exists and is delimited text with a header
	Export bool // the file comes from a case management system; see [Event.Unordered]

	unterminated bool // the last line has no line break
	delimiter    rune
	width        int
	fields       [3]int // column indexes of the id, label and date; -1 if absent
}

func (j *Journal) layoutOf(f File, t *table) JournalLayout {
	return JournalLayout{Text: true, Export: j.isExport(t), unterminated: !bytes.HasSuffix(f.Data, []byte("\n")),
		delimiter: t.reader.Delimiter, width: len(t.reader.Header), fields: [3]int(t.Field)}
}

// HasDates reports whether the file has a column for the date.
func (l JournalLayout) HasDates() bool { return !l.Text || l.fields[journalDate] >= 0 }

// Prefix returns the text to write before appending lines: a new file's header, or a missing line
// break.
func (l JournalLayout) Prefix() string {
	switch {
	case !l.Text:
		return l.Line("id", "label", "date")
	case l.unterminated:
		return "\n"
	}
	return ""
}

// Line formats a newline-terminated row for the file, applying [Escape] to each cell.
func (l JournalLayout) Line(id, label, date string) string {
	if l.width == 0 {
		l = JournalLayout{delimiter: ',', width: 3, fields: [3]int{journalID, journalLabel, journalDate}}
	}
	cells := make([]string, l.width)
	for i, text := range []string{id, label, date} {
		if l.fields[i] >= 0 {
			cells[l.fields[i]] = Escape(text)
		}
	}
	var line strings.Builder
	w := csv.NewWriter(&line)
	w.Comma = l.delimiter
	_ = w.WriteAll([][]string{cells}) // writing to a strings.Builder cannot fail
	return line.String()
}
