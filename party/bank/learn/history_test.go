package learn

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

// dated returns features for account x and the accounts in ids. Account x makes one payment per day
// in the date range [from, to].
func dated(from, to string, ids ...string) *Features {
	transactions := columns + ",day,date\n"
	date, last := must(time.Parse(time.DateOnly, from)), must(time.Parse(time.DateOnly, to))
	for day := 0; !date.After(last); day++ {
		transactions += fmt.Sprintf("x,a,1,b,5,%d,%s\n", day, date.Format(time.DateOnly))
		date = date.AddDate(0, 0, 1)
	}
	return read("id,risk_score\nx,0\n"+strings.Join(append(ids, ""), ",0\n"), transactions)
}

// labelled returns a Month with features f and the labels in rows, a space-separated list of
// "id,label,date" records.
func labelled(f *Features, rows string) Month {
	file := ledger.File{Name: "labels.csv", Data: []byte("id,label,date\n" + strings.ReplaceAll(rows, " ", "\n"))}
	labels := must(ledgertest.Labels(f.Ledger, file))
	return Month{f, labels, labels.Dates}
}

// listClass formats each example in class as its account id and month index, as in "c0 n1".
func listClass(h *History, class int) string {
	var list []string
	for _, p := range h.classes[class].positions {
		month := slices.IndexFunc(h.starts, func(start position) bool { return start > p }) - 1
		list = append(list, fmt.Sprint(h.months[month].Ledger.Accounts[p-h.starts[month]].ID, month))
	}
	return strings.Join(list, " ")
}

func TestNewHistory(t *testing.T) {
	// The account c is closed after October, and n is new in November.
	october, november := dated("2026-10-01", "2026-10-31", "c", "m"), dated("2026-11-01", "2026-11-30", "m", "n")
	for name, c := range map[string]struct {
		october, november string // each month's label rows
		reported, others  string
		unplaced          int
	}{
		"no report":              {"", "", "", "", 0},
		"undated":                {"c,reported,", "n,reported,", "c0 n1", "m0 x0 m1 x1", 0},
		"carried, then cleared":  {"m,reported,", "m,reported, m,cleared,2026-11", "m0", "c0 x0", 0},
		"carried forward":        {"m,reported,", "m,reported, n,reported,", "m0 n1", "c0 x0 x1", 0},
		"not carried forward":    {"m,reported,", "n,reported,", "m0 n1", "c0 x0 x1", 0},
		"dated":                  {"", "m,reported,2026-10-20", "m0", "c0 x0", 0},
		"dated by its month":     {"", "m,reported,2026-10 n,reported,2026-11", "m0 n1", "c0 x0 x1", 0},
		"dated later":            {"m,reported,", "m,reported,2026-11-10", "m1", "n1 x1", 0},
		"date not repeated":      {"m,reported,2026-11-10", "m,reported,", "m1", "n1 x1", 0},
		"cleared later":          {"c,reported, m,reported,", "m,cleared,", "c0", "m0 x0", 0},
		"reported after cleared": {"m,cleared,", "m,reported,", "m1", "n1 x1", 0},
		"reported twice":         {"", "m,reported,2026-10 m,reported,2026-11", "m0 m1", "c0 x0 n1 x1", 0},
		"twice in one month":     {"", "m,reported,2026-11 m,reported,2026-11-30", "m1", "n1 x1", 0},
		"another case cleared":   {"", "m,reported,2026-10 m,cleared,2026-11", "m0", "c0 x0", 0},
		"0 clears nobody":        {"m,reported,", "m,0,", "m0", "c0 x0", 0},
		"closed, dated":          {"", "c,reported,2026-10-20", "c0", "m0 x0", 0},
		"closed, undated":        {"", "c,reported,", "", "", 1},
		"not yet opened":         {"", "n,reported,2026-10-20", "", "", 1},
		"outside all months":     {"c,reported,", "m,reported,2026-08-20", "c0", "x0", 1},
		"in the next month":      {"", "m,reported,2026-12-02", "", "", 1},
		"named and held back":    {"c,SAR, m,mule,", "", "c0", "m0 x0", 0},
	} {
		h := must(NewHistory([]Month{labelled(october, c.october), labelled(november, c.november)}, "sar"))
		others, reported := listClass(h, 0), listClass(h, 1)
		if reported != c.reported || others != c.others || h.Unplaced != c.unplaced {
			t.Errorf("%s: reported %q, others %q, %d unplaced; want %+v", name, reported, others, h.Unplaced, c)
		}
		want := []int{strings.Count(c.reported, "0"), strings.Count(c.reported, "1")}
		if !slices.Equal(h.ByMonth, want) {
			t.Errorf("%s: %v by month, want %v", name, h.ByMonth, want)
		}
	}
}

