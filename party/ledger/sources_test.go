package ledger

import (
	"fmt"
	"slices"
	"testing"
)

// In this ledger, account a has one payer at bob, and b has two. In period 0, a pays e; in period
// 1, a pays d and b pays c.
func TestSources(t *testing.T) {
	l := mustRead(t, "id,risk_score\na,0\nb,0\nc,0\nd,0\ne,0\n", goodHeader+
		"x,bob,a,alice,5,0\nx,bob,a,alice,5,1\nx,bob,b,alice,5,0\ny,bob,b,alice,5,0\n"+
		"b,alice,c,alice,5,1\na,alice,d,alice,5,1\na,alice,e,alice,5,0\n")
	s := l.MatchedSources(l.Compact().Unmatched(), 3)
	var payers []int
	for account := range l.Accounts {
		payers = append(payers, s.Payers(account))
	}
	if want := []int{1, 2, 0, 0, 0}; !slices.Equal(payers, want) {
		t.Errorf("payers %v, want %v", payers, want)
	}
	for _, c := range []struct {
		least, periods, iterations int
		want                       string // whether each of accounts a to e is withheld
	}{
		{0, 2, 1, "[false false false false false]"},
		{1, 2, 1, "[false false false false false]"},
		{2, 2, 1, "[true false false true false]"},
		{3, 2, 1, "[true true true true false]"},
		{3, 1, 1, "[true true false false false]"}, // payments in period 1 are ignored
		{2, 1, 2, "[true false false false true]"}, // x's score reaches e via a in the second iteration
	} {
		if got := fmt.Sprint(s.Withheld(c.least, c.periods, c.iterations)); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
