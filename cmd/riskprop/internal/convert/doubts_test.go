package convert_test

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/party/config"
)

// doubtKinds lists every name that a mapping can dismiss. The names are spelled out, since users
// have them in their mappings.
var doubtKinds = []string{
	"lost-payees", "overlapping-files", "overlapping-sources",
	"identical-rows", "cancelled-versions", "one-direction", "currency-in-name", "masked-ids", "cut-off",
	"unread-sheets", "missing-days", "swapped-dates", "cash-kinds", "own-codes", "placeholder-ids", "split-ids",
	"one-number-under-two-codes", "double-entry-books", "accounts-in-two-columns", "change-feeds",
}

// dismiss returns the line of a mapping that dismisses kinds, which are separated by commas.
func dismiss(kinds string) string { return "dismiss: [" + kinds + "]\n" }

// dismissAllBut returns the line of a mapping that dismisses every doubt except kind.
func dismissAllBut(kind string) string {
	others := slices.DeleteFunc(slices.Clone(doubtKinds), func(other string) bool { return other == kind })
	return dismiss(strings.Join(others, ", "))
}

// numbered formats format with each number from 1 to n, and concatenates the results.
func numbered(format string, n int) string {
	var text []byte
	for i := range n {
		text = fmt.Appendf(text, format, i+1)
	}
	return string(text)
}

var (
	dismissAdvice = regexp.MustCompile(`dismiss: \[(.*?)\]`)
	ignoreAdvice  = regexp.MustCompile(`ignore: \{.*\]\}`)

	// columnDoubts gives the kind of each doubt about a column by a part of its summary.
	columnDoubts = map[string]string{
		"may not be booked": "payment-status", "may undo other": "payment-kind",
		"several currencies:": "payment-currency",
	}
)

// doubts returns the kinds of the doubts in the messages, separated by commas.
func (o outcome) doubts() string {
	var kinds []string
	for line := range strings.Lines(o.said()) {
		if match := dismissAdvice.FindStringSubmatch(line); match != nil {
			kinds = append(kinds, match[1])
		}
		for summary, kind := range columnDoubts {
			if strings.Contains(line, summary) {
				kinds = append(kinds, kind)
			}
		}
	}
	return strings.Join(kinds, ", ")
}

// waysOut returns the lines that the messages offer for an export that is right.
func (o outcome) waysOut() string {
	var kinds []string
	for _, match := range dismissAdvice.FindAllStringSubmatch(o.said(), -1) {
		kinds = append(kinds, match[1])
	}
	text := ignoreAdvice.FindString(o.said()) + "\n"
	if kinds != nil {
		text += dismiss(strings.Join(kinds, ", "))
	}
	return text
}

// wantDoubts checks that prepare failed with exactly the given doubts, and that a message contains
// text.
func (o outcome) wantDoubts(t *testing.T, kinds, text string) {
	t.Helper()
	if o.err == nil || o.doubts() != kinds || !strings.Contains(o.said(), text) {
		t.Errorf("want a refusal for %s with %q, got %v\n%s", kinds, text, o.err, o.stderr)
	}
}

// wantSilence checks that prepare succeeded without a warning.
func (o outcome) wantSilence(t *testing.T) {
	t.Helper()
	if o.wantSuccess(t); o.stderr != "" {
		t.Errorf("want no warning, got %s", o.stderr)
	}
}

// wantSum checks that prepare succeeded, and that the payments of bank a add up to want.
func (o outcome) wantSum(t *testing.T, want float64) {
	t.Helper()
	o.wantSuccess(t)
	var got float64
	for _, sum := range sumsByPair(t, "out/a/transactions.csv") {
		got += sum
	}
	if got != want {
		t.Errorf("the payments add up to %v, want %v", got, want)
	}
}

// caveatsDespiteDoubts converts the files of the last call of prepare as monthly does, and returns
// the kinds of the caveats, separated by commas.
func caveatsDespiteDoubts(t *testing.T) string {
	t.Helper()
	mapping, err := config.LoadMap("map.yaml")
	if err != nil {
		t.Fatal(err)
	}
	tables, _ := filepath.Glob("t*.csv") // the pattern is valid
	if _, err := convert.Run(t.Context(), convert.Job{
		Files: tables, Mapping: mapping, Bank: "a", Banks: 1, Out: "kept", KeepDoubtful: true,
		Log: ui.New(io.Discard, io.Discard, nil), Progress: func(string, int) {},
	}); err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, c := range checkKept(t, "kept/a").Caveats {
		kinds = append(kinds, c.Kind)
		if strings.Contains(c.Message, `"`) {
			t.Errorf("a caveat quotes the table: %s", c.Message)
		}
	}
	return strings.Join(kinds, ", ")
}