// A report is assigned to the export that covers its date, even if another export's payments are
// closer in time.
func TestReportAtTheEdgeOfAMonth(t *testing.T) {
	for _, c := range []struct{ from, to, nextFrom, nextTo, date, want string }{
		{"2026-10-01", "2026-10-31", "2026-11-01", "2026-11-30", "2026-10-31", "x0"},
		{"2026-10-01", "2026-10-31", "2026-11-01", "2026-11-30", "2026-11-01", "x1"},
		{"2027-01-01", "2027-01-31", "2027-02-01", "2027-02-28", "2027-01-31", "x0"},
		{"2026-07-01", "2026-09-30", "2026-10-01", "2026-10-31", "2026-09-30", "x0"},
		{"2026-10-01", "2026-10-31", "2026-11-01", "2026-12-31", "2026-11-02", "x1"},
		// Exports that start late or end early, as at weekends.
		{"2026-05-01", "2026-05-29", "2026-06-01", "2026-06-30", "2026-05-31", "x0"},
		{"2026-07-01", "2026-07-31", "2026-08-03", "2026-08-31", "2026-08-01", "x1"},
		{"2026-03-02", "2026-05-29", "2026-06-01", "2026-06-30", "2026-05-31", "x0"},
		{"2026-12-01", "2026-12-18", "2027-01-01", "2027-01-29", "2026-12-31", "x0"},
		// Exports that extend into an adjacent month.
		{"2026-05-01", "2026-05-29", "2026-05-26", "2026-07-05", "2026-05-28", "x0"},
		{"2027-01-27", "2027-03-05", "2027-03-03", "2027-03-31", "2027-03-01", "x1"},
		// No export covers the report's month.
		{"2026-04-01", "2026-04-30", "2026-06-01", "2026-06-30", "2026-05-31", ""},
		{"2026-04-01", "2026-04-30", "2026-06-01", "2026-06-30", "2026-05-01", ""},
		{"2026-04-01", "2026-04-30", "2026-05-26", "2026-06-30", "2026-05-29", ""},
		// Exports not aligned with calendar months.
		{"2026-04-26", "2026-05-25", "2026-05-26", "2026-06-25", "2026-05-28", "x1"},
		{"2026-03-27", "2026-04-26", "2026-04-27", "2026-05-26", "2026-04-28", "x1"},
		{"2026-05-06", "2026-06-05", "2026-06-06", "2026-07-05", "2026-06-03", "x0"},
		{"2026-10-28", "2026-11-03", "2026-11-04", "2026-11-10", "2026-11-02", "x0"},
	} {
		h := history(labelled(dated(c.from, c.to), ""), labelled(dated(c.nextFrom, c.nextTo), "x,reported,"+c.date))
		if got := listClass(h, 1); got != c.want {
			t.Errorf("%+v: the report is %s", c, got)
		}
	}
}

func TestStrayDateCoversNothing(t *testing.T) {
	f := read("id,risk_score\nx,0\n", columns+",date\nx,a,1,b,5,2016-11-01\n"+
		strings.Repeat("x,a,1,b,5,2026-11-01\nx,a,1,b,5,2026-11-30\n", 60))
	for date, want := range map[string]int{"2016-11-01": 1, "2026-10-15": 1, "2026-11-15": 0, "2026-12-15": 1} {
		if got := history(labelled(f, "x,reported,"+date)).Unplaced; got != want {
			t.Errorf("%s: %d reports are unplaced, want %d", date, got, want)
		}
	}
}

func TestNewHistoryRefuses(t *testing.T) {
	month := func(column, labels string) Month {
		return labelled(read("id,risk_score\nx,0\n", columns+","+column+"\nx,a,1,b,5,1\nx,a,1,b,5,2\n"), labels)
	}
	withDates := labelled(dated("2026-11-01", "2026-11-30"), "x,reported,2026-11-03")
	// Payments need no dates if the only dated label is not a report.
	history(month("day", "x,reported,"), month("day", "x,cleared,2026-11-03"))
	for name, months := range map[string][]Month{
		"a date, and payments without":  {month("day", "x,reported,2026-11-03")},
		"one month without dates":       {month("day", ""), withDates},
		"days and periods":              {month("day", ""), month("period", "")},
		"days and no time, in the last": {month("day", ""), month("day", ""), month("count", "")},
	} {
		if _, err := NewHistory(months); err == nil || !strings.Contains(err.Error(), "prepare --days") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := NewHistory([]Month{withDates, {Features: dated("2026-10-01", "2026-10-31")}}); err == nil {
		t.Error("the newest month may come first")
	}
}

// An account reported twice must contribute to an experience file only once, because the noise is
// calibrated for one example per account.
func TestSecondReportIsNotReleased(t *testing.T) {
	ids := strings.Fields("a b c d e f g h i j")
	october, november := dated("2026-10-01", "2026-10-31", ids...), dated("2026-11-01", "2026-11-30", ids...)
	sums := func(rows string) (list []int64) {
		h := must(NewHistory([]Month{{Features: october}, labelled(november, rows)}))
		_, _ = h.Release(func(sum, _ int64) (int64, error) {
			list = append(list, sum)
			return sum, nil
		})
		return list
	}
	const four = "a,reported,2026-10 b,reported,2026-10 c,reported,2026-10 d,reported,2026-10"
	const again = " a,reported,2026-11"
	if sums(four+again) != nil {
		t.Error("four accounts are enough")
	}
	const five = four + " e,reported,2026-10"
	if once, twice := sums(five), sums(five+again); once == nil || !slices.Equal(once, twice) {
		t.Errorf("%v, and with a second report %v", once, twice)
	}
}
