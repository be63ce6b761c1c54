package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party/partytest/long"
)

func compareEdges(a, b Edge) int {
	return cmp.Or(a.Period-b.Period, a.Destination.Compare(b.Destination), a.Source.Compare(b.Source))
}

// formatResult formats a ledger or read error for comparison.
func formatResult(l *Ledger, err error) string {
	if problems, several := err.(*Problems); several {
		return fmt.Sprint(problems.Count, problems.First)
	} else if err != nil {
		return err.Error()
	}
	p := l.Payments
	return fmt.Sprintln(l.Accounts, l.Edges, l.Margin, l.Counts, l.months, l.Warnings,
		p.List, p.Endpoints, p.Kinds, p.Currency, p.In, p.Out)
}

const batchAccounts = "id,risk_score,own_funds\na0,0.1,5\na1,0.2,\na2,0,\nä3,1,\nNL91ABNA0417164300,0.5,\n"

// compareBatches checks that batched and line-by-line reading agree under protocols 4 and 5. It
// returns how many of the two protocols accept transactions.
func compareBatches(t *testing.T, transactions []byte, size int) (accepted int) {
	t.Helper()
	file := File{"T.csv", transactions}
	files := Files{File{"A.csv", []byte(batchAccounts)}, file, file}
	for _, rules := range []Rules{
		{OwnFunds: true, Outside: true, LeaveOut: []string{"wages"}},
		{Reconcile: true, OwnFunds: true, LeaveOut: []string{"wages"}, MinAmount: fixed.Units(50_000)},
	} {
		l, err := files.read(rules.Itemized(), "alice", banks, 0)
		if err == nil {
			accepted++
		}
		if got, want := formatResult(files.read(rules.Itemized(), "alice", banks, size)), formatResult(l, err); got != want {
			t.Fatalf("reconcile %v, batches from %d bytes:\n%q\ngives\n%s\nand line by line\n%s",
				rules.Reconcile, size, transactions, got, want)
		}
	}
	return accepted
}

// oddTransactions returns a random transactions file with a few unusual cells and lines. Its output
// must not change, because TestReleasedDigests depends on it.
func oddTransactions(random *rand.Rand) []byte {
	choose := func(list ...string) string { return list[random.IntN(len(list))] }
	odd := func(usual string, others ...string) string {
		if random.IntN(60) == 0 {
			return choose(others...)
		}
		return usual
	}
	broken, comma, end := random.IntN(3) == 0, choose(",", ",", ";", "\t"), choose("\n", "\n", "\r\n", "\r")
	header := "id_source,bank_source,id_destination,bank_destination,amount,period,kind,currency,date,note"
	lines := []string{strings.ReplaceAll(header, ",", comma)}
	for range 150 {
		own := odd(choose("a0", "a1", "a2"), "ä3", "A1", " a2 ", "nl91 abna 0417 1643 00")
		other := odd(fmt.Sprint("b", random.IntN(8)), "B1", "N/A", "Total", "'=b", "''=b", `"b2"`, "\ufeffb3", "b\u00a04")
		bank := odd(choose("bob", "charlie"), "dave", "bop", "unknown")
		row := []string{odd(own, "unscored"), "alice", other, bank}
		if random.IntN(2) == 0 && !strings.HasPrefix(own, "A") && !strings.HasPrefix(own, "n") {
			row = []string{other, bank, own, "alice"}
		}
		row = append(row, odd(fmt.Sprint(1+random.IntN(3)), "2.5", "1.234", "9.000", "€ 3", "922337203685478", "9000000000000000000"),
			odd("0", "1", "2"),
			odd("", "wages", "Wages", "gift"), odd("EUR", "eur"), odd("2026-11-03", "3.11.2026", ""),
			odd("", `"x""y"`, "\"two\nlines\"", "é", "\"a\n"+lines[len(lines)-1]+"\n\""))
		if broken {
			at := random.IntN(len(row))
			row[at] = odd(row[at], "", `"`, `x"y`, "\xe9", "1,5", `"1,5"`, "USD", "-1")
		}
		lines = append(lines, strings.Join(row, comma))
		extra := odd("-", "", "   ", comma+comma, lines[0], "# remark", "Total"+comma+"12")
		if extra != "-" && random.IntN(3) == 0 {
			lines = append(lines, extra)
		}
	}
	return []byte(strings.Join(lines, end) + choose(end, ""))
}

