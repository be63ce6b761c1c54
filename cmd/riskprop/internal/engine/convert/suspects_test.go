package convert_test

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"riskprop/party/config"
)

// listOf returns a list of the accounts A0 to A(n-1), with the given columns after the id. The rows
// take their cells from cells in turn.
func listOf(n int, columns string, cells ...string) string {
	var list strings.Builder
	fmt.Fprintf(&list, "account,%s\n", columns)
	for i := range n {
		fmt.Fprintf(&list, "A%d,%s\n", i, cells[i%len(cells)])
	}
	return list.String()
}

// writeRing writes payments among the accounts A0 to A(accounts-1) into a new working directory,
// and returns the options that convert them with list.csv. bankOf gives each account's bank.
func writeRing(t *testing.T, accounts int, bankOf func(int) string) Options {
	t.Helper()
	t.Chdir(t.TempDir())
	var payments strings.Builder
	for i := range accounts {
		next := (i + 1) % accounts
		fmt.Fprintf(&payments, "A%d,%s,A%d,%s,%d,2026-10-01\n", i, bankOf(i), next, bankOf(next), 10+i)
	}
	write(t, "map.yaml", plainMap)
	write(t, "payments.csv", header+payments.String())
	o := Options{Map: "map.yaml", Out: "out", Banks: 3, Scores: []string{"list.csv"}, Files: []string{"payments.csv"}}
	o.JSON = true
	return o
}

func inTurn(i int) string { return []string{"north", "south", "west"}[i%3] }

// wantSuspects checks how many accounts start above 0, and how many the summary counts at 0.
func (o outcome) wantSuspects(t *testing.T, suspects, atZero int) {
	t.Helper()
	o.wantSuccess(t)
	var summary struct {
		Scores struct {
			AtZero int `json:"at_zero"`
		}
	}
	if err := json.Unmarshal([]byte(o.stdout), &summary); err != nil {
		t.Fatal(err)
	}
	if got := len(positiveScores(t)); got != suspects || summary.Scores.AtZero != atZero {
		t.Errorf("%d suspects and %d at 0, want %d and %d", got, summary.Scores.AtZero, suspects, atZero)
	}
	if counted := strings.Contains(o.stderr, fmt.Sprintf(" leaves %d of ", atZero)); counted != (atZero > 0) {
		t.Errorf("the summary should count %d accounts at 0:\n%s", atZero, o.stderr)
	}
}

// Each set of columns is tried on 6 of 60 accounts, and on all of them.
func TestColumnsThatSelectSuspects(t *testing.T) {
	const refused = -1
	for _, c := range []struct {
		columns, cells string // cells has the rows, separated by semicolons
		of6, of60      int    // number of suspects
	}{
		// Verdicts select at any size.
		{"name,suspect", "n,x;n,", 3, 30},
		{"name,has_fraud", "n,1;n,0", 3, 30},
		{"name,Verdacht", "n,ja;n,nein", 3, 30},
		{"name,flag", "n,1;n,0", 3, 30},
		{"name,target", "n,True;n,False", 3, 30},
		{"name,is_sar", "n,True;n,False", 3, 30},
		{"name,not_fraud", "n,1;n,0", refused, refused},
		{"is_mule,Sanctioned", "1,N;0,Y;0,N", 2, refused},

		// Facts select only in a table of most accounts.
		{"PEP,Sanctioned", "N,Y;Y,N;N,N", 6, 20},
		{"name,Sanctioned", "n,N", 6, 0},
		{"name,reported", "n,yes;n,no", 6, 30},
		{"name,SAR Filed", "n,Y;n,", 6, 30},
		{"name,Watchlist", "n,1;n,0", 6, 30},
		{"name,Blacklisted", "n,yes;n,no", 6, 30},
		{"name,alerted", "n,Y;n,N", 6, 30},
		{"name,reported", "n,yes;n,pending;n,no", 6, refused},
		{"name,reported", "n,2026-09-01;n,no", 6, refused},
		{"Suspicious,Reported", "yes,yes;yes,no", 6, refused},
		{"High risk,Sanctioned", "1,N;0,Y", 3, refused},

		// Names that merely mention a suspicion never select.
		{"name,Criminal record", "n,yes;n,no", 6, refused},
		{"name,Watchlist hit", "n,Y;n,N", 6, refused},
		{"name,SAR required", "n,Y;n,N", 6, refused},
		{"name,Suspect interviewed", "n,Y;n,N", 6, refused},
		{"name,Not sanctioned", "n,Y;n,N", 6, refused},
		{"fraud_2026", ";x", 6, refused},

		// The only further column selects, whatever it states.
		{"sanctioned", "1;0", 3, 30},
		{"blacklisted", "yes;no", 3, 30},
		{"active", "1;0", 3, 30},
	} {
		for listed, want := range map[int]int{6: c.of6, 60: c.of60} {
			t.Run(fmt.Sprint(c.columns, " of ", listed), func(t *testing.T) {
				options := writeRing(t, 60, inTurn)
				write(t, "list.csv", listOf(listed, c.columns, strings.Split(c.cells, ";")...))
				o := runWith(t, options)
				if want == refused {
					if o.err == nil || !strings.Contains(o.stderr+o.err.Error(), " column") {
						t.Errorf("want an error that names a column, got %v\n%s", o.err, o.stderr)
					}
					return
				}
				o.wantSuspects(t, want, listed-want)
			})
		}
	}
}

