package ledger

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
	"riskprop/party/ledger/warning"
)

// Limits on the size of a labels file.
const (
	maxEvents   = 2_000_000
	maxWords    = 10_000
	maxBadLines = 10_000
)

// JournalFormat describes a bank's labels file. The zero value selects the columns id, label and
// date, the built-in label words, and ISO dates.
type JournalFormat struct {
	ID, Label, Date string // column names
	Encoding        string

	// Words maps bank-specific labels, normalized by [FoldWord], to [Reported], [Cleared] or
	// [Open].
	Words map[string]string

	// OutcomesOnly indicates that the file records the outcomes of investigations, from any month.
	// Without it, a positive label that is not an outcome marks a known launderer.
	OutcomesOnly bool

	// EveryLine makes lines with a negative label, such as 0 or "no", produce events of unknown
	// meaning. By default, such lines are skipped.
	EveryLine bool

	// Dates, if non-nil, receives the date column's distinct values and returns a parser for them.
	Dates func(values []string) DateParser

	// Saved, if non-nil, yields the events that were last read from the file. A line is then
	// invalid if a spreadsheet has since dropped the leading zeros of its id, or rounded it.
	Saved iter.Seq[Event]
}

// DateParser parses text into the number YYYYMMDD, with day 0 if text gives only a month. If the
// parser had to infer the date format, the second result names that format.
type DateParser func(text string) (day uint32, inferred string, err error)

// FoldWord normalizes a label's case and white space for comparison.
func FoldWord(word string) string { return strings.ToLower(strings.Join(strings.Fields(word), " ")) }

// Meanings of labels that are not investigation outcomes.
const (
	positive = "positive" // a known launderer, not necessarily reported
	unknown  = "unknown"
)

// meaning classifies a label. By default it returns "" rather than Cleared for 0, "no" and similar
// words, because training files use them for accounts that were never investigated.
func (f JournalFormat) meaning(word string) string {
	switch class := tabular.ClassifyLabel(word); {
	case f.Words[FoldWord(word)] != "":
		return f.Words[FoldWord(word)]
	case tabular.Reports(word):
		return Reported
	case tabular.Clears(word):
		return Cleared
	case class == tabular.Undecided:
		return Open
	case class == tabular.Negative && !f.EveryLine:
		return ""
	case class == tabular.Positive && !f.OutcomesOnly:
		return positive
	}
	return unknown
}

// Event is a parsed line of a labels file; see [Journal].
type Event struct {
	ID      string `json:"id"`
	Word    string `json:"word"`
	Meaning string `json:"meaning"`
	Date    Date   `json:"date,omitempty"`
	NoDay   bool   `json:"no_day,omitempty"` // only a month was given; Date is the 15th of that month

	// Unordered marks a row exported from a case management system, where row order has no meaning.
	Unordered bool `json:"unordered,omitempty"`

	Line int `json:"-"`
}

// BadDate represents an unparsable date. It belongs to no month, so a report with this date is not
// used for training.
const BadDate Date = 1

// Dated reports whether e has a valid date.
func (e Event) Dated() bool { return e.Date > BadDate }

// Journal is a parsed labels file. An account may appear on any number of lines.
type Journal struct {
	Name     string
	Format   JournalFormat
	Events   []Event // parsed lines, in file order
	HasDates bool    // whether the file has a date column
	Layout   JournalLayout

	BadLines Problems     // invalid lines, which produce no event
	BadDates Problems     // lines with invalid dates, which still produce events
	Warnings warning.List // warnings from parsing, which may contain account ids

	words map[string]map[string]int // line counts, keyed by Event.Meaning and then by Event.Word

	rounded []Event // events that are not among Format.Saved, and whose ids look rounded
}

// The columns of a journal.
const (
	journalID = iota
	journalLabel
	journalDate
)

