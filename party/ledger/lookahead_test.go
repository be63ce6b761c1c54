package ledger

import (
	"strings"
	"testing"
)

// Looking ahead for the decimal mark must not overwrite the current row's kind column.
func TestLookAheadKeepsTheRow(t *testing.T) {
	for _, before := range []int{0, 300} {
		rows := strings.Repeat("x;bob;a;alice;1;rent\n", before) + "w;bob;a;alice;9.000;wages\nx;bob;a;alice;1,50;rent\n"
		l, err := readFiles(Rules{Reconcile: true, LeaveOut: []string{"wages"}}, "alice", []string{"alice", "bob"},
			File{Data: []byte("id,risk_score\na,0\n")},
			File{Data: []byte("id_source;bank_source;id_destination;bank_destination;amount;kind\n" + rows)})
		if err != nil || !l.Edges[0].LeftOut || l.Edges[0].Amount.Float() != 9000 {
			t.Errorf("after %d rows: %+v, %v", before, l, err)
		}
	}
}
