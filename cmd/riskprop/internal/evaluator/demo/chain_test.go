package demo_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

var chainTable = regexp.MustCompile(`(?s)Risk follows the money.*?\n\n`)

// The demo's output and the prompt fit an 80x24 terminal, and the README contains the same table.
func TestChainInReadme(t *testing.T) {
	long.Gate(t)
	readme, err := os.ReadFile("../../../../../README.md")
	clitest.Check(t, err)
	clitest.ChdirTemp(t)
	got := clitest.Run(t, "demo", "--key-bits=512", "--evidence=demo.rplog").Stdout
	if table := chainTable.FindString(got); table == "" || !strings.Contains(string(readme), table) {
		t.Errorf("the README does not have the table of\n%s", got)
	}
	if strings.Count(got, "\n") > 23 || regexp.MustCompile(`.{81}`).MatchString(got) {
		t.Errorf("more than one screen:\n%s", got)
	}
	// The mule's own risk flows back to it through other banks, but the report must attribute its
	// alert to its initial score.
	report := clitest.MustRun(t, "report", "--scores=scores/alice", "--json")
	if !strings.Contains(report, `"fact":"has an initial score of 0.95`) {
		t.Error(report)
	}
}

func TestChainFollowsParameters(t *testing.T) {
	long.Gate(t)
	clitest.ChdirTemp(t)
	clitest.Run(t, "gen", "--out=data", "--accounts=30", "--transactions=60", "--periods=1")
	for flags, want := range map[string]string{
		// The mule starts at 0.95, and is this account's only major payer.
		"--iterations=1 --delta=0.4": `NL-BOB-0008 +0\.00  0\.38\n`,
		"--method=neighbourhood":     `start +end\n(.* 0\.\d\d  [01]\.\d\d\n){4}`,
		"--iterations=1 --data=data": `^$`, // the table is printed only for the built-in example
	} {
		got := clitest.Run(t, strings.Fields("demo --key-bits=512 "+flags)...)
		if got.Status != 0 || !regexp.MustCompile(want).MatchString(chainTable.FindString(got.Stdout)) {
			t.Errorf("%s: %+v", flags, got)
		}
	}
}