// ReadJournal parses a labels file, skipping invalid lines. Check [Journal.Err] and
// [Journal.DateErr] for errors.
func ReadJournal(f File, format JournalFormat) *Journal {
	j := &Journal{Name: f.Name, Format: format, words: make(map[string]map[string]int)}
	f.Data = withoutFooter(f.Data)
	t, err := format.open(f)
	if err != nil {
		j.BadLines.Add(withEncodingKey(err))
		return j
	}
	j.HasDates = t.has(journalDate)
	j.Layout = j.layoutOf(f, t)
	meanings := make(map[string]string)
	words, dates := interned{indices: make(map[string]int)}, interned{indices: make(map[string]int)}
	lines := min(bytes.Count(f.Data, []byte{'\n'}), maxEvents) + 1
	j.Events = make([]Event, 0, lines)
	for err := t.text.next(t); err != io.EOF && j.BadLines.Count < maxBadLines; err = t.text.next(t) {
		var e Event
		if err == nil {
			word := words.index(t.Text(journalLabel))
			e, err = j.event(t, words.texts[word], meanings)
		}
		j.BadLines.Add(withEncodingKey(err))
		if e.Meaning != "" {
			e.Date = Date(dates.index(withoutTime(t.Text(journalDate))))
			j.Events = append(j.Events, e)
		}
		if len(j.Events) > maxEvents || len(meanings) > maxWords {
			j = &Journal{Name: f.Name, Format: format}
			j.BadLines.Addf("%s:%d: more than %d labels, or more than %d different label values: "+
				"remove old lines and free text", f.Name, t.line, maxEvents, maxWords)
			return j
		}
	}
	j.addDates(t, dates.texts)
	j.compareWithSaved(t)
	j.Warnings = t.warnings()
	if j.Layout.Export {
		for i := range j.Events {
			j.Events[i].Unordered = true
		}
	}
	if 2*len(j.Events) < lines { // release the unused capacity
		j.Events = append([]Event(nil), j.Events...)
	}
	return j
}

// withEncodingKey adds the remedy to an error about invalid text, and returns others unchanged.
func withEncodingKey(err error) error {
	if errors.Is(err, tabular.ErrEncoding) {
		return fmt.Errorf("%w, or name its encoding in labels.yaml, as in {version: 1, encoding: windows-1252}", err)
	}
	return err
}

// isExport reports whether the file appears to be exported from a case management system rather
// than maintained by hand. It decides from the column names, so adding a row never changes how the
// other rows are read.
func (j *Journal) isExport(t *table) bool {
	alertColumn := regexp.MustCompile(`^(alert|scenario|rule)(id|no|nr|number|name)?$`)
	namesAlert := func(name string) bool { return alertColumn.MatchString(tabular.Fold(name)) }
	return j.Format.ID+j.Format.Label+j.Format.Date != "" || slices.ContainsFunc(t.reader.Header, namesAlert)
}

// withoutFooter strips the single-field footer lines of a Salesforce report.
func withoutFooter(text []byte) []byte {
	footer := regexp.MustCompile(`\n("[^"\n]*"\s+)?"Copyright [^"\n]* (?i:salesforce)[^"\n]*"\s*("[^"\n]*"\s*)*$`)
	tail := text[max(0, len(text)-2048):]
	return text[:len(text)-len(footer.Find(tail))]
}

// interned deduplicates label and date strings to avoid allocating them for each line.
type interned struct {
	texts   []string
	indices map[string]int
}

func (in *interned) index(text string) int {
	i, known := in.indices[text]
	if !known {
		i = len(in.texts)
		in.texts = append(in.texts, strings.Clone(text))
		in.indices[in.texts[i]] = i
	}
	return i
}

// Err returns j.BadLines as an error, or nil if there are none.
func (j *Journal) Err() error { return j.BadLines.err() }

// DateErr returns j.BadDates as an error, or nil if there are none.
func (j *Journal) DateErr() error { return j.BadDates.err() }

func (f JournalFormat) open(file File) (*table, error) {
	columns := []string{cmp.Or(f.ID, "id"), cmp.Or(f.Label, "label")}
	if f.Date != "" {
		columns = append(columns, f.Date)
	}
	t, err := openEncoded(file, columns, len(columns), f.Encoding)
	if missing, ok := errors.AsType[*ValueError](err); ok {
		missing.Err = fmt.Errorf("%w; labels.yaml can name other columns", missing.Err)
	}
	if err != nil {
		return nil, err
	}
	if f.Date == "" {
		field := t.dateField
		if field < 0 {
			field = tabular.Column(t.reader.Header, "datum")
		}
		t.Columns = append(t.Columns, "date")
		t.Field = append(t.Field, field)
	}
	t.ignored = nil
	t.reader.Keys(t.Field[journalID])
	// A row labelled 1 is data, even if its account is named "Total".
	t.reader.IsData = func(row []string) bool { return row[t.Field[journalLabel]] == "1" }
	if max(t.Field[journalID], t.Field[journalLabel]) == 1 {
		t.reader.MinWidth = 2
	}
	return t, nil
}

