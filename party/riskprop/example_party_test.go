package riskprop_test

import (
	"context"
	"fmt"
	"log"

	"github.com/nats-io/nats.go"

	"riskprop/party/config"
	"riskprop/party/riskprop"
)

// This example runs one bank's party on a NATS connection supplied by the caller. See cmd/example
// for a program that also creates the identities and the log, and runs the other banks.
func ExampleParty_Run() {
	nc, err := nats.Connect(nats.DefaultURL, nats.MaxReconnects(-1))
	if err != nil {
		log.Fatal(err)
	}
	defer nc.Close()
	session, err := riskprop.Parameters{Covers: "2026-Q4", MaxRuns: 1}.Session("run-1", 1)
	if err != nil {
		log.Fatal(err)
	}
	p := riskprop.Party{
		Conn:    nc,
		Session: session,
		Config: &config.Party{
			Name: "bob", Identity: "bob/identity.yaml", Consortium: "consortium.yaml", SharedAccount: true,
		},
		Data: riskprop.Records{
			Accounts: []riskprop.Account{{ID: "b1", Score: 0.1}},
			Payments: []riskprop.Payment{{FromBank: "alice", From: "a1", ToBank: "bob", To: "b1", Amount: 9000}},
		},
	}
	p.Hooks.Progress = func(e riskprop.Event) { log.Print(e.Text) }
	outcome, err := p.Run(context.Background())
	if err != nil {
		log.Fatal(err)
	}
	for _, account := range outcome.Result.Accounts {
		fmt.Println(account.ID, account.Final)
	}
}
