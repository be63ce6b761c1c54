package learn

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
)

const columns = "id_source,bank_source,id_destination,bank_destination,amount"

// must returns value, or panics if err is non-nil. It suits shared fixtures, which have no
// testing.T.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// read computes bank a's features from CSV text.
func read(accounts, transactions string) *Features {
	return must(Read(context.Background(), ledger.Files{
		Accounts:     ledger.File{Name: "accounts.csv", Data: []byte(accounts)},
		Transactions: ledger.File{Name: "transactions.csv", Data: []byte(transactions)},
	}, "a"))
}

func wantFeatures(t *testing.T, f *Features, id string, want map[string]float64) {
	t.Helper()
	i, _ := f.Ledger.Index(id)
	for name, x := range want {
		j := slices.Index(f.Names, name)
		if j < 0 {
			t.Errorf("there is no feature %s", name)
		} else if got := float64(f.row(i)[j]); !(math.Abs(got-x) < 1e-5) {
			t.Errorf("%s of %s is %v, want %v", name, id, got, x)
		}
	}
}

func TestFeatures(t *testing.T) {
	f := read("id,risk_score,own_funds\nm,0,40\nidle,0,\n", columns+`,day,count
1,b,m,a,1000,0,1
1,b,m,a,600,30,3
2,c,m,a,50,10,1
,,m,a,7000,20,
N/A,b,m,a,5,10,2
m,a,1,b,950,1,1
m,a,3,elsewhere,52,15,1
m,a,4,b,6900,22,1
m,a,5,b,210,40,1
`)
	rate := func(total float64) float64 { return ln(total * 30 / 41) }
	wantFeatures(t, f, "m", map[string]float64{
		"in_counterparties": rate(2), "in_sum": rate(1650), "in_payments": rate(5), "in_one_off": rate(1),
		"in_most_repeats": rate(4), "in_mass_sum": rate(5), "in_mass_payments": rate(2),
		"in_amount_min": ln(50), "in_amount_max": ln(400), "in_amount_deviation": (ln(400) - ln(50)) / 2,
		"in_time_mean": (22.5 + 10) / 2 / 40, "out_time_mean": 19.5 / 40, "lag": (19.5 - 16.25) / 40,
		"out_counterparties": rate(4), "out_sum": rate(8112), "out_burst": ln(1), "out_reach_mean": ln(1),
		"own_funds": rate(7040), "mutual": rate(1), "imbalance": (1650.0 - 8112) / (1650 + 8112 + 1),
		// The payments of 950 and 6900 follow a similar receipt within 2 days, and 52 within 7. The
		// 210 is too late to match.
		"quick_rows": rate(2), "quick_sum": rate(7850), "quick_share": 7850.0 / 8113,
		"passed_rows": rate(3), "passed_share": 7902.0 / 8113, "passed_edges": rate(1),
	})
	if idle := f.row(0); slices.Max(idle) != 0 || slices.Min(idle) != 0 {
		t.Errorf("an account without payments has %v", idle)
	}
}

func TestTime(t *testing.T) {
	for _, c := range []struct {
		more, first, second, time string
		passed                    float64
	}{
		{"", "", "", "", 1},
		{",day", ",3", ",3", "", 1},
		{",day", ",45000", ",45007", "day", 30.0 / 8},
		{",day", ",4", ",3", "day", 0},
		{",period", ",0", ",1", "period", 1},
		{",period", ",0", ",2", "period", 0},
		{",period,day", ",0,1", ",2,2", "day", 30.0 / 2},
	} {
		f := read("id,risk_score\nm,0\n",
			fmt.Sprintf("%s%s\n1,b,m,a,100%s\nm,a,2,b,95%s\n", columns, c.more, c.first, c.second))
		if f.Time != c.time || slices.Contains(f.Names, "lag") != (c.time != "") {
			t.Errorf("%+v: time %q, features %v", c, f.Time, f.Names)
		}
		wantFeatures(t, f, "m", map[string]float64{"passed_edges": ln(c.passed)})
	}
}

// daily returns a transactions file in which account m repeats the same payments every day with new
// counterparties.
func daily(days int) string {
	text := columns + ",day\n"
	for day := range days {
		text += fmt.Sprintf("p%d,b,m,a,100,%[1]d\nm,a,q%[1]d,b,98,%[1]d.5\n", day)
		text += fmt.Sprintf(",,m,a,900,%d\nN/A,b,m,a,7,%[1]d\n", day)
	}
	return text
}

func TestTotalsArePer30Days(t *testing.T) {
	for _, days := range []int{28, 31, 60} {
		t.Run(fmt.Sprint(days), func(t *testing.T) {
			wantFeatures(t, read("id,risk_score\nm,0\n", daily(days)), "m", map[string]float64{
				"in_counterparties": ln(30), "in_sum": ln(3000), "in_payments": ln(30), "in_one_off": ln(30),
				"out_counterparties": ln(30), "out_sum": ln(2940), "out_payments": ln(30), "out_one_off": ln(30),
				"in_mass_sum": ln(210), "in_mass_payments": ln(30), "own_funds": ln(27000), "in_burst": ln(3),
				"passed_edges": ln(30), "passed_rows": ln(30), "quick_rows": ln(30), "quick_sum": ln(2940),
			})
		})
	}
}

