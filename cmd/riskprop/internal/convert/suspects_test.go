package convert_test

import (
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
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
// and returns the options that convert them with list.csv.
func writeRing(t *testing.T, accounts int) Options {
	t.Helper()
	bankOf := func(i int) string { return []string{"north", "south", "west"}[i%3] }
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

// The size of a list does not matter: each set of columns is tried on 6 of 60 accounts, and on all.
func TestColumnsThatSelectSuspects(t *testing.T) {
	const refused = -1
	for _, c := range []struct {
		columns, cells string // cells has the rows, separated by semicolons
		of6            int    // number of suspects
	}{
		// A verdict decides, whatever the other columns say.
		{"name,suspect", "n,x;n,", 3},
		{"name,has_fraud", "n,1;n,0", 3},
		{"name,Verdacht", "n,ja;n,nein", 3},
		{"name,flag", "n,1;n,0", 3},
		{"name,target", "n,True;n,False", 3},
		{"name,is_sar", "n,True;n,False", 3},
		{"is_mule,Sanctioned", "1,N;0,Y;0,N", 2},
		{"Suspicious,Reported", "yes,yes;yes,no", 6},
		{"High risk,Sanctioned", "1,N;0,Y", 3},

		// No other column is interpreted or ignored.
		{"name,not_fraud", "n,1;n,0", refused},
		{"PEP,Sanctioned", "N,Y;Y,N;N,N", refused},
		{"name,Sanctioned", "n,N", refused},
		{"name,reported", "n,yes;n,pending;n,no", refused},
		{"name,reported", "n,2026-09-01;n,no", refused},
		{"name,SAR Filed", "n,Y;n,", refused},
		{"name,Watchlist", "n,1;n,0", refused},
		{"name,alerted", "n,Y;n,N", refused},
		{"name,Criminal record", "n,yes;n,no", refused},
		{"name,SAR required", "n,Y;n,N", refused},
		{"name,Suspect interviewed", "n,Y;n,N", refused},
		{"name,Not sanctioned", "n,Y;n,N", refused},
		{"fraud_2026", ";x", refused},
		{"blacklisted", "yes;no", refused},
		{"active", "1;0", refused},
	} {
		for _, listed := range []int{6, 60} {
			t.Run(fmt.Sprint(c.columns, " of ", listed), func(t *testing.T) {
				options := writeRing(t, 60)
				write(t, "list.csv", listOf(listed, c.columns, strings.Split(c.cells, ";")...))
				o := runWith(t, options)
				if c.of6 == refused {
					o.wantProblem(t, `"`+c.columns[strings.LastIndex(c.columns, ",")+1:]+`"`)
					o.wantProblem(t, "--score-column")
					return
				}
				suspects := c.of6 * listed / 6
				o.wantSuspects(t, suspects, listed-suspects)
			})
		}
	}
}

// A column of row numbers that was first taken for the ids is a further column too.
func TestRowNumbersBesideIDs(t *testing.T) {
	options := writeRing(t, 60)
	write(t, "list.csv", "id,customer,Sanctioned\n1,A0,Y\n2,A1,N\n3,A2,N\n")
	runWith(t, options).wantProblem(t, `columns "Sanctioned" may`)
	write(t, "list.csv", "id,customer\n1,A0\n2,A1\n3,A2\n")
	runWith(t, options).wantSuspects(t, 3, 0)
}

// A pipe can be read only once, so the rows of the sample must not be lost.
func TestListInPipe(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("pipes have no path")
	}
	for _, repeats := range []int{0, 11_000} {
		options := writeRing(t, 60)
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		list := listOf(30, "suspect", "Y", "N") + strings.Repeat("A0,Y\n", repeats) + "A59,Y\n"
		go func() {
			defer w.Close()
			_, _ = w.WriteString(list) // a short list fails the check below
		}()
		options.Scores = []string{fmt.Sprint("/dev/fd/", r.Fd())}
		runWith(t, options).wantSuspects(t, 16, 15)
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
		{"case,account,is_sar\n1,A1,True\n2,A1,False\n3,A2,False\n", 1, 1, 0},
		{"account,name,High risk\nA1,n,0\nA1,n,1.0\nA2,n,0\n", 1, 1, 2},
		{"account,risk\nA1,0\nA1,1\nA2,1\n", 2, 0, 1},
	} {
		t.Run(c.list, func(t *testing.T) {
			options := writeRing(t, 60)
			write(t, "list.csv", c.list)
			o := runWith(t, options)
			o.wantSuspects(t, c.suspects, c.atZero)
			if strings.Count(o.stderr, "warning: list.csv") != c.warnings {
				t.Errorf("want %d warnings:\n%s", c.warnings, o.stderr)
			}
		})
	}
}
