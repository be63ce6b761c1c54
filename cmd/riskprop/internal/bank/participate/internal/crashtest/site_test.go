package crashtest_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

const (
	month        = "2025-01"
	firstAttempt = "run-" + month

	template = `version: 5
kind: propagate
session: run-MONTH
key_bits: 256
periods: 1
iterations: 1
delta: 0.8
alert_share: 0.5
covers: MONTH
max_runs: 1
`
	mapping = `version: 1
transactions: {source: payer, source_bank: from, destination: payee, destination_bank: to, amount: amount, time: date}
accounts: {id: id, score: score}
time: {layout: YYYY-MM-DD, period: month}
`
)

var banks = []string{"alice", "bob", "charlie"}

// runner runs bank's side of the session in dir, after passing its party to connect.
type runner func(ctx context.Context, dir folder, bank string, connect func(*riskprop.Party)) error

// site is a consortium with an empty log. Each history begins with a copy of its files.
type site struct {
	folder
	t      *testing.T
	run    runner
	files  folderCopy // set by explore
	log    string
	roster *schema.Roster
	plain  map[string][]ledger.Score // expected scores, by bank
}

func newSite(t *testing.T, run runner) *site {
	if !exhaustive() { // otherwise the test measures the process's CPU time
		t.Parallel()
	}
	s := &site{folder: folder(t.TempDir()), t: t, run: run, plain: make(map[string][]ledger.Score)}
	s.invite()
	for _, bank := range banks {
		s.export(bank)
		s.prepare(bank, "pooled")
	}
	clitest.MustRun(t, "plain", "--data", s.path("pooled"), "--out", s.path("plain"), "--iterations=1",
		"--key-bits=256", "--alert-share=0.5")
	for _, bank := range banks {
		s.plain[bank] = readScores(t, s.path("plain/"+bank+"/scores.csv"))
	}
	m, err := riskprop.LoadMonth(s.path("alice/config.yaml"), month)
	clitest.Check(t, err)
	s.log = m.Config.Log
	s.roster = m.Config.Invitation.Consortium().Roster()
	return s
}

// invite creates the parties and their log, whose server is stopped again.
func (s *site) invite() {
	t := s.t
	server, err := natsserver.Start(natsserver.Config{Name: "test", StoreDir: s.path("store"),
		Port: clitest.FreePorts(t, 1)})
	clitest.Check(t, err)
	defer server.Shutdown()
	s.write("template.yaml", template)
	operator := "--config=" + s.path("operator")
	invite := []string{"invite", operator, "--shared-account", "--server", server.URL(),
		"--session", s.path("template.yaml")}
	roles := map[string]string{"operator": "operator", "auditor": "auditor",
		"alice": "member", "bob": "member", "charlie": "member"}
	for name, role := range roles {
		clitest.MustRun(t, "init", name, "--dir", s.path(name), "--role", role)
		invite = append(invite, s.path(name+"/"+name+".pub.yaml"))
	}
	clitest.MustRun(t, invite...)
	fingerprint := strings.TrimSpace(clitest.MustRun(t, "invite", operator, "--quiet"))
	for _, name := range append([]string{"auditor"}, banks...) {
		clitest.MustRun(t, "join", s.path("operator/invitation.txt"), "--fingerprint", fingerprint,
			"--config", s.path(name))
	}
	clitest.MustRun(t, "log", "create", operator, "--quota=0.1")
}

// export writes bank's export. Each bank has four accounts with distinct scores, and each of them
// pays one account at each other bank.
func (s *site) export(bank string) {
	const accounts = 4
	customers, payments := "id,score\n", "date,payer,from,payee,to,amount\n"
	for f, from := range banks {
		for i := range accounts {
			if from == bank {
				customers += fmt.Sprintf("%s-%d,0.%d%d\n", bank, i, 2*i+1, f)
			}
			for _, to := range banks {
				if from != to && (from == bank || to == bank) {
					payments += fmt.Sprintf("%s-%02d,%s-%d,%[3]s,%[5]s-%[6]d,%[5]s,%[7]d\n",
						month, 1+9*i, from, i, to, (i+1)%accounts, 500+70*i+13*f)
				}
			}
		}
	}
	s.write(bank+"/mapping.yaml", mapping)
	s.write(bank+"/exports/"+month+"/customers.csv", customers)
	s.write(bank+"/exports/"+month+"/payments.csv", payments)
}

// prepare converts bank's export, and writes the data into the folder out.
func (s *site) prepare(bank, out string) {
	clitest.MustRun(s.t, "prepare", "--bank", bank, "--month", month, "--out", s.path(out),
		"--map", s.path(bank+"/mapping.yaml"), "--invitation", s.path("operator/invitation.txt"),
		s.path(bank+"/exports/"+month))
}

func (s *site) write(name, text string) {
	clitest.Check(s.t, os.MkdirAll(filepath.Dir(s.path(name)), 0o700))
	clitest.Check(s.t, os.WriteFile(s.path(name), []byte(text), 0o600))
}

func readScores(t *testing.T, path string) []ledger.Score {
	t.Helper()
	data, err := os.ReadFile(path)
	clitest.Check(t, err)
	scores, err := ledger.ParseScores(ledger.File{Name: path, Data: data})
	clitest.Check(t, err)
	return scores
}
