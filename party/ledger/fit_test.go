package ledger

import (
	"strings"
	"testing"
)

func TestCheckMonth(t *testing.T) {
	const october, november, december = "2026-10-31", "2026-11-03T10:00", "2026-12-01"
	for name, c := range map[string]struct {
		rows           map[string]int // row count by date
		refused, warns bool
	}{
		"the month":             {rows: map[string]int{november: 300}},
		"stray rows":            {rows: map[string]int{october: 9, november: 300, december: 9, "2062-11-03": 1}},
		"a look-back":           {rows: map[string]int{"2026-09-01": 400, october: 500, november: 251}},
		"no dates":              {rows: map[string]int{"": 300}},
		"some without a date":   {rows: map[string]int{"": 300, october: 5}, refused: true},
		"the month before":      {rows: map[string]int{october: 50}, refused: true},
		"mostly that":           {rows: map[string]int{october: 300, november: 150}, refused: true},
		"the month after":       {rows: map[string]int{november: 50, december: 300}, refused: true},
		"a later look-back":     {rows: map[string]int{october: 300, november: 300, december: 200}, refused: true},
		"last year":             {rows: map[string]int{"2025-11-03": 300}, refused: true},
		"unreadable":            {rows: map[string]int{"31.10.2026": 300, october: 1}, warns: true},
		"wrong, few unreadable": {rows: map[string]int{"2026-11-31": 3, october: 300}, refused: true, warns: true},
	} {
		text := paymentHeader + ",Date\n"
		for date, count := range c.rows {
			text += strings.Repeat("x,b,z,a,1,"+date+"\n", count)
		}
		files := paymentFiles("id,risk_score\nz,0\n", text)
		files.Margin = File{"M.csv", []byte(paymentHeader + ",date\n" + strings.Repeat("y,b,z,a,1,"+december+"\n", 999))}
		for _, rules := range []Rules{{}, {Reconcile: true, Compact: true}, {Reconcile: true, Itemize: true}} {
			l, err := files.Read(rules, "a", []string{"a", "b"})
			if err != nil {
				t.Fatal(err)
			}
			err, warnings := l.CheckMonth("2026-11"), l.SessionWarnings("2026-11")
			if (err != nil) != c.refused || (warnings != nil) != c.warns {
				t.Errorf("%s, %+v: %v, %q", name, rules, err, warnings)
			}
			for _, covers := range []string{"", "2026-Q4", "2026-11-01 to 2026-12-31"} {
				if l.CheckMonth(covers) != nil || l.SessionWarnings(covers) != nil {
					t.Errorf("%s: %q is taken for a month", name, covers)
				}
			}
		}
	}
}

// MinAmount never excludes own funds or outside income, so these must not suppress the warning that
// most edges are excluded.
func TestMinAmountThatLeavesOutMost(t *testing.T) {
	files := paymentFiles("id,risk_score,own_funds\nz,0,900\ny,0,900\n",
		paymentHeader+"\nx,b,z,a,1\nz,a,x,b,2\nz,a,y,a,3\nw,b,z,a,4\nfar,c,z,a,900\nfar,c,y,a,900\n")
	for least, warns := range map[string]bool{"1": false, "3": false, "4": true, "5": true} {
		rules := Rules{Reconcile: true, OwnFunds: true, Outside: true, MinAmount: money(t, least)}
		l, err := files.Read(rules, "a", []string{"a", "b"})
		if err != nil {
			t.Fatal(err)
		}
		if warnings := l.SessionWarnings(""); (warnings != nil) != warns {
			t.Errorf("with %s: %q", least, warnings)
		}
	}
}