func TestBatchesChangeNothing(t *testing.T) {
	random, accepted := rand.New(rand.NewPCG(27, 1)), 0
	tables := long.Count(150)
	for range tables {
		accepted += compareBatches(t, oddTransactions(random), 1<<random.IntN(12))
	}
	if 5*accepted < 2*tables {
		t.Errorf("only %d of %d readings have succeeded: the test compares little but errors", accepted, 2*tables)
	}
}

func FuzzBatches(f *testing.F) {
	random := rand.New(rand.NewPCG(27, 2))
	for range 5 {
		f.Add(oddTransactions(random)[:800], uint8(100))
	}
	f.Fuzz(func(t *testing.T, transactions []byte, size uint8) { compareBatches(t, transactions, int(size)) })
}

// largeFiles returns files for testing reads that span many batches. Each pair of accounts has ten
// transactions.
func largeFiles(rows int) Files {
	text := bytes.NewBufferString(goodHeader)
	for i := range rows {
		fmt.Fprintf(text, "payer-with-a-long-id-%d,bob,a%d,alice,%d.5,0\n", i*7919%(rows/10), i%2, 1+i%(rows/5))
	}
	return Files{Accounts: File{"A.csv", []byte(batchAccounts)}, Transactions: File{"T.csv", text.Bytes()}}
}

// countingSource counts the rows read sequentially rather than in concurrent batches.
type countingSource struct {
	rowSource
	rows int
}

func (c *countingSource) next(t *table) error {
	c.rows++
	return c.rowSource.next(t)
}

func TestForksReadMostRows(t *testing.T) {
	const rows = 60_000
	files := largeFiles(rows)
	for name, open := range map[string]opener{"strict": openStrict, "lenient": open} {
		r := newReader(Rules{}, "alice", banks, firstBatch)
		r.sinks = []sink{r.addEdge}
		if err := r.readAccounts(files.Accounts, open); err != nil {
			t.Fatal(err)
		}
		counted := new(countingSource)
		err := r.readTransactions(files.Transactions, func(f Input, columns []string, required int) (*table, error) {
			table, err := open(f, columns, required)
			counted.rowSource, table.text = table.text, counted
			return table, err
		})
		if err != nil || len(r.rows) != rows || counted.rows > rows/100 || cap(r.rows) > rows*3/2 {
			t.Errorf("%s: %d rows with room for %d, %d not by forks, %v",
				name, len(r.rows), cap(r.rows), counted.rows, err)
		}
		l := r.finish()
		if l.Len() != rows/10 || l.Counts.Repeated != rows*4/5 {
			t.Errorf("%s: %d edges, %d rows repeated", name, l.Len(), l.Counts.Repeated)
		}
	}
}

// A compact ledger must have the same edges and digest as the default form, whether it was read,
// converted or derived.
func TestCompactMatchesDefaultForm(t *testing.T) {
	random := rand.New(rand.NewPCG(27, 3))
	for read := 0; read < max(5, long.Count(20)); {
		files := Files{File{"A.csv", []byte(batchAccounts)}, File{"T.csv", oddTransactions(random)},
			File{"M.csv", oddTransactions(random)}}
		rules := Rules{Reconcile: true, OwnFunds: true, Outside: true, LeaveOut: []string{"wages"}}
		l, err := files.Read(rules, "alice", banks)
		if err != nil {
			continue
		}
		read++
		compact, _ := files.Read(rules.Compacted(), "alice", banks)
		for name, derive := range map[string]func(*Ledger) *Ledger{
			"itself":     func(l *Ledger) *Ledger { return l },
			"without":    func(l *Ledger) *Ledger { return l.Without([]int{1, 4}).Without([]int{2}) },
			"at least":   func(l *Ledger) *Ledger { return l.Without([]int{3}).AtLeast(fixed.Units(30_000)) },
			"one period": (*Ledger).OnePeriod,
			"rescored": func(l *Ledger) *Ledger {
				l = new(*l)
				l.Accounts = slices.Clone(l.Accounts)
				l.Accounts[0].Score = 0.75
				return l
			},
		} {
			want := derive(l)
			if !slices.IsSortedFunc(want.Edges, compareEdges) || !slices.IsSortedFunc(want.Margin, compareEdges) {
				t.Fatalf("%s: not sorted: %v, %v", name, want.Edges, want.Margin)
			}
			for _, c := range []*Ledger{compact, l.Compact()} {
				c.Digest() // populate the digest cache before deriving
				got := derive(c)
				expanded := got.inForm(false)
				if got.Edges != nil || got.Digest() != want.Digest() || got.Counts != want.Counts ||
					!slices.Equal(expanded.Edges, want.Edges) || !slices.Equal(expanded.Margin, want.Margin) {
					t.Fatalf("%s: got %v, want %v", name, expanded, want)
				}
			}
		}
	}
}

