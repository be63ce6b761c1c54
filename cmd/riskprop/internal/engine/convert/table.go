package convert

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/cmd/riskprop/internal/engine/convert/preset"
	"riskprop/cmd/riskprop/internal/engine/convert/sniff"
	"riskprop/cmd/riskprop/internal/engine/tables"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// table reads the rows of a file into a network. Columns without a name are not wanted.
type table struct {
	*tables.Table
	*network
	layout *layout
	columns.Binding
	problems *ledger.Problems
	failed   bool // something is wrong with the row
	parsed   row
	times    *cell.Clock // that of the layout, except in a fork

	forked   bool      // see batch.go
	counters []*int    // that a fork's row increments
	mentions []mention // of that row

	blanks    map[string]bool                      // a cache for blank
	worth     map[denomination]config.Rate         // a cache for rate
	lastRate  rated                                // the latest of these
	joined    []byte                               // a buffer for identify
	list      *sniff.List                          // its first rows
	joint     bool                                 // it repeats an account
	status    []int                                // the fields that may have the status of a payment
	used      []int                                // the fields of the mapping and of status
	dateForms *[2]tally                            // dates in the layout, and in ISO form
	signs     [2]struct{ positive, negative bool } // seen on credits and on debits
	sums      daySums
}

// read adds the rows of a file to the network. It returns an error only if the run is stopped.
func read(ctx context.Context, log Logger, n *network, path string, p *ledger.Problems, step progress) error {
	t, err := n.match(path)
	if err != nil {
		p.Add(err)
		return nil
	}
	t.problems = p
	t.times = &t.layout.clock
	t.dateForms = new([2]tally)
	t.worth = make(map[denomination]config.Rate)
	add, err := t.open(log)
	if err != nil {
		p.Add(err)
		return t.Close()
	}
	if t.IsList {
		defer t.checkList(log)
	} else {
		n.totals.startFile(t.layout.Name)
		t.layout.used = true
		defer t.compareDays()
	}
	err = t.each(ctx, log, add, step)
	for _, note := range t.Notes() {
		log.Warn("%s", note)
	}
	if text, iso := t.dateForms[0], t.dateForms[1]; text.count > 0 && iso.count > 0 {
		log.Warn("date cells or ISO dates, as in %s, stand beside text dates, as in %s: a spreadsheet may have swapped "+
			"day and month up to the 12th, so export the file again without opening it in one", iso.first, text.first)
	}
	return errors.Join(err, t.Close())
}

// withRemedy adds what a mapping can do about an error of a table.
func withRemedy(err error) error {
	switch {
	case errors.Is(err, tabular.ErrEmpty):
		return fmt.Errorf("%w: its first line names the columns", err)
	case errors.Is(err, tabular.ErrEncoding):
		return fmt.Errorf("%w, or name its code page in the mapping, such as encoding: windows-1250", err)
	case errors.Is(err, tabular.ErrAmbiguous):
		return fmt.Errorf(`%w, or set decimal: "," or "." in the mapping`, err)
	}
	return err
}

// open prepares to read the rows. It returns what adds a row to the network.
func (t *table) open(log Logger) (add func(), err error) {
	// columns.ListBank is the same column as columns.SourceBank.
	if t.own == "" && (!t.has(columns.SourceBank) && t.dealt == 0 || t.layout.Transactions.Account != "") {
		return nil, fmt.Errorf("%s: the table does not say whose accounts these are: name the bank with --bank", t.Name)
	}
	if !t.ByName() && t.layout.Header == nil && t.Header[0] != "column 1" &&
		t.Format != tables.Parquet {
		log.Say("%s is taken for a header. If it is data, write header: false in the mapping.", t.place())
	}
	if t.IsList {
		t.list = sniff.NewList(t.Table)
		t.used = t.Fields
		t.Use(t.Fields...)
		t.Keys(t.Fields[columns.ListID])
		return t.addAccount, nil
	}
	if t.preset != "" {
		unknown, err := preset.CheckHeader(t.preset, t.Header, t.Names, t.Fields)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", t.place(), err)
		}
		if unknown != nil {
			log.Warn("%s: --from %s ignores the columns %s, which its data set does not have: perhaps %s",
				t.Name, t.preset, ledger.QuoteAll(unknown), preset.OtherDataSet)
		}
	}
	for field, name := range t.Header {
		if cell.IsStatusHeader(name) || field == t.Fields[columns.Kind] || slices.Contains(t.Fields[columns.FirstCondition:], field) {
			t.status = append(t.status, field)
		}
	}
	t.Use(t.Fields...)
	t.used = slices.Concat(t.Fields, t.status)
	if t.Format == tables.Parquet { // unused columns would be empty
		t.Use(t.used...)
		t.repeats.partial = true
	}
	t.Keys(t.Fields[columns.Source], t.Fields[columns.Destination], t.Fields[columns.Account], t.Fields[columns.Counterparty])
	return t.addPayment, t.startFile(filepath.Base(t.Name))
}

// maxProblems ends the reading, so that a wrong mapping of a large table is refused quickly.
const maxProblems = 10_000

// each calls add for every row below the header.
func (t *table) each(ctx context.Context, log Logger, add func(), step progress) error {
	const often = 1 << 15
	ahead := &batch{table: t, size: firstBatch}
	step.report(0, 1)
	count := 0
	goesOn := func() bool {
		count++
		if t.problems.Count >= maxProblems {
			log.Detail("%s: reading stops here, after %d problems", t.place(), t.problems.Count)
			return false
		}
		if count%often != 0 {
			return true
		}
		step.activity = fmt.Sprintf("reading %s: %d rows", t.Name, count)
		step.report(t.Progress())
		return ctx.Err() == nil
	}
	for goesOn() {
		for d := range ahead.drafts {
			t.addDraft(d)
			if !goesOn() {
				return context.Cause(ctx)
			}
		}
		switch err := t.Next(); err {
		case nil:
			t.beginRow()
			add()
		case io.EOF:
			return nil
		default:
			t.problems.Add(withRemedy(err))
		}
	}
	return context.Cause(ctx)
}

