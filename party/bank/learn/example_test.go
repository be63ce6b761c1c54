package learn_test

import (
	"bytes"
	"context"
	"fmt"
	"log"

	"riskprop/exampledata"
	"riskprop/party/bank/learn"
	"riskprop/party/ledger"
)

// This example trains a model on the accounts a bank has reported, stores it, and updates the
// scores in the accounts file.
func Example() {
	network, err := exampledata.World{}.Generate(exampledata.Size{Banks: 3, Accounts: 3000, Seed: 1})
	check(err)
	banks, err := network.Export(exampledata.Layout{Periods: 1, Days: true, Reported: 0.9})
	check(err)
	bank := banks[0]
	files := ledger.Files{ // config.ReadBank loads these files from a folder
		Accounts:     ledger.File{Name: "accounts.csv", Data: bank.Accounts},
		Transactions: ledger.File{Name: "transactions.csv", Data: bank.Transactions},
	}

	features, err := learn.Read(context.Background(), files, bank.Bank)
	check(err)
	journal := ledger.ReadJournal(ledger.File{Name: "labels.csv", Data: bank.Labels}, ledger.JournalFormat{})
	check(journal.Err())
	labels := journal.Labels(features.Ledger)
	chosen := features.Select(labels.ByID)
	history, err := learn.NewHistory([]learn.Month{{Features: features, Labels: labels}})
	check(err)
	scoring, err := learn.Pipeline{Seed: 1, Judge: true}.Run(context.Background(), history)
	check(err)

	var secret bytes.Buffer // a model reveals which accounts were reported
	check(scoring.Model.Encode(&secret))
	stored, err := learn.ParseModel(ledger.File{Name: "model.json", Data: secret.Bytes()})
	check(err)
	result, err := stored.Score(features, chosen.Reported) // for a later month, pass its features and nil
	check(err)
	// result.Sent has ordinary scores for the reported accounts, whose 1 stays in the bank.
	rescored, err := features.Ledger.RescoreSent(files.Accounts, result.Scores, result.Sent)
	check(err)
	files.Accounts = ledger.File{Name: "accounts.csv", Data: rescored}

	fmt.Println(len(result.Scores), "scores from", len(chosen.Reported), "reports")
	fmt.Println("better than a guess:", result.Quality.AveragePrecision > 5*result.Quality.BaseRate)
	// Output:
	// 1000 scores from 10 reports
	// better than a guess: true
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
