package convert_test

import (
	"regexp"
	"strings"
	"testing"
)

func TestTinyAmounts(t *testing.T) {
	advice := regexp.MustCompile(`(currency: \w+) and (rates: \{.*?\})`)
	for _, c := range []struct {
		rows, message string
		refused       bool
		scaled        float64
	}{
		{"1,2,0.00001 / 1,3,2e-6 / 1,4,0 / 1,5,0.5", `to 0: 2, the first in t1.csv:2 ("0.00001")`, false, 500_012},
		{"1,2,0.00001", "rounds to 0: 1", true, 10},
	} {
		table := lines("f,t,x / " + c.rows)
		o := prepare(t, bareMap, table)
		keys := advice.FindStringSubmatch(o.said())
		if (o.err != nil) != c.refused || keys == nil || !strings.Contains(o.said(), c.message) {
			t.Fatalf("%s: %s", c.rows, o.said())
		}
		o = prepare(t, bareMap+keys[1]+"\n"+keys[2], table)
		o.wantSum(t, c.scaled)
		o.wantSilence(t)
	}
	prepare(t, bareMap, lines("f,t,x / 1,2,0.0001 / 1,3,0.00000")).wantSilence(t)
}