// An outlying day, such as a typo, is clamped to the month's range instead of extending it.
func TestStrayDay(t *testing.T) {
	with := func(day string) []float32 {
		return read("id,risk_score\nm,0\nn,0\n", daily(30)+"n,a,x,b,5,"+day+"\n").values
	}
	for stray, edge := range map[string]string{"-365": "0", "45000": "29.5"} {
		if got, want := with(stray), with(edge); !slices.Equal(got, want) {
			t.Errorf("day %s gives %v, want %v", stray, got, want)
		}
	}
}

func TestCashPassesThrough(t *testing.T) {
	f := read("id,risk_score,own_funds\nquick,0,\nslow,0,\nbefore,0,\nother,0,\nundated,0,500\n", columns+`,day
,,quick,a,500,0
quick,a,1,b,490,2
,,slow,a,500,0
slow,a,1,b,490,7
before,a,1,b,490,28
,,before,a,500,29
,,other,a,500,0
other,a,1,b,300,1
undated,a,1,b,490,0
`)
	for id, want := range map[string][2]float64{
		"quick": {1, 1}, "slow": {0, 1}, "before": {}, "other": {}, "undated": {},
	} {
		wantFeatures(t, f, id, map[string]float64{"quick_rows": ln(want[0]), "passed_rows": ln(want[1]),
			"own_funds": ln(500), "in_sum": 0, "passed_edges": 0})
	}
}

func TestDensestAgainstAllWindows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		times, window := make([]float64, random.IntN(20)), float64(random.IntN(4))
		for i := range times {
			times[i] = float64(random.IntN(30)) / 2
		}
		want := 0
		for _, first := range times {
			outside := func(time float64) bool { return time < first || time > first+window }
			want = max(want, len(slices.DeleteFunc(slices.Clone(times), outside)))
		}
		if got := densest(times, window); got != want {
			t.Fatalf("%d of %v are within %v, want %d", got, times, window, want)
		}
	}
}

func TestMassCounterparty(t *testing.T) {
	accounts, transactions := "id,risk_score\n", columns+"\n0,a,friend,b,9\n"
	for i := range 100 {
		accounts += fmt.Sprintf("%d,0\n", i)
		transactions += fmt.Sprintf("%d,a,shop,b,20\n", i)
	}
	wantFeatures(t, read(accounts, transactions), "0", map[string]float64{"out_mass_sum": ln(20), "out_sum": ln(9)})
}

// Compared with brute force, the bucketed search must match all amounts that differ by under 9 %,
// and none that differ by over 13 %.
func TestPassedAgainstAllPairs(t *testing.T) {
	random, m := rand.New(rand.NewPCG(1, 1)), new(matcher)
	for range 200 {
		var flows [2][]flow
		for direction := range flows {
			for day := range 30 {
				flows[direction] = append(flows[direction], flow{0, 1, math.Exp(8*random.Float64() - 4), float64(day)})
			}
		}
		within := func(ratio float64) (n float64) {
			for _, o := range flows[out] {
				if slices.ContainsFunc(flows[in], func(i flow) bool {
					return i.time <= o.time && o.time <= i.time+7 && max(i.amount/o.amount, o.amount/i.amount) < ratio
				}) {
					n++
				}
			}
			return n
		}
		if n, _ := m.passed(flows, 7); n < within(1.09) || n > within(1.13) {
			t.Fatalf("%v passed, want %v to %v", n, within(1.09), within(1.13))
		}
	}
}

func TestFeaturesIgnoreScoresAndOrder(t *testing.T) {
	accounts, transactions, _ := bank(1, 300, 20)
	rows := strings.Split(strings.TrimSpace(transactions), "\n")
	slices.Reverse(rows[1:])
	a := read(accounts, transactions)
	b := read(strings.ReplaceAll(accounts, ",0\n", ",0.7\n"), strings.Join(rows, "\n"))
	if !slices.Equal(a.values, b.values) {
		t.Error("the features differ")
	}
}

func TestWriteCSV(t *testing.T) {
	var text bytes.Buffer
	f := read("id,risk_score\n=1+1,0\n", columns+"\n=1+1,a,2,b,3\n")
	if err := f.WriteCSV(&text); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(text.String(), "\n")
	cells := strings.Split(lines[1], ",")
	if lines[0] != "id,"+strings.Join(f.Names, ",") || cells[0] != "'=1+1" ||
		cells[1+slices.Index(f.Names, "imbalance")] != "-0.75" {
		t.Errorf("the table is\n%s", &text)
	}
}
