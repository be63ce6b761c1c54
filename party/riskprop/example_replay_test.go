package riskprop_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"

	"riskprop/party/audit"
	"riskprop/party/riskprop"
	"riskprop/party/session"
)

// printer is an audit.View that prints the sealed messages in which alice sends scores to bob.
type printer struct{}

func (printer) Begin(s *session.Description) { fmt.Println("session", s.ID) }
func (printer) Stage(audit.Stage)            {}

func (printer) Event(e audit.Event) {
	if strings.HasPrefix(e.Name, "scores") && e.From == "alice" && e.To == "bob" {
		fmt.Println(e.Name, e.Kind, e.Phase)
	}
}

// This example replays a run through an audit.View, which receives each record together with the
// resulting session state.
func ExampleAudit_replay() {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	payments := []riskprop.Payment{{FromBank: "alice", From: "1", ToBank: "bob", To: "1", Amount: 9000}}
	accounts := []riskprop.Account{{ID: "1", Score: 0.5}}
	run := riskprop.Local{
		Banks: map[string]riskprop.Data{
			"alice":   riskprop.Records{Accounts: accounts, Payments: payments},
			"bob":     riskprop.Records{Accounts: accounts, Payments: payments},
			"charlie": riskprop.Records{Accounts: accounts},
		},
		Parameters: riskprop.Parameters{KeyBits: 256}, // a test key
		Evidence:   filepath.Join(dir, "run.rplog"),
	}
	if _, err := run.Run(context.Background()); err != nil {
		log.Fatal(err)
	}

	// To read from the servers instead, set Config and Session. For a session that is still
	// running, also set Follow.
	options := riskprop.AuditOptions{Files: []string{run.Evidence}}
	options.Trace.View = printer{}
	if _, err := riskprop.Audit(context.Background(), options); err != nil {
		log.Fatal(err) // on error, the printed events are unverified
	}
	// Output:
	// session propagate
	// scores.0.0 sealed encryption
	// scores.0.1 sealed scores
	// scores.0.2 sealed scores
}
