package check

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// TestOutsideIncomeInLaterPeriod checks that a payment from a non-member bank after the session's
// last period is accepted with "outside: ignore" but not with "outside: income".
func TestOutsideIncomeInLaterPeriod(t *testing.T) {
	t.Chdir(t.TempDir())
	session := "version: 4\nkind: propagate\nsession: run\nperiods: 1\ndelta: [0.5]\noutside: "
	for name, text := range map[string]string{
		"alice/accounts.csv": "id,risk_score\na,0.5\n",
		"alice/transactions.csv": "id_source,bank_source,id_destination,bank_destination,amount,period\n" +
			"b,bob,a,alice,5,0\nx,other,a,alice,5,3\n",
		"ignore.yaml": session + "ignore\n",
		"income.yaml": session + "income\n",
	} {
		if err := os.MkdirAll("alice", 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for rule, good := range map[string]bool{"ignore": true, "income": false} {
		stderr := new(bytes.Buffer)
		u := ui.New(io.Discard, stderr, nil)
		err := (Options{Data: flags.Folder("alice"), Session: rule + ".yaml", With: []config.Name{"bob"}}).Run(t.Context(), u)
		if (err == nil) != good {
			t.Errorf("%s: %v\n%s", rule, err, stderr)
		}
	}
}

func TestPlaceholderBankIsNotAPeer(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"/accounts.csv": "id,risk_score\na,0.5\n",
		"/transactions.csv": "id_source,bank_source,id_destination,bank_destination,amount\n" +
			"b,bob,a,alice,5\n(no payer),(outside),a,alice,7\n",
	} {
		if err := os.WriteFile(dir+name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	u := ui.New(io.Discard, io.Discard, nil)
	defaults, _ := termsOf(u, "")
	var r report
	b := bank{name: "alice", folder: dir}
	if err := r.read(u, &b, nil, defaults); err != nil {
		t.Fatal(err)
	}
	if _, err := r.inspect(u, b, true, defaults); err != nil || r.Problems > 0 {
		t.Fatal(r.Messages, err)
	}
	if f := r.Banks[0]; len(f.Peers) != 1 || f.Outside != 7 {
		t.Errorf("peers %v, income from outside %v", f.Peers, f.Outside)
	}
}

// TestProgress checks that a terminal shows a progress message while the data is being read.
func TestProgress(t *testing.T) {
	stdout := new(bytes.Buffer)
	u := ui.New(stdout, io.Discard, nil)
	u.SetLive(true)
	if err := (Options{Data: "../../../../../exampledata/bob"}).Run(t.Context(), u); err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(stdout.String(), "  reading ../../../../../exampledata/bob …") {
		t.Errorf("%q", stdout)
	}
}
