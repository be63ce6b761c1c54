package ledger_test

import (
	"slices"
	"testing"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
)

func TestMinAmount(t *testing.T) {
	read := func(least uint64, periods string) *ledger.Ledger {
		rows := "id_source,bank_source,id_destination,bank_destination,amount,period\n" +
			"x,bob,a,alice,6,0\nx,bob,a,alice,4," + periods + "\n" + // together exactly the minimum amount
			"a,alice,x,bob,9.9999,0\na,alice,b,alice,1,0\n,,a,alice,1,0\no,outside,a,alice,1,0\n"
		rules := ledger.Rules{OwnFunds: true, Outside: true, Reconcile: true, MinAmount: fixed.Units(least)}
		l, err := ledgertest.Read(rules, "alice", []string{"alice", "bob"},
			ledger.File{Data: []byte("id,risk_score\na,0\nb,0\n")}, ledger.File{Data: []byte(rows)})
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	l := read(100_000, "0")
	for _, e := range l.Edges {
		if small := e.Source.ID == "a" && e.Destination.ID != "a"; e.LeftOut != small {
			t.Errorf("%+v", e)
		}
	}
	derived := read(0, "1").OnePeriod().AtLeast(fixed.Units(100_000))
	if !slices.Equal(derived.Edges, l.Edges) || l.Counts.Small != 2 {
		t.Errorf("%d small edges; derived %+v, want %+v", l.Counts.Small, derived.Edges, l.Edges)
	}
}
