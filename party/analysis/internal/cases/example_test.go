package cases_test

import (
	"fmt"

	"riskprop/party/analysis/internal/cases"
	"riskprop/party/ledger"
)

func ExampleFind() {
	payments, err := ledger.Files{
		Accounts: ledger.File{Data: []byte("id,risk_score\nb1,0\nb2,0\n")},
		Transactions: ledger.File{Data: []byte(`id_source,bank_source,id_destination,bank_destination,amount,date
a1,alice,b1,bob,9000,2026-11-03
a1,alice,b2,bob,8000,2026-11-04
b1,bob,c1,charlie,8500,2026-11-06
`)},
	}.Payments("bob")
	if err != nil {
		panic(err)
	}
	for _, c := range cases.Find(payments, []int{0, 1}) {
		fmt.Println(len(c.Alerts), "alerts,", c.When())
		fmt.Println(c.In.Amount, "from", c.Payers[0].ID, "at", c.Payers[0].Bank)
		fmt.Println(c.Out.Amount, "to", c.Payees[0].ID, "at", c.Payees[0].Bank)
	}
	// Output:
	// 2 alerts, 2026-11-03 to 2026-11-06
	// 17000 from a1 at alice
	// 8500 to c1 at charlie
}
