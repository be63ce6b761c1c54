package ledger

import "testing"

func TestIDsDifferingOnlyInCase(t *testing.T) {
	read := func(reconcile bool, accounts, rows string) (*Ledger, error) {
		return readFiles(Rules{Reconcile: reconcile}, "alice", []string{"alice", "bob"},
			File{Data: []byte("id,risk_score\n" + accounts)},
			File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" + rows)})
	}
	const lower, upper = "b1,bob,aB,alice,1\n", "B1,bob,aB,alice,2\n"
	for _, rows := range []string{lower + upper, upper + lower} {
		l, err := read(true, "aB,0\nAb,0\n", rows)
		if err != nil || len(l.Edges) != 1 || l.Edges[0].Source.ID != "B1" || l.Edges[0].Amount.Float() != 3 {
			t.Errorf("%q: %+v, %v", rows, l, err)
		}
	}
	for _, reconcile := range []bool{false, true} {
		if _, err := read(reconcile, "a1,0\nA1,1\n", ""); (err != nil) != reconcile {
			t.Errorf("own twins with Reconcile %v: %v", reconcile, err)
		}
	}
}
