package cases_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
)

// read returns the payments and alerts of the bank "own". Each row is "from to amount" followed by
// values for the extra columns; "-" is an empty value. Upper-case IDs are alerts, "id@bank" is an
// account at another bank, and "?@bank" is an unidentified one.
func read(t *testing.T, columns string, rows ...string) (*ledger.Payments, []int) {
	t.Helper()
	own := make(map[string]bool)
	side := func(text string) string {
		id, bank, foreign := strings.Cut(text, "@")
		if !foreign && id != "" {
			bank, own[id] = "own", true
		}
		return strings.TrimPrefix(id, "?") + "," + bank
	}
	transactions := "id_source,bank_source,id_destination,bank_destination,amount" + columns + "\n"
	for _, row := range rows {
		fields := strings.Fields(row)
		for i, f := range fields {
			if f == "-" {
				fields[i] = ""
			}
		}
		fields[0], fields[1] = side(fields[0]), side(fields[1])
		transactions += strings.Join(fields, ",") + "\n"
	}
	ids := slices.Sorted(maps.Keys(own))
	files := ledger.Files{Accounts: ledger.File{Data: []byte("id,risk_score\n" + strings.Join(ids, ",0\n") + ",0\n")},
		Transactions: ledger.File{Data: []byte(transactions)}}
	rules := ledger.Rules{OwnFunds: true, Outside: true, Reconcile: true}
	l, err := files.Read(rules.Itemized(), "own", []string{"member", "own"})
	if err != nil {
		t.Fatal(err)
	}
	var alerts []int
	for i, a := range l.Accounts {
		if a.ID == strings.ToUpper(a.ID) {
			alerts = append(alerts, i)
		}
	}
	return l.Payments, alerts
}

// groups returns the alerts of each case, as in "A B | C".
func groups(t *testing.T, rows []string) string {
	t.Helper()
	p, alerts := read(t, "", rows...)
	var list []string
	for _, c := range cases.Find(p, alerts) {
		var ids []string
		for _, i := range c.Alerts {
			ids = append(ids, p.Endpoints[alerts[i]].ID)
		}
		list = append(list, strings.Join(ids, " "))
	}
	return strings.Join(list, " | ")
}

// expand splits text into rows at commas. A row ending in "*n" is repeated n times, with "#"
// replaced by the repetition's index.
func expand(text string) (rows []string) {
	for row := range strings.SplitSeq(text, ",") {
		row, times, _ := strings.Cut(row, "*")
		n := 1
		fmt.Sscan(times, &n)
		for i := range n {
			rows = append(rows, strings.ReplaceAll(row, "#", fmt.Sprint(i)))
		}
	}
	return rows
}

// TestCounterparties runs each scenario with counterparty x at the same bank, at another member,
// and at a non-member bank.
func TestCounterparties(t *testing.T) {
	for _, c := range []struct{ name, rows, want string }{
		{"payer", "x A 900, x B 800, y C 900", "A B | C"},
		{"payee", "A x 900, C x 800, B y 900", "A C | B"},
		{"go-between", "A x 900, x B 800", "A B"},
		{"chain of two counterparties", "x A 900, x C 900, C y 900, B y 900", "A B C"},
		{"significant", "- A 1000, - B 1000, A x 50, B x 50", "A B"},
		{"significant in sum", "- A 1000, - B 1000, A x 10 *5, B x 50", "A B"},
		{"insignificant for one", "- A 1000, - B 1000, A x 900, B x 49.99", "A | B"},
		{"insignificant against spending", "x A 40, x B 40, A y 1000, B z 1000", "A | B"},

		{"employer", "x A 3000, x B 3000, x staff# 2500 *50", "A | B"},
		{"employer of five", "x A 3000, x B 4000, x staff# 2000 *3", "A | B"},
		{"employer of four", "x A 3000, x B 4000, x staff# 2000 *2", "A | B"},
		{"shop whose only staff here are alerts", "x A 3000, x B 3000, buyer# x 30 *10", "A | B"},
		{"supermarket", "A x 300, B x 300, buyer# x 200 *50", "A | B"},
		{"supermarket with large sums", "A x 9000, B x 9000, buyer# x 30 *10", "A | B"},
		{"supermarket as go-between", "A x 9000, x B 9000, buyer# x 30 *50", "A | B"},

		{"herder with friends", "x A 9000, x B 9000, x friend# 40 *5, pal# x 25 *4", "A B"},
		{"herder with a landlord", "x A 9000, x B 9000, x landlord 2500, x friend# 40 *3", "A B"},
		{"collector with friends", "A x 9000, B x 9000, friend# x 40 *5", "A B"},
		{"herder with a mule that is no alert", "x A 9000, x B 9000, x mule 9000", "A B"},
		{"herder with more alerts than other mules", "x M# 9000 *3, x mule# 9000 *2", "M0 M1 M2"},
		{"herder with as many alerts as friends", "x M# 9000 *10, x friend# 40 *10", "M0 M1 M2 M3 M4 M5 M6 M7 M8 M9"},
	} {
		for _, x := range []string{"x", "x@member", "x@outside"} {
			if got := groups(t, expand(strings.ReplaceAll(c.rows, "x ", x+" "))); got != c.want {
				t.Errorf("%s, %s: got %s, want %s", c.name, x, got, c.want)
			}
		}
	}
}

