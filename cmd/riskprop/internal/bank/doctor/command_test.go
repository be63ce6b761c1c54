package doctor_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/bank/doctor"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// TestDoctorCommand checks the exit status and the text and JSON output.
func TestDoctorCommand(t *testing.T) {
	c := testbed.NewSite(t).Start(true)
	c.Configure("alice")
	got := clitest.Run(t, "doctor", "--config=alice.yaml")
	if got.Status != cli.StatusOK || !strings.Contains(got.Stdout, "warning  peers       no other member has written to this log\n                     → run this again") {
		t.Errorf("%+v", got)
	}
	c.Configure("alice", "servers: [tls://127.0.0.1:1]")
	got = clitest.Run(t, "doctor", "--config=alice.yaml", "--json")
	var d doctor.Report
	decoder := json.NewDecoder(strings.NewReader(got.Stdout))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&d); err != nil || got.Status != cli.StatusFailed {
		t.Fatalf("%v %+v", err, got)
	}
	if d.Name != "alice" || d.Role != config.Member || d.Failed != 1 || d.Warnings != 0 || len(d.Findings) < 9 {
		t.Errorf("%+v", d)
	}
	if !strings.HasSuffix(got.Stderr, fmt.Sprintf("riskprop: error: 1 of %d checks failed: start with the first failure\n", len(d.Findings))) {
		t.Error(got.Stderr)
	}
}

// TestDoctorLeaksNoSecrets checks that doctor does not print, log or publish seeds, account data or
// passphrases.
func TestDoctorLeaksNoSecrets(t *testing.T) {
	c := testbed.NewSite(t).Start(true)
	c.Write("passphrase", "a long passphrase\n")
	c.Write("alice/data/accounts.csv", "id,risk_score\nNL-SECRET-0001,0.8125\n")
	c.Write("alice/data/transactions.csv", "id_source,bank_source,id_destination,bank_destination,amount\nNL-SECRET-0001,alice,b,bob,10\n")
	c.Configure("alice", "passphrase_file: passphrase")
	got := clitest.Run(t, "--verbose", "doctor", "--config=alice.yaml", "--json")
	seed, err := os.ReadFile("alice/identity.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, secret, _ := bytes.Cut(bytes.TrimSpace(seed), []byte("seed: "))
	texts := []string{got.Stdout, got.Stderr}
	err = filepath.WalkDir("store", func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		texts = append(texts, string(data))
		return err
	})
	if err != nil || len(secret) != 64 || len(texts) < 4 {
		t.Fatal(err, len(secret), len(texts))
	}
	for _, text := range texts {
		for _, never := range []string{string(secret), "NL-SECRET", "0.8125", "a long passphrase"} {
			if strings.Contains(text, never) {
				t.Errorf("it tells %q", never)
			}
		}
	}
}
