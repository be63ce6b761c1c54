package learn

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gonum.org/v1/gonum/stat"
)

// The generated mules forward a payment within a day, so most should have "quick" as their top
// reason.
func TestReasonsNameThePlantedBehaviour(t *testing.T) {
	t.Parallel()
	f := laterMonth()
	scores := must(pastModel().Score(f, nil)).Sent
	rows := must(csv.NewReader(bytes.NewReader(pastModel().reasons(f, scores))).ReadAll())
	if header := strings.Join(rows[0], ","); header != "id,score,behaviour,level,log_odds" {
		t.Fatal(header)
	}
	documented := strings.Fields("own_funds imbalance mutual lag quick passed")
	for name := range strings.FieldsSeq("counterparties sum payments one_off most_repeats amount_min amount_max " +
		"reach mass_sum mass_payments time") {
		documented = append(documented, "in_"+name, "out_"+name)
	}
	mean := stat.Mean(scores, nil)
	stated := make(map[int][]string) // reasons by account index
	last, lastOdds := -1, 0.0
	for _, row := range rows[1:] {
		account, known := f.Ledger.Index(row[0])
		score, odds := must(strconv.ParseFloat(row[1], 64)), must(strconv.ParseFloat(row[4], 64))
		if !known || score != scores[account] || score <= mean || odds < 0.05 {
			t.Errorf("%q: the score is %v, and the mean %v", row, scores[account], mean)
		}
		if !slices.Contains(documented, row[2]) || (row[3] != "high" && row[3] != "low") {
			t.Errorf("%q has an unknown behaviour or level", row)
		}
		if (account == last && odds > lastOdds) || (last >= 0 && score > scores[last]) {
			t.Errorf("%q is out of order", row)
		}
		if slices.ContainsFunc(stated[account], func(s string) bool { return strings.HasPrefix(s, row[2]+" ") }) {
			t.Errorf("%q is repeated", row)
		}
		stated[account] = append(stated[account], row[2]+" "+row[3])
		last, lastOdds = account, odds
	}
	found := 0
	for mule := range mules {
		if stated[mule] != nil && stated[mule][0] == "quick high" {
			found++
		}
	}
	if found < mules*8/10 {
		t.Errorf("the first reason is quick for %d of %d mules: %v", found, mules, stated)
	}
}
