package learn_test

import (
	"context"
	"fmt"
	"log"

	"riskprop/exampledata"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// A bank trains on the launderers that it has reported, and gets its accounts file with new scores.
func Example() {
	network, err := exampledata.World{}.Generate(exampledata.Size{Banks: 3, Accounts: 4500, Seed: 1})
	check(err)
	banks, err := network.Export(exampledata.Layout{Periods: 1, Days: true, Reported: 0.7})
	check(err)
	bank := banks[0]
	files := ledger.Files{ // config.ReadBank reads them from a folder
		Accounts:     ledger.File{Name: "accounts.csv", Data: bank.Accounts},
		Transactions: ledger.File{Name: "transactions.csv", Data: bank.Transactions},
	}

	features, err := learn.Read(context.Background(), files, bank.Bank)
	check(err)
	labels, err := features.Ledger.ReadLabels(ledger.File{Name: "labels.csv", Data: bank.Labels})
	check(err)
	chosen := features.Select(labels.ByID)
	result, err := features.Train(context.Background(), chosen.Reported, 1)
	check(err)
	rescored, err := features.Ledger.Rescore(files.Accounts, result.Scores)
	check(err)
	files.Accounts = ledger.File{Name: "accounts.csv", Data: rescored}

	fmt.Println(len(result.Scores), "scores from", len(chosen.Reported), "reports")
	fmt.Println("better than a guess:", result.Quality.AveragePrecision > 5*result.Quality.BaseRate)
	// Output:
	// 1500 scores from 9 reports
	// better than a guess: true
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
