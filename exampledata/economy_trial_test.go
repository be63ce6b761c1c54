package exampledata_test

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/exampledata"
)

// No account in the trial data has a negative balance at the end of any day.
func TestTrialMonthHasNoOverdrafts(t *testing.T) {
	for _, f := range exampledata.TrialMonth("2027-02").Folders {
		rows, err := csv.NewReader(bytes.NewReader(f.Transactions)).ReadAll()
		if err != nil || len(rows) < 1000 {
			t.Fatalf("%s has %d rows: %v", f.Bank, len(rows), err)
		}
		amount, date := slices.Index(rows[0], "amount"), slices.Index(rows[0], "date")
		rows = rows[1:]
		slices.SortStableFunc(rows, func(a, b []string) int { return strings.Compare(a[date], b[date]) })
		balances := make(map[string]int)
		for i, row := range rows {
			cents, err := strconv.Atoi(strings.Replace(row[amount], ".", "", 1))
			if err != nil || row[date] < "2027-02-01" || row[date] > "2027-02-28" {
				t.Fatalf("%s: %q: %v", f.Bank, row, err)
			}
			if row[1] == f.Bank {
				balances[row[0]] -= cents
			}
			balances[row[2]] += cents
			if i+1 < len(rows) && rows[i+1][date] == row[date] {
				continue
			}
			for id, balance := range balances {
				if balance < 0 {
					t.Fatalf("%s has %d cents on %s", id, balance, row[date])
				}
			}
		}
	}
}
