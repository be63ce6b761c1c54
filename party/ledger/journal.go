package ledger

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"riskprop/party/ledger/tabular"
)

// Limits of a journal.
const (
	maxEvents   = 2_000_000
	maxWords    = 10_000
	maxBadLines = 10_000
)

// JournalFormat says how a bank writes its labels. The zero value stands for the columns id, label
// and date, the common words, and ISO dates.
type JournalFormat struct {
	ID, Label, Date string // columns
	Encoding        string

	// Words has the meanings of the bank's own words, by [FoldWord]: [Reported], [Cleared] or [Open].
	Words map[string]string

	// OutcomesOnly says that the file is a record of investigations, of any month, and no list of
	// known launderers. Other words than outcomes then count nowhere.
	OutcomesOnly bool

	// EveryLine gives a word such as 0 or "no" an event too, as if it were unknown.
	EveryLine bool

	// Dates, if set, is given the distinct values of the date column, and returns their parser.
	Dates func(values []string) DateParser
}

// DateParser returns a date as the number YYYYMMDD, and its layout if that had to be inferred.
// A month has the day 0.
type DateParser func(text string) (day uint32, inferred string, err error)

// FoldWord returns the spelling in which a bank's own words are compared.
func FoldWord(word string) string { return strings.ToLower(strings.Join(strings.Fields(word), " ")) }

// The meanings of other words than outcomes.
const (
	positive = "positive" // a known launderer, who need not be reported
	unknown  = "unknown"
)

// meaning returns nothing for a word such as 0 or "no", which clears nobody: files for training have
// it on every account that was never looked at.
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

// Event is a line of a journal.
type Event struct {
	ID      string `json:"id"`
	Word    string `json:"word"`
	Meaning string `json:"meaning"`
	Date    Date   `json:"date,omitempty"`
	NoDay   bool   `json:"no_day,omitempty"` // the line gives a month, and Date is its 15th

	// Unordered marks a row of a case system's export, whose position says nothing.
	Unordered bool `json:"unordered,omitempty"`

	Line int `json:"-"`
}

// BadDate stands for a date that cannot be read. It lies in no month, so its report does not train.
const BadDate Date = 1

// Dated reports whether the event has a date that could be read.
func (e Event) Dated() bool { return e.Date > BadDate }

// Journal is a file of labels, with any number of lines for an account.
type Journal struct {
	Name     string
	Format   JournalFormat
	Events   []Event // in the order of their lines
	HasDates bool    // there is a date column
	Layout   JournalLayout

	BadLines Problems // these give no event
	BadDates Problems // these do
	Warnings []string // they may name accounts

	words map[string]map[string]int // lines, by meaning and word
}

// The columns of a journal.
const (
	journalID = iota
	journalLabel
	journalDate
)

// ReadJournal reads as much of a file of labels as it can. See [Journal.Err] for the rest.
func ReadJournal(f File, format JournalFormat) *Journal {
	j := &Journal{Name: f.Name, Format: format, words: make(map[string]map[string]int)}
	f.Data = withoutFooter(f.Data)
	t, err := format.open(f)
	if err != nil {
		j.BadLines.Add(err)
		return j
	}
	j.HasDates = t.Has(journalDate)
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
		j.BadLines.Add(err)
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

// isExport reports whether a case system has written the file, and not a person who adds lines. It
// looks at no row, so that a new one never changes how the others are read.
func (j *Journal) isExport(t *Table) bool {
	alertColumn := regexp.MustCompile(`^(alert|scenario|rule)(id|no|nr|number|name)?$`)
	namesAlert := func(name string) bool { return alertColumn.MatchString(tabular.Fold(name)) }
	return j.Format.ID+j.Format.Label+j.Format.Date != "" || slices.ContainsFunc(t.reader.Header, namesAlert)
}

// withoutFooter removes the lines of one field that end a report of Salesforce.
func withoutFooter(text []byte) []byte {
	footer := regexp.MustCompile(`\n("[^"\n]*"\s+)?"Copyright [^"\n]* (?i:salesforce)[^"\n]*"\s*("[^"\n]*"\s*)*$`)
	tail := text[max(0, len(text)-2048):]
	return text[:len(text)-len(footer.Find(tail))]
}

// interned holds one copy of each word and date, so that a line allocates neither.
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

// Err returns the problems of the lines that give no event, or nil.
func (j *Journal) Err() error { return j.BadLines.err() }

// DateErr returns the problems of the dates, or nil.
func (j *Journal) DateErr() error { return j.BadDates.err() }

func (f JournalFormat) open(file File) (*Table, error) {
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
	t.reader.IsData = func(row []string) bool { return row[t.Field[journalLabel]] == "1" } // of an account "Total"
	if max(t.Field[journalID], t.Field[journalLabel]) == 1 {
		t.reader.MinWidth = 2
	}
	return t, nil
}

// event returns the current row without its date. It has no meaning if the row says nothing.
func (j *Journal) event(t *Table, word string, meanings map[string]string) (Event, error) {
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
	}
	if cause := asNumber(id); cause != "" {
		t.warn(cause)
	}
	j.count(meaning, word, 1)
	return Event{ID: strings.Clone(id), Word: word, Meaning: meaning, Line: t.line}, nil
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

// withoutTime cuts a time such as 9:30 off a date, so that a long journal has few distinct dates.
func withoutTime(text string) string {
	before, _, timed := strings.Cut(text, ":")
	at := strings.LastIndexAny(before, " T")
	if !timed || at < 1 || len(before)-at > len("T23") || !isDigit(rune(before[at-1])) {
		return text
	}
	return before[:at]
}

// addDates parses the dates of all events together, since one can show the layout of the others.
// Until then, an event's Date is the index of its text.
func (j *Journal) addDates(t *Table, texts []string) {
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

// Unknown returns the number of lines for each word that has no known meaning.
func (j *Journal) Unknown() map[string]int { return j.words[unknown] }