const (
	october = "version: 1 / time: {layout: DD.MM.YY, period: month, start: 2026-10-01, end: 2026-10-31} / "
	// octoberMap ends within the braces of the columns, so that tests can add more.
	octoberMap    = october + "transactions: {source: f, destination: t, amount: x, time: day"
	statementMap  = october + "transactions: {account: f, counterparty: t, counterparty_bank: tb, amount: x, time: day"
	octoberHeader = "f,t,x,day"
)

// prepare converts the files, which must have no folders in their paths, as bank a.
func (f files) prepare(t *testing.T, mapping string) outcome {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "map.yaml", mapping)
	options := Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3}
	for name, text := range f {
		write(t, name, lines(text))
		options.Files = append(options.Files, name)
	}
	slices.Sort(options.Files)
	return runWith(t, options)
}

func TestEachDoubt(t *testing.T) {
	const h, plain, withID = octoberHeader, octoberMap + "}", octoberMap + ", id: id}"
	source := func(name, more string) string {
		return "{name: " + name + ", time: {layout: DD.MM.YY}, " + more +
			"transactions: {id: id, source: f, destination: t, amount: x, time: day}}"
	}
	sources := func(a, b string) string {
		return "version: 1 / time: {period: month, start: 2026-10-01} / sources: [" + a + ", " + b + "]"
	}
	for _, c := range []struct {
		kind, mapping string
		files
		advice       string  // part of the message
		settled      string  // mapping that follows the advice
		corrected    files   // export that follows the advice
		wrong, right float64 // sums if the doubt is dismissed, and if the advice is followed
	}{
		{kind: "payment-status", mapping: plain, advice: "skip", settled: plain + " / skip: {failed: yes}",
			files: files{"a": h + ",failed / 1,2,5,1.10.26,no / 1,2,900,2.10.26,yes"}, wrong: 905, right: 5},
		{kind: "payment-status", mapping: plain + " / only: {status: [ok, reversal]}", advice: "reversals",
			settled: plain + " / reversals: {status: reversal}",
			files:   files{"a": h + ",status / 1,2,5,1.10.26,ok / 1,2,2,2.10.26,reversal"}, wrong: 7, right: 3},
		{kind: "payment-kind", mapping: octoberMap + ", kind: k} / reversals: {k: return}", advice: `"Storno"`,
			settled: octoberMap + ", kind: k} / reversals: {k: [return, Storno]}",
			files:   files{"a": h + ",k / 1,2,5,1.10.26,rent / 1,2,2,2.10.26,Storno"}, wrong: 7, right: 3},
		{kind: "payment-currency", mapping: plain, advice: "transactions.currency",
			settled: octoberMap + ", currency: ccy} / rates: {978: 1, 392: 0.01}",
			files:   files{"a": h + ",ccy / 1,2,5,1.10.26,978 / 1,2,900,2.10.26,392"}, wrong: 905, right: 14},
		{kind: "lost-payees", mapping: plain, advice: `"t"`, wrong: 5, right: 12,
			files:     files{"a": h + " / 1,2,5,1.10.26 / 1,,7,2.10.26"},
			corrected: files{"a": h + " / 1,2,5,1.10.26 / 1,3,7,2.10.26"}},
		{kind: "overlapping-files", mapping: plain, advice: "transactions.id", settled: withID, wrong: 27, right: 20,
			files: files{"a": h + ",id,load" + numbered(" / 1,2,1,%d.10.26,T%[1]d,a", 13) + " / 1,2,7,14.10.26,U,a",
				"b": h + ",id,load / 1,2,7,14.10.26,U,b"}},
		{kind: "overlapping-files", mapping: plain, advice: "outdated file", wrong: 505, right: 5,
			files:     files{"a": h + " / 1,2,500,1.10.26", "b": h + " / 1,2,5,1.10.26"},
			corrected: files{"b": h + " / 1,2,5,1.10.26"}},
		{kind: "overlapping-sources", advice: "same name", wrong: 17, right: 12,
			mapping: sources(source("core", "files: a, "), source("cards", "files: b, ")),
			settled: sources(source("core", "files: a, "), source("core", "files: b, ")),
			files: files{"a": h + ",id / 1,2,5,1.10.26,T / 1,2,7,1.10.26,U",
				"b": h + ",id / 1,2,5,1.10.26,T"}},
		{kind: "identical-rows", mapping: plain, advice: "transactions.id", settled: withID, wrong: 14, right: 7,
			files: files{"a": h + ",id" + strings.Repeat(" / 1,2,5,1.10.26,T / 1,3,2,1.10.26,U", 2)}},
		{kind: "cancelled-versions", mapping: withID + " / skip: {op: void}", advice: "remove the remaining row",
			files:     files{"a": h + ",id,op / 1,2,5,1.10.26,T, / 1,2,7,1.10.26,U, / 1,2,7,1.10.26,U,void"},
			corrected: files{"a": h + ",id,op / 1,2,5,1.10.26,T, / 1,2,7,1.10.26,U,void"}, wrong: 12, right: 5},
		{kind: "one-direction", mapping: statementMap + "}", advice: "transactions.direction",
			settled: statementMap + ", direction: dc}", wrong: 10, right: 5,
			files: files{"a": h + ",tb,dc / 1,2,5,1.10.26,a,D / 2,1,5,1.10.26,a,C"}},
		{kind: "currency-in-name", advice: "files and currency", wrong: 15, right: 10,
			mapping: sources(source("a", "files: a*, "), source("b", "files: b*, ")),
			settled: sources(source("a", "files: a*, currency: EUR, "), source("b", "files: b*, currency: USD, ")) +
				" / rates: {EUR: 1, USD: 0.5}",
			files: files{"a_EUR.csv": h + ",id / 1,2,5,1.10.26,T", "b_USD.csv": h + ",id / 1,2,10,2.10.26,U"}},
		{kind: "masked-ids", mapping: plain, advice: "full ids", wrong: 7, right: 12,
			files:     files{"a": h + " / **37,**37,5,1.10.26 / 1,**37,7,1.10.26"},
			corrected: files{"a": h + " / 1137,2237,5,1.10.26 / 1,2237,7,1.10.26"}},
		{kind: "cut-off", mapping: bareMap, advice: "without a spreadsheet", wrong: 1<<16 - 1, right: 1 << 16,
			files:     files{"a": h + ",n" + numbered(" / 1,2,1,1.10.26,%d", 1<<16-1)},
			corrected: files{"a": h + ",n" + numbered(" / 1,2,1,1.10.26,%d", 1<<16)}},
	} {
		t.Run(c.kind, func(t *testing.T) {
			mapping := lines(c.mapping)
			refused := c.prepare(t, mapping)
			refused.wantDoubts(t, c.kind, c.advice)
			c.prepare(t, mapping+dismissAllBut(c.kind)).wantDoubts(t, c.kind, c.advice)

			o := c.prepare(t, mapping+refused.waysOut())
			o.wantSum(t, c.wrong)
			o.wantNoDataWarning(t)
			if caveats := checkKept(t, "out/a").Caveats; caveats != nil {
				t.Errorf("a dismissed doubt leaves the caveats %v", caveats)
			}

			if c.corrected != nil {
				o = c.corrected.prepare(t, mapping)
			} else {
				o = c.prepare(t, lines(c.settled))
			}
			o.wantSum(t, c.right)
			o.wantNoDataWarning(t)
		})
	}
}

