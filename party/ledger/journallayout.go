package ledger

import (
	"bytes"
	"encoding/csv"
	"strings"
)

// JournalLayout is what a new line must look like to fit a file of labels. The zero value stands for
// a new file, with the columns id, label and date.
// It is exported for riskprop's own commands.
type JournalLayout struct {
	Text   bool // there is a file of delimited text, with a header
	Export bool // a case system writes it; see [Event.Unordered]

	unterminated bool // the last line has no line break
	delimiter    rune
	width        int
	fields       [3]int // of the id, the label and the date; -1 if there is none
}

func (j *Journal) layoutOf(f File, t *Table) JournalLayout {
	return JournalLayout{Text: true, Export: j.isExport(t), unterminated: !bytes.HasSuffix(f.Data, []byte("\n")),
		delimiter: t.reader.Delimiter, width: len(t.reader.Header), fields: [3]int(t.Field)}
}

// HasDates reports whether the file has a column for the date.
func (l JournalLayout) HasDates() bool { return !l.Text || l.fields[journalDate] >= 0 }

// Prefix returns what must precede new lines: the header of a new file, or a missing line break.
func (l JournalLayout) Prefix() string {
	switch {
	case !l.Text:
		return l.Line("id", "label", "date")
	case l.unterminated:
		return "\n"
	}
	return ""
}

// Line returns a line of the file, with its line break. Its cells are protected by [Escape].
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
	_ = w.WriteAll([][]string{cells}) // a builder does not fail
	return line.String()
}