func TestGroups(t *testing.T) {
	for _, c := range []struct{ name, rows, want string }{
		{"alerts pay each other", "A C 900, C D 800, - B 900", "A C D | B"},
		{"a small sum", "- A 9000, - B 9000, A B 1", "A B"},
		{"cash", "- A 900, - B 900", "A | B"},
		{"no name", "N/A@member A 900, N/A@member B 900, A ?@outside 900, B ?@outside 900", "A | B"},
		{"one id at two banks", "x@member A 900, x@outside B 900", "A | B"},

		{"the employer is an alert", "X A 3000, X B 3000, X staff# 2500 *50", "A | B | X"},
		{"the employer of five is an alert", "X A 3000, X B 3000, X staff# 2500 *3", "A | B | X"},
		{"the shop is an alert", "A X 300, B X 300, buyer# X 200 *50", "A | B | X"},
		{"the shop is an alert, with large sums", "- X 900000, A X 9000, B X 9000, buyer# X 30 *50", "A | B | X"},
		{"the shop is a front", "A X 50000, B X 30, buyer# X 30 *50", "A X | B"},
		{"the herder is an alert", "X A 9000, X B 9000, X friend# 40 *5", "A B X"},
	} {
		if got := groups(t, expand(c.rows)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func show(f cases.Flow) string {
	return fmt.Sprintf("%v in %d %v %v", f.Amount, f.Count, f.Kinds, f.When)
}

func TestSums(t *testing.T) {
	p, alerts := read(t, ",count,kind,date",
		"- A 500 1 cash 2026-11-02",
		"x@member A 1000.1 2 transfer 2026-11-05", "x@member A 2000.2 1 loan 2026-11-03", "x@member B 3000 1 transfer 2026-11-04",
		"A B 700 3 - 2026-11-10",
		"B y@outside 3500 1 transfer 2026-11-12", "B shop 20 4 purchase 2026-11-30", "other shop 20 1 purchase 2026-11-01")
	list := cases.Find(p, alerts)
	if len(list) != 1 || len(list[0].Payers) != 1 || len(list[0].Payees) != 1 {
		t.Fatalf("got %+v", list)
	}
	c := list[0]
	for _, x := range [][2]string{
		{show(c.In), "6500.3 in 5 [cash loan transfer] 2026-11-02 to 2026-11-05"},
		{show(c.OwnFunds), "500 in 1 [cash] 2026-11-02"},
		{show(c.Within), "700 in 3 [] 2026-11-10"},
		{show(c.Out), "3520 in 5 [purchase transfer] 2026-11-12 to 2026-11-30"},
		{show(c.Payers[0].Flow), "6000.3 in 4 [loan transfer] 2026-11-03 to 2026-11-05"},
		{c.When().String(), "2026-11-02 to 2026-11-12"},
	} {
		if x[0] != x[1] {
			t.Errorf("got %s, want %s", x[0], x[1])
		}
	}
	var got []string
	for _, f := range cases.Flows(p, alerts[0]) {
		got = append(got, fmt.Sprintf("%s %s %v %v", f.From.ID, f.To.ID, f.Amount, f.OwnFunds()))
	}
	if want := []string{"x A 3000.3 false", "A B 700 false", "A A 500 true"}; !slices.Equal(got, want) {
		t.Errorf("the flows of A are %q", got)
	}
}

func TestSpans(t *testing.T) {
	for _, c := range []struct{ columns, rows, want, first, last string }{
		{"", "x A 9, x A 9", "", "", ""},
		{",period", "x A 9 0, x A 9 0", "", "", ""},
		{",period", "x A 9 0, y z 9 1", "period 0", "period 0", "period 0"},
		{",period", "x A 9 3, x A 9 1", "periods 1 to 3", "period 1", "period 3"},
		{",day", "x A 9 12.9, x A 9 12.1", "day 12", "day 12", "day 12"},
		{",period,day", "x A 9 1 12.5, x A 9 0 0", "days 0 to 12", "day 0", "day 12"},
		{",day,date", "x A 9 2 2027-01-01, x A 9 1 2026-12-31", "2026-12-31 to 2027-01-01", "2026-12-31", "2027-01-01"},
		{",day,date", "x A 9 1 -, x A 9 2 2026-11-03", "2026-11-03", "2026-11-03", "2026-11-03"},
		{",day", "- A 9 4", "day 4", "day 4", "day 4"},
		{",day", "- A 9000 3, A y 9000 4, firm A 3000 25, firm staff# 3000 25 *3", "days 3 to 4", "day 3", "day 4"},
	} {
		s := cases.Find(read(t, c.columns, expand(c.rows)...))[0].When()
		if s.String() != c.want || s.First() != c.first || s.Last() != c.last {
			t.Errorf("%s: got %q, from %q to %q", c.rows, s, s.First(), s.Last())
		}
	}
}

func TestParties(t *testing.T) {
	type party struct {
		id             string
		amount         float64
		alerts, others int
		common, joins  bool
	}
	brief := func(parties []cases.Party) (list []party) {
		for _, p := range parties {
			list = append(list, party{p.ID, p.Flow.Amount, p.Alerts, p.Others, p.Common, p.Joins})
		}
		return list
	}
	c := cases.Find(read(t, "", expand("x A 9000, x B 8000, x pal 5, pal x 5, firm A 3000, firm staff# 3000 *12, aunt A 20, "+
		"A x 1000, B y 7000, B ?@outside 900")...))[0]
	if got := brief(c.Payers); !slices.Equal(got, []party{{"x", 17000, 2, 1, false, true}, {"firm", 3000, 1, 12, true, false}}) {
		t.Errorf("the payers are %v", got)
	}
	if got := brief(c.Payees); !slices.Equal(got, []party{{"y", 7000, 1, 0, false, false}, {"x", 1000, 1, 1, false, true}}) {
		t.Errorf("the payees are %v", got)
	}
	// If no payer is significant, the largest (up to 100) are listed until at most a fifth of the
	// turnover remains. None are listed if the money is spread over too many payers.
	for rows, want := range map[string]int{"- A 720, x# A 40 *7": 2, "x# A 10 *40": 32, "x# A 10 *200": 100, "x# A 10 *300": 0, "- A 900, x# A 10 *10": 0} {
		if got := len(cases.Find(read(t, "", expand(rows)...))[0].Payers); got != want {
			t.Errorf("%s: %d payers are named, want %d", rows, got, want)
		}
	}
}

// The payee that receives most of a case's money is not classed as routine just because a few other
// customers pay it comparable amounts.
func TestRoutine(t *testing.T) {
	for rows, want := range map[string]bool{
		"- A 9000, A y 8800, c# y 2300 *2": false, "- A 9000, A y 800, c# y 800 *2": true, "- A 9000, A y 8800, c# y 2300 *10": true,
	} {
		if y := cases.Find(read(t, "", expand(rows)...))[0].Payees[0]; y.Routine != want || !y.Common {
			t.Errorf("%s: %+v", rows, y)
		}
	}
}