// wantNoDataWarning checks that prepare warned of nothing but a missing margin.
func (o outcome) wantNoDataWarning(t *testing.T) {
	t.Helper()
	for line := range strings.Lines(o.stderr) {
		if !strings.Contains(line, "does not cover the margin") {
			t.Errorf("unexpected %s", line)
		}
	}
}

func TestCorrectExportsPass(t *testing.T) {
	const h, plain, paid = octoberHeader, octoberMap + "}", " / 1,2,5,1.10.26"
	const status = h + ",status" + paid + ",booked"
	november := numbered(" / 1,3,%d,1.11.26", 12)
	for name, c := range map[string]struct {
		mapping string
		files
		sum float64
	}{
		"later pending row":    {plain, files{"a": status + " / 1,2,7,1.11.26,pending"}, 5},
		"earlier reversed row": {plain, files{"a": status + " / 1,2,7,30.9.26,reversed"}, 5},
		"rejected zero":        {plain, files{"a": status + " / 1,2,0,2.10.26,rejected"}, 5},
		"negative reversal":    {plain, files{"a": status + " / 1,2,-2,2.10.26,reversed"}, 3},
		"refund":               {octoberMap + ", kind: k}", files{"a": h + ",k" + paid + ",refund"}, 5},
		"negative storno": {octoberMap + ", kind: k}",
			files{"a": h + ",k" + paid + ", / 1,2,-2,2.10.26,storno"}, 3},
		"later storno": {octoberMap + ", kind: k}", files{"a": h + ",k" + paid + ", / 1,2,2,2.11.26,storno"}, 5},

		"one day in two files": {plain, files{"a": h + paid, "b": h + " / 1,3,7,1.10.26"}, 12},
		"overlap in the margin": {plain,
			files{"a": h + paid + " / 1,3,7,1.11.26", "b": h + " / 1,3,7,1.11.26"}, 5},
		"long overlap in the margin": {plain, files{"a": h + paid + november, "b": h + november}, 5},

		"nine identical rows": {plain,
			files{"a": h + strings.Repeat(paid, 10) + numbered(" / 1,3,1,%d.10.26", 10)}, 60},
		"under a quarter identical": {plain,
			files{"a": h + strings.Repeat(paid, 11) + numbered(" / 1,3,1,%d.10.26", 30)}, 85},
		"daily subscription": {plain, files{"a": h + numbered(" / 1,2,1,%d.10.26", 31)}, 31},

		"all debits": {statementMap + "}", files{"a": h + ",tb / 1,2,-5,1.10.26,b / 1,2,-7,2.10.26,b"}, 12},
		"one credit": {statementMap + "}", files{"a": h + ",tb" + paid + ",b"}, 5},
		"stated credits": {statementMap + ", direction: dc}",
			files{"a": h + ",tb,dc" + paid + ",b,C / 1,2,7,2.10.26,b,C"}, 12},
		"declared credits": {statementMap + "} / negative: debit",
			files{"a": h + ",tb" + paid + ",b / 1,2,7,2.10.26,b"}, 12},
	} {
		t.Run(name, func(t *testing.T) { c.prepare(t, lines(c.mapping)).wantSum(t, c.sum) })
	}
}

