package convert_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"riskprop/party/config"
)

// prepareDraft converts table using the unedited mapping from --suggest, and returns that mapping
// and the outcome.
func prepareDraft(t *testing.T, table string) (*config.Map, outcome) {
	t.Helper()
	draft := suggestFor(t, lines(table))
	draft.wantSuccess(t)
	t.Log(draft.stdout)
	m, err := config.ParseMap("draft", []byte(draft.stdout))
	if err != nil {
		t.Fatal(err)
	}
	o := prepare(t, draft.stdout, lines(table))
	o.wantSuccess(t)
	return m, o
}

// writtenPeriods returns the periods in the transactions of bank a.
func writtenPeriods(t *testing.T) (periods []string) {
	t.Helper()
	text, err := os.ReadFile("out/a/transactions.csv")
	if err != nil {
		t.Fatal(err)
	}
	for row := range strings.Lines(strings.TrimPrefix(string(text), transactions)) {
		periods = append(periods, strings.Split(row, ",")[5])
	}
	return slices.Compact(periods)
}

func TestDraftHasOnePeriod(t *testing.T) {
	const h = "payer,payee,amount,"
	for name, table := range map[string]string{
		"two months":        h + "date / 1,2,5,2026-01-31 / 2,3,5,2026-02-01",
		"two Januaries":     h + "date / 1,2,5,2025-01-14 / 2,3,5,2026-01-15",
		"beyond the sample": h + "date" + numbered(" / 1,2,%d,2026-01-31", 10_000) + " / 2,3,5,2026-12-01",
		"unix":              h + "timestamp / 1,2,5,1700000000 / 2,3,5,1790000000",
		"steps":             h + "step / 1,2,5,1 / 2,3,5,700",
	} {
		t.Run(name, func(t *testing.T) {
			prepareDraft(t, table)
			if got := writtenPeriods(t); !slices.Equal(got, []string{"0"}) {
				t.Errorf("periods: got %v, want only 0", got)
			}
		})
	}
	if m, _ := prepareDraft(t, h+"date / 1,2,5,2026-01-01 / 2,3,5,2026-01-31"); m.Time.OnePeriod || m.Time.Days != 0 {
		t.Errorf("the draft for one month has %+v, want period: month", m.Time)
	}
}

func TestPeriodAll(t *testing.T) {
	table := header + lines("1,a,2,b,1,2025-12-30 / 1,a,3,b,2,2026-01-01 / 1,a,3,b,4,2026-02-28 / 1,a,4,b,8,2026-03-02")
	with := func(period string) outcome {
		o := prepare(t, strings.Replace(plainMap, "7d", period+", start: 2026-01-01, end: 2026-02-28", 1), table)
		o.wantSuccess(t)
		return o
	}
	if o := with("all"); strings.Contains(o.stdout, "time.period") {
		t.Errorf("advice about one period: %s", o.stdout)
	}
	wantFile(t, "a/transactions.csv", transactions+"1,a,3,b,6,0,\n")
	wantFile(t, "a/margin.csv", transactions+"1,a,2,b,1,0,\n1,a,4,b,8,0,\n")

	if o := with("month"); !strings.Contains(o.stdout, "time.period") {
		t.Errorf("no advice about several periods: %s", o.stdout)
	}
	wantFile(t, "a/transactions.csv", transactions+"1,a,3,b,2,0,\n1,a,3,b,4,1,\n")
}

// The warning of a gap cites a row on the side with fewer payments.
func TestGapCitesOutlier(t *testing.T) {
	for _, date := range []string{"2006-11-02", "2046-11-02"} {
		o := prepare(t, plainMap, header+lines("1,a,2,b,1,2026-11-02 / 1,a,2,b,1,"+date+" / 1,a,2,b,2,2026-11-02"))
		if !strings.Contains(o.stderr, "t1.csv:3") {
			t.Errorf("the row dated %s is not cited: %s %v", date, o.stderr, o.err)
		}
	}
}

func TestWrongDatesInOnePeriod(t *testing.T) {
	with := func(date string) outcome {
		return prepare(t, strings.Replace(plainMap, "7d", "all", 1),
			header+lines("1,a,2,b,1,2026-11-02 / 1,a,2,b,1,"+date))
	}
	with("9999-12-31").wantProblem(t, "t1.csv:3")
	if o := with("1970-01-01"); !strings.Contains(o.stderr, "no payments from 1970-01-02 to 2026-11-01") {
		t.Errorf("no warning of the gap: %s %v", o.stderr, o.err)
	}
	if o := with("2025-11-02"); strings.Contains(o.stderr, "no payment") {
		t.Errorf("a warning about one year: %s", o.stderr)
	}
}

func TestDraftReadsNumericDates(t *testing.T) {
	for _, c := range [][3]string{
		{"timestamp", "1793613600000", "1795773600000"},
		{"created_at", "1793613600000.0", "1795773600123.0"},
		{"ts", "1793613600.25", "1795773600.5"},
		{"event_time", "1793613600000000", "1795773600000000000"},
		{"day", "46328", "46353"},
		{"Booking date", "46328.5", "46353.999"},
		{"Buchungstag", "46328,25", "2026-11-27"},
	} {
		t.Run(c[0], func(t *testing.T) {
			_, o := prepareDraft(t, "mandate id;payer;payee;amount;"+c[0]+" / 41000;1;2;5;"+c[1]+" / 41001;2;3;5;"+c[2])
			if !strings.Contains(o.stdout, "2, from 2026-11-02 to 2026-11-27") {
				t.Error(o.stdout)
			}
		})
	}
	if m, _ := prepareDraft(t, "payer,payee,amount,step / 1,2,5,46328"); m.Time.Layout != "" {
		t.Errorf("a simulation's steps have the layout %q", m.Time.Layout)
	}
}