// event converts the current row to an Event without a date. Meaning is empty if the row should be
// skipped.
func (j *Journal) event(t *table, word string, meanings map[string]string) (Event, error) {
	meaning, seen := meanings[word]
	if !seen {
		meaning = j.Format.meaning(word)
		meanings[word] = meaning
	}
	id, err := t.id(journalID)
	absent := j.Format.OutcomesOnly && (t.Text(journalID) == "" || tabular.IsPlaceholder(id))
	switch {
	case absent && meaning == Reported:
		return Event{}, t.errorf(journalID, "a report has no account id: add it, or remove the line")
	case absent:
		t.warn("a line without an account is skipped")
		return Event{}, nil
	case err != nil:
		return Event{}, err
	case (word == "" || meaning == unknown) && j.hidesOutcome(id):
		return Event{}, t.errorf(journalID, "the line has another separator than the header: separate all lines by %q",
			t.reader.Delimiter)
	}
	if cause := numericIDWarning(id); cause != "" {
		t.warn(cause)
	}
	j.count(meaning, word, 1)
	return Event{ID: strings.Clone(id), Word: word, Meaning: meaning, Line: t.line}, nil
}

// hidesOutcome reports whether an id cell is really a line with another separator, such as
// "A1;cleared;2026-11". A spreadsheet pads that line to the header's width.
func (j *Journal) hidesOutcome(cell string) bool {
	const separators = ",;\t|"
	if !strings.ContainsAny(cell, separators) {
		return false
	}
	fields := strings.FieldsFunc(cell, func(c rune) bool { return strings.ContainsRune(separators, c) })
	return slices.ContainsFunc(fields, func(word string) bool {
		meaning := j.Format.meaning(word)
		return meaning == Reported || meaning == Cleared
	})
}

func (j *Journal) count(meaning, word string, lines int) {
	if j.words[meaning] == nil {
		j.words[meaning] = make(map[string]int)
	}
	j.words[meaning][word] += lines
}

func isoDate(text string) (uint32, string, error) {
	if date := cmp.Or(parseDate(text), parseDate(text+"-01")/100*100); date != 0 {
		return uint32(date), "", nil
	}
	return 0, "", errors.New("invalid date")
}

// withoutTime strips a time such as 9:30 from a date, to reduce the number of distinct date
// strings.
func withoutTime(text string) string {
	before, _, timed := strings.Cut(text, ":")
	at := strings.LastIndexAny(before, " T")
	if !timed || at < 1 || len(before)-at > len("T23") || !isDigit(rune(before[at-1])) {
		return text
	}
	return before[:at]
}

// addDates parses all event dates together, since one date can reveal the layout of the others. On
// entry, each event's Date is an index into texts.
func (j *Journal) addDates(t *table, texts []string) {
	type reading struct {
		day      uint32
		inferred string
		err      error
	}
	readings := make([]reading, len(texts))
	parse := isoDate
	if j.Format.Dates != nil {
		parse = j.Format.Dates(texts)
	}
	for i, text := range texts {
		day, inferred, err := parse(text)
		readings[i] = reading{day, inferred, err}
	}
	twice := len(tabular.Columns(t.reader.Header, t.Columns[journalDate])) > 1
	for i := range j.Events {
		e := &j.Events[i]
		text, r := texts[e.Date], readings[e.Date]
		if text == "" || tabular.IsPlaceholder(text) {
			e.Date = 0
			continue
		}
		t.line = e.Line
		e.Date = Date(r.day)
		if e.Dated() && e.Date%100 == 0 {
			e.Date += 15
			e.NoDay = true
		}
		switch {
		case twice:
			e.Date = BadDate
			j.BadDates.Add(t.errorf(journalDate, "duplicate column: remove one"))
		case r.err != nil:
			e.Date = BadDate
			j.BadDates.Add(t.errorf(journalDate, "%v, found %s: write the date of the payments as 2026-11-03 or "+
				"2026-11, or set layout in labels.yaml", r.err, Quote(text)))
		case r.inferred != "":
			t.warn("a date is read as " + r.inferred + ", the only order that fits the other dates: " +
				"confirm it as the layout in labels.yaml")
		}
	}
}

// Unknown returns the number of lines for each unrecognized label.
func (j *Journal) Unknown() map[string]int { return j.words[unknown] }
