package analysis_test

import (
	"fmt"
	"log"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
)

// This example computes a bank's local baseline: the scores it would get if all payers at other
// banks had a score of 0.
func Example() {
	files := ledger.Files{
		Accounts: ledger.File{Data: []byte("id,risk_score\nmule,0.9\nshop,0\n")},
		Transactions: ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\n" +
			"mule,alice,shop,alice,300\n" +
			"b1,bob,shop,alice,100\n")},
	}
	banks := []string{"alice", "bob"}
	l, err := files.Read(ledger.Rules{OwnFunds: true, Outside: true}, "alice", banks)
	if err != nil {
		log.Fatal(err)
	}
	result := analysis.Alone(l, banks, []float64{0.8})
	for _, a := range result.Accounts {
		fmt.Printf("%d. %s: %.2f (%s)\n", a.Rank, a.ID, a.Final, a.List)
	}
	for _, p := range result.Payers("shop", 5)[0] {
		fmt.Printf("%s at %s paid %.0f %%\n", p.Name, p.Bank, 100*p.Share)
	}
	// Output:
	// 1. mule: 0.90 (known)
	// 2. shop: 0.54 (new)
	// mule at alice paid 75 %
	// b1 at bob paid 25 %
}