func TestInvalidNumericDates(t *testing.T) {
	for layout, values := range map[string][]string{
		"unix":   {"202611021030", "20261102103000", "1.79E+12", "46328", "9999999999999"},
		"serial": {"20261102", "0", "-46328", "4.6E+4", "NaN", "46.328", "02/11/2026"},
	} {
		for _, value := range values {
			prepare(t, strings.Replace(plainMap, "YYYY-MM-DD", layout, 1), header+"1,a,2,b,5,"+value+"\n").
				wantProblem(t, "t1.csv:2")
		}
	}
	prepare(t, plainMap, header+"1,a,2,b,5,46328\n").wantProblem(t, "layout: serial")
	prepare(t, strings.Replace(plainMap, "YYYY-MM-DD", "days", 1), header+"1,a,2,b,5,1793613600000\n").
		wantProblem(t, "layout: unix")
}

func TestOneAccountPerRow(t *testing.T) {
	_, o := prepareDraft(t, "date,account_id,amount,type / 2026-11-01,K1,9000,Cash / 2026-11-30,K2,120,Wire / "+
		"2026-11-30,K2,80,Transfer in / 2026-11-30,K2,50,Cash withdrawal")
	wantFile(t, "a/accounts.csv", "id,risk_score\nK1,0.900000\nK2,0.000000\n")
	if !strings.Contains(o.stderr, "transactions.counterparty") {
		t.Errorf("no warning that risk cannot spread: %s", o.stderr)
	}

	prepareDraft(t, "date,account,amount / 2026-11-01,K1,9000") // no column marks the payment as cash
	wantFile(t, "a/accounts.csv", "id,risk_score\nK1,0.000000\n")

	if o := suggestFor(t, lines("account,paid_to,amount / A1,A2,5 / A2,A1,6")); !strings.Contains(o.stdout, "FILL IN") {
		t.Errorf("a second column of the same accounts is ignored:\n%s", o.stdout)
	}
	prepare(t, lines("version: 1 / transactions: {account: account, amount: amount}"),
		lines("account,amount / 1,-5")).wantProblem(t, "without a payee: 1")
	prepare(t, lines("version: 1 / transactions: {account: account, amount: amount}"),
		lines("account,counterparty,amount / 1,2,5")).wantProblem(t, "transactions.counterparty")
}

func TestIDsWithThousandsSeparators(t *testing.T) {
	for _, c := range []struct {
		payer, payee string
		warned       bool
	}{
		{"4410023", "4,410,023", true}, {"4410023", "4.410.023", true}, {"4410023", "4 410 023", true},
		{"4410023", "4'410'023", true}, {"4410023", "44,10,023", true}, {"4410023", "4,410,023.00", true},
		{"4410023", "4\u202f410\u202f023", true}, {"4410", "4.410", true}, {"K1", "5,520,034", true},
		{"123.456.789", "234.567.891", false}, {"4410023", "12.34.56.789", false}, {"4410023", "1234 5678", false},
	} {
		o := prepare(t, plainMap, header+c.payer+`,a,"`+c.payee+`",b,5,2026-10-01`+"\n")
		o.wantSuccess(t)
		if strings.Contains(o.stderr, "thousands separators: 1, the first in t1.csv:2") != c.warned {
			t.Errorf("%s beside %s: want warning = %v, got %s", c.payee, c.payer, c.warned, o.stderr)
		}
	}
}

// Ids that differ only in leading zeros must cause a warning even without bank columns, when they
// may be assigned to different synthetic banks.
func TestPaddedIDsInPooledFile(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "map.yaml", lines("version: 1 / transactions: {source: from, destination: to, amount: amount}"))
	write(t, "t.csv", lines("from,to,amount / 1,02,5 / 2,03,5 / 3,04,5 / 4,01,5"))
	o := runWith(t, Options{Map: "map.yaml", Out: "out", Banks: 3, Files: []string{"t.csv"}})
	o.wantDoubts(t, "split-ids", ": 4, the first")
}

// A date range that is drafted from a sample could exclude later rows.
func TestDraftOfSampleHasNoDateRange(t *testing.T) {
	t.Chdir(t.TempDir())
	const row = "2026-09-01,K1,K2,5.50\n"
	for rows, want := range map[int]bool{10: true, 10_001: false} {
		write(t, "t.csv", "date,payer,payee,amount\n"+strings.Repeat(row, rows))
		o := runWith(t, Options{Suggest: true, Bank: "a", Files: []string{"t.csv"}})
		if o.err != nil || strings.Contains(o.stdout, "end: 2026-09-30") != want {
			t.Errorf("%d rows: %v\n%s", rows, o.err, o.stdout)
		}
	}
}