func TestTenRepeatsAreAQuarter(t *testing.T) {
	table := octoberHeader + numbered(" / 1,B%d,5,1.10.26 / 1,B%[1]d,5,1.10.26", 10)
	mapping := lines(octoberMap + "}")
	files{"a": table + numbered(" / 1,3,%d,1.10.26", 20)}.prepare(t, mapping+dismiss("missing-days")).
		wantDoubts(t, "identical-rows", "a:3")
	files{"a": table + numbered(" / 1,3,%d,1.10.26", 21)}.prepare(t, mapping+dismiss("missing-days")).wantSum(t, 331)
}

// A reversal after the period is subtracted from a payment within it, so it must not count twice.
func TestReversalInTwoFilesAfterThePeriod(t *testing.T) {
	const reversal = " / 1,2,-2,1.11.26"
	files{"a": octoberHeader + " / 1,2,5,1.10.26" + reversal, "b": octoberHeader + reversal}.
		prepare(t, lines(octoberMap+"}")).wantDoubts(t, "overlapping-files", "")
}

func TestAllDoubtsInOneRun(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "map.yaml", lines(octoberMap+", kind: k}"))
	table := octoberHeader + ",k,status / 1,2,5,1.10.26,,ok / 1,**37,7,1.10.26,storno,rejected"
	const doubts = "payment-kind, payment-status, overlapping-files, masked-ids"
	write(t, "a.csv", lines(table))
	write(t, "b.csv", lines(table))
	write(t, "list.csv", lines("account,reported / 1,no"))
	options := Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Scores: []string{"list.csv"},
		Files: []string{"a.csv", "b.csv"}}
	runWith(t, options).wantDoubts(t, doubts, `list.csv:1: the columns "reported"`)

	// Only the first invalid rows are shown, but they displace no doubt.
	write(t, "b.csv", lines(table+strings.Repeat(" / 1,2,x,1.10.26,,ok", 30)))
	runWith(t, options).wantDoubts(t, doubts, "b.csv:4")
}

// A preset cannot be edited, so the advice must lead to a mapping that can.
func TestDoubtWithPreset(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "t.csv", lines("step,type,amount,nameOrig,nameDest,isFraud"+
		strings.Repeat(" / 1,TRANSFER,5,1,2,0 / 1,TRANSFER,5,1,3,0", 2)))
	runWith(t, Options{From: "paysim", Out: "out", Banks: 3, Files: []string{"t.csv"}}).
		wantDoubts(t, "identical-rows", "--suggest")
}