// A column of row numbers that was first taken for the ids is a further column too.
func TestFactBesideRowNumbers(t *testing.T) {
	options := writeRing(t, 60, inTurn)
	write(t, "list.csv", "id,customer,Sanctioned\n1,A0,Y\n2,A1,N\n3,A2,N\n")
	runWith(t, options).wantSuspects(t, 3, 0)
}

func TestSizeOfList(t *testing.T) {
	sanctions := func(n int) string { return listOf(n, "name,Sanctioned", "n,Y", "n,N") }
	// rows returns the rows of the accounts A(from) to A(to-1), without a header.
	rows := func(from, to int) string { return strings.TrimPrefix(sanctions(to), sanctions(from)) }
	longStart := sanctions(6) + strings.Repeat(rows(0, 6), 2000) // more rows than the sample has
	// North has A0 to A19. Every other account is at a bank of its own.
	scattered := func(i int) string {
		if i < 20 {
			return "north"
		}
		return fmt.Sprint("z", i)
	}
	for name, c := range map[string]struct {
		accounts         int
		bankOf           func(int) string
		bank             config.Name
		list             string
		suspects, atZero int
	}{
		"half":                    {60, inTurn, "", sanctions(30), 30, 0},
		"more than half":          {60, inTurn, "", sanctions(31), 16, 15},
		"most of a tiny network":  {12, inTurn, "", sanctions(10), 10, 0},
		"all of a tiny network":   {6, inTurn, "", sanctions(6), 3, 3},
		"repeated rows":           {60, inTurn, "", longStart, 6, 0},
		"most after the sample":   {60, inTurn, "", longStart + rows(6, 60), 30, 30},
		"long list":               {30_000, inTurn, "", sanctions(12_000), 12_000, 0},
		"unknown accounts":        {60, inTurn, "", sanctions(6) + rows(60, 200), 6, 0},
		"one bank's customers":    {200, scattered, "north", sanctions(20), 10, 10},
		"banks without a folder":  {200, scattered, "", sanctions(20), 10, 10},
		"listed without a folder": {200, scattered, "north", sanctions(6) + rows(20, 200), 6, 0},
	} {
		t.Run(name, func(t *testing.T) {
			options := writeRing(t, c.accounts, c.bankOf)
			options.Bank = c.bank
			write(t, "list.csv", c.list)
			o := runWith(t, options)
			o.wantSuspects(t, c.suspects, c.atZero)
			if strings.Contains(o.stderr, fmt.Sprintf(" only %d of ", c.suspects)) != (c.atZero == 0) {
				t.Errorf("the summary should give the size of a list whose flags are ignored:\n%s", o.stderr)
			}
		})
	}
}

// A pipe cannot be read twice, so its first rows are counted.
func TestSizeOfListInPipe(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("pipes have no path")
	}
	for _, c := range []struct {
		listed, repeats, suspects int
		warns                     bool
	}{{30, 0, 30, false}, {32, 0, 16, false}, {32, 11_000, 16, false}, {30, 11_000, 15, true}} {
		options := writeRing(t, 60, inTurn)
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		list := listOf(c.listed, "name,Sanctioned", "n,Y", "n,N") + strings.Repeat("A0,n,Y\n", c.repeats)
		go func() {
			defer w.Close()
			_, _ = w.WriteString(list) // a short list fails the checks below
		}()
		options.Scores = []string{fmt.Sprint("/dev/fd/", r.Fd())}
		o := runWith(t, options)
		o.wantSuspects(t, c.suspects, c.listed-c.suspects)
		if strings.Contains(o.stderr, " pipe ") != c.warns {
			t.Errorf("%+v:\n%s", c, o.stderr)
		}
	}
}

func TestAccountsLeftAtZero(t *testing.T) {
	for _, c := range []struct {
		list             string
		suspects, atZero int
		warnings         int
	}{
		{"account,name,High risk\nA1,n,1\nA2,n,0\nA3,n,0\n", 1, 2, 1},
		{"account,name,High risk\nA1,n,1\nA2,n,1\n", 2, 0, 0},
		{"account,name,risk\nA1,n,0.5\nA2,n,0\n", 1, 1, 0},
		{"account,name,score\nA1,n,1\nA2,n,0\n", 1, 1, 0},
		{"account,name,suspect\nA1,n,1\nA2,n,0\n", 1, 1, 0},
		{"A1,1\nA2,0\n", 1, 1, 0},

		// One marked row makes a suspect, in any order.
		{"account,suspect\nA1,1\nA1,0\nA2,no\nA2,yes\nA2,\nA3,0\nA3,0\n", 2, 1, 0},
		{"case,account,is_sar\n1,A1,True\n2,A1,False\n3,A2,False\n", 1, 1, 1},
		{"account,name,High risk\nA1,n,0\nA1,n,1.0\nA2,n,0\n", 1, 1, 2},
		{"account,risk\nA1,0\nA1,1\nA2,1\n", 2, 0, 1},
	} {
		t.Run(c.list, func(t *testing.T) {
			options := writeRing(t, 60, inTurn)
			write(t, "list.csv", c.list)
			o := runWith(t, options)
			o.wantSuspects(t, c.suspects, c.atZero)
			if strings.Count(o.stderr, "warning: list.csv") != c.warnings {
				t.Errorf("want %d warnings:\n%s", c.warnings, o.stderr)
			}
		})
	}
}