// beginRow empties the cells of a new row that have no value.
func (t *table) beginRow() {
	t.failed = false
	for i, text := range t.Row { // an unused partition, such as the date of a load, would hide repeats
		if isNull(text) || i >= len(t.Reader.Header) && !slices.Contains(t.used, i) {
			t.Row[i] = ""
		}
	}
}

// isNull reports whether a text is what databases write where there is no value.
func isNull(text string) bool {
	switch text {
	case `\N`, `\\N`, "NULL", "null", "(null)":
		return true
	}
	return false
}

// has reports whether the mapping names a column.
func (t *table) has(column int) bool { return t.Fields[column] >= 0 }

// text returns the value of a column in the current row.
func (t *table) text(column int) string {
	if !t.has(column) {
		return ""
	}
	return t.Row[t.Fields[column]]
}

// blank reports whether a column is empty or has a placeholder such as N/A. A failed lookup in a
// spreadsheet is not blank: there is a value, and it was lost.
func (t *table) blank(column int) bool {
	text := t.text(column)
	if lists(t.layout.Missing, text) {
		return true
	}
	if text == "" || cell.IsDigit(text[len(text)-1]) {
		return text == ""
	}
	blank, cached := t.blanks[text]
	if !cached {
		blank = tabular.IsPlaceholder(text) && !cell.IsFailedLookup(text)
		if len(t.blanks) < 1000 && len(text) <= ledger.MaxID {
			t.blanks[strings.Clone(text)] = blank
		}
	}
	return blank
}

// place returns the file and line of the current row.
func (t *table) place() string { return fmt.Sprintf("%s:%d", t.Name, t.Line) }

// fail adds a problem with the value of a column.
func (t *table) fail(column int, why string) {
	t.failed = true
	t.problems.Addf("%s:%d: column %s: %s, found %s",
		t.Name, t.Line, t.Names[column], why, ledger.Quote(t.text(column)))
}

// clean returns the value of a column, which must be fit for a table of package ledger.
func (t *table) clean(column int) string {
	text := t.text(column)
	switch {
	case len(text) <= ledger.MaxID && isPrintableASCII(text):
	case !utf8.ValidString(text):
		t.fail(column, withRemedy(tabular.ErrEncoding).Error())
	case len(text) > ledger.MaxID && utf8.RuneCountInString(text) > ledger.MaxID:
		t.fail(column, fmt.Sprintf("this has more than %d characters", ledger.MaxID))
	case strings.ContainsFunc(text, unicode.IsControl):
		t.fail(column, "this has control characters: remove them")
	}
	return text
}

func isPrintableASCII(text string) bool {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' {
			return false
		}
	}
	return true
}

// id returns the value of a column with the id of an account.
func (t *table) id(column int) string {
	id := t.clean(column)
	switch {
	case t.blank(column):
		t.fail(column, "an account id is missing")
	case cell.IsFailedLookup(id):
		t.fail(column, "a spreadsheet has not found this account number: correct it there")
	case ledger.IsRounded(id):
		t.fail(column, "a spreadsheet or data frame has rounded this account number: export the ids again, as text")
	}
	return cell.NormalAccountID(id)
}

// maxCount is the largest count that a party reads.
const maxCount = 1_000_000_000

// count returns the number of payments that the current row adds up.
func (t *table) count() uint32 {
	if t.blank(columns.Count) {
		return 1
	}
	count, err := strconv.ParseUint(strings.TrimSuffix(t.text(columns.Count), ".0"), 10, 32)
	if err != nil || count < 1 || count > maxCount {
		t.fail(columns.Count, "a count is a whole number from 1 to a billion, without separators")
	}
	return uint32(count)
}

// labelIn returns the meaning of a column that says yes or no.
func (t *table) labelIn(column int) tabular.Label {
	if text := t.text(column); text == "" || text == "0" { // nearly all rows
		return tabular.Negative
	}
	return tabular.ClassifyLabel(t.text(column))
}

// flag reports whether the label in a column says yes. It must say that or no.
func (t *table) flag(column int, l tabular.Label) bool {
	if l != tabular.Negative && l != tabular.Positive {
		t.fail(column, "a label is 0 or 1, or true or false")
	}
	return l == tabular.Positive
}

// checkList refuses a customer list that is clearly a table of transactions, and warns if it may be.
func (t *table) checkList(log Logger) {
	signs, found := t.list.PaymentSigns(t.Fields)
	if !found || t.Patterns != nil {
		return
	}
	text := fmt.Sprintf("%s fits only the mapping's accounts, but has dates and amounts in %s, which do not count "+
		"there: describe its payments under sources (riskprop prepare --suggest FOLDER drafts them), or name "+
		"a customer list under accounts.files", t.Name, ledger.QuoteAll([]string{signs.Date, signs.Amount}))
	sure := signs.Clear && !t.has(columns.ListScore) && !t.has(columns.ListFunds)
	if t.described.Sources == nil { // earlier releases accepted a list of loans with such a mapping
		sure = sure && signs.NamedAsCash
	}
	if sure || t.joint && !signs.NamedAsList {
		t.problems.Addf("%s", text)
	} else {
		log.Warn("%s", text)
	}
}