// A number such as 7.000 is ambiguous until the decimal mark is known. Batching must not change the
// result when the mark is determined mid-batch.
func TestMarkSettledWithinABatch(t *testing.T) {
	for name, rows := range map[string][3]string{
		"withdrawal": {"a0,alice,,,1.000,withdrawal,1\n", "b,bob,a0,alice,2.50,,1\n", "a0,alice,,,7.000,withdrawal,1\n"},
		"day":        {"b,bob,a0,alice,2,,1.500\n", "b,bob,a0,alice,2,,2.5\n", "b,bob,a0,alice,2,,3.500\n"},
	} {
		text := "id_source,bank_source,id_destination,bank_destination,amount,kind,day\n" + rows[0] +
			strings.Repeat("b,bob,a0,alice,5,,1\n", 10_050) + rows[1] + rows[2] // beyond the decimal mark look-ahead
		files := Files{Accounts: File{"A.csv", []byte(batchAccounts)}, Transactions: File{"T.csv", []byte(text)}}
		rules := Rules{Reconcile: true}.Itemized()
		if formatResult(files.Read(rules, "alice", banks)) != formatResult(files.read(rules, "alice", banks, 0)) {
			t.Errorf("%s: other payments than line by line", name)
		}
	}
}

// countedFile counts the bytes that are read.
type countedFile struct {
	File
	read int
}

func (c *countedFile) Open() (string, *io.SectionReader) {
	return c.Name, io.NewSectionReader(c, 0, int64(len(c.Data)))
}

func (c *countedFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := bytes.NewReader(c.Data).ReadAt(p, offset)
	c.read += n
	return n, err
}

func TestItemizingTakesOnePass(t *testing.T) {
	files := largeFiles(20_000)
	text := files.Transactions.(File)
	for _, reconcile := range []bool{false, true} {
		file := &countedFile{File: text}
		files.Transactions = file
		l, err := files.Read(Rules{Reconcile: reconcile}.Itemized(), "alice", banks)
		if err != nil {
			t.Fatal(err)
		}
		if passes := file.read / len(text.Data); passes != 1 || len(l.Payments.List) != 20_001 {
			t.Errorf("reconcile %v: %d passes for %d payments", reconcile, passes, len(l.Payments.List))
		}
	}
}

// The strict reader must fail at a stray quote without buffering the remaining file in search of a
// closing one.
func TestStrictStopsAtAStrayQuote(t *testing.T) {
	const header, row = "id_source,bank_source,id_destination,bank_destination,amount,note\n", "b,bob,a0,alice,5,"
	for note, accepted := range map[string]bool{
		`12" pipe`: false, `"a","b" c"`: false, "\"two\nlines\"x\"": false,
		"\"two\nlines\"": true, " \u00a0\"a \"\"b\"\"\nc\"\"\n\"": true,
	} {
		text := header + row + note + "\n" + strings.Repeat(row+"\n", 20_000)
		file := &countedFile{File: File{"T.csv", []byte(text)}}
		table, err := openTransactions(file, openStrict)
		if err != nil {
			t.Fatal(err)
		}
		err = table.next()
		if (err == nil) != accepted || file.read > len(text)/2 {
			t.Errorf("%q: %v after %d bytes", note, err, file.read)
		}
	}
}
