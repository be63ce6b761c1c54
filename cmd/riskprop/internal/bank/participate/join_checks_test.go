package participate_test

import (
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

const sentInvitation = "operator/invitation.txt"

// replaceBob removes the paths in lost, gives bob a new identity, and issues an invitation with it.
func (l *league) replaceBob(from string, lost ...string) (fingerprint string) {
	for _, file := range lost {
		clitest.Check(l.t, os.RemoveAll(l.path(file)))
	}
	clitest.MustRun(l.t, "init", "bob", "--dir", l.path("bob"))
	return l.invite(append(l.publicFiles(founders()...), "--from", from)...)
}

func warnsOf(t *testing.T, got clitest.Outcome, term string) bool {
	warnings := decoded[struct{ Warnings []config.TermWarning }](t, got.Stdout).Warnings
	return slices.ContainsFunc(warnings, func(w config.TermWarning) bool {
		return w.Term == term && strings.Contains(got.Stderr, w.Detail)
	})
}

func TestJoinRefusesForeignKeys(t *testing.T) {
	t.Parallel()
	l := newLeague(t)
	clitest.MustRun(t, "init", "bob", "--dir", l.path("other"))
	l.invite(append(l.publicFiles("alice", "charlie"), l.path("other/bob.pub.yaml"), "--from=2025-11")...)
	fingerprint := l.invite(append(l.publicFiles(founders()...), "--from=2025-12")...)
	before := l.files(".")
	l.joinWith(cli.StatusFailed, "bob", sentInvitation, fingerprint, "--accept")
	l.joinWith(cli.StatusFailed, "bob", sentInvitation, fingerprint, "--accept",
		"--former", l.path("alice/alice.pub.yaml"))
	if got := l.joinWith(cli.StatusOK, "alice", sentInvitation, fingerprint, "--dry-run"); !warnsOf(t, got, "keys") {
		t.Errorf("alice is not warned: %+v", got)
	}
	if !maps.Equal(before, l.files(".")) {
		t.Error("files have changed")
	}

	// Install the invalid invitation directly, since release 0.3.0 would have accepted it.
	good := l.read("bob/accepted-invitation.txt")
	l.write("bob/accepted-invitation.txt", l.read(sentInvitation))
	l.serve()
	type finding struct{ Check, Verdict string }
	findings := decoded[struct{ Findings []finding }](t, l.runAs("bob", "doctor", "--json").Stdout).Findings
	if !slices.Contains(findings, finding{"own keys", "unknown"}) {
		t.Errorf("doctor finds %+v", findings)
	}

	// The operator recovers using a member's copy of the valid invitation.
	l.write("bob/accepted-invitation.txt", good)
	l.write("operator/accepted-invitation.txt", good)
	l.join(l.amend("2025-11", "0.8", "0.5"), founders()...)
}

func TestJoinAfterLosses(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	identity := []string{"bob/identity.yaml", "bob/bob.pub.yaml"}
	l.join(l.replaceBob("2025-02", identity...), "bob")
	l.join(l.replaceBob("2025-03", identity...), "bob")

	l.replaceBob("2025-04", identity...)
	l.write("unused.pub.yaml", l.read("bob/bob.pub.yaml"))
	fingerprint := l.replaceBob("2025-04", identity...)
	l.joinWith(cli.StatusFailed, "bob", sentInvitation, fingerprint, "--accept")
	l.joinWith(cli.StatusOK, "bob", sentInvitation, fingerprint, "--accept", "--former", l.path("unused.pub.yaml"))
	l.join(l.amend("2025-05", "0.8", "0.5"), "bob")

	got := l.joinWith(cli.StatusOK, "bob", sentInvitation, l.replaceBob("2025-06", "bob"))
	if !warnsOf(t, got, "own_keys") {
		t.Errorf("no warning without the folder: %+v", got)
	}
	l.join(l.amend("2025-07", "0.8", "0.6"), "alice", "bob", "charlie", "auditor")
}

func TestCommandsStateTheSessionsThreshold(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	five := append(founders(), "dora", "erin")
	for _, name := range five[3:] {
		clitest.MustRun(t, "init", name, "--dir", l.path(name))
	}
	l.invite(append(l.roster(five...), "--from=2025-02")...)
	type report struct {
		Fingerprint, Digest string
		Thresholds          []config.MonthlyThreshold
	}
	want := report{Fingerprint: l.amend("2025-03", "periods", "threshold: 1\nperiods")}
	want.Digest = l.config("operator").Invitation.Digest()
	want.Thresholds = []config.MonthlyThreshold{
		{Months: config.Months{Until: "2025-01"}, Threshold: 1, Members: founders()},
		{Months: config.Months{From: "2025-02", Until: "2025-02"}, Threshold: 2, Members: five},
		{Months: config.Months{From: "2025-03"}, Threshold: 1, Members: five},
	}
	joined := l.joinWith(cli.StatusOK, "alice", sentInvitation, want.Digest, "--accept")
	if !warnsOf(t, joined, "threshold") {
		t.Errorf("no warning: %+v", joined)
	}
	for _, call := range [][]string{
		{"operator", "invite", "--verbose"}, {"alice", "doctor"},
		{"bob", "join", l.path(sentInvitation), "--fingerprint", want.Digest, "--accept"},
	} {
		threshold := "2025-03 on:\n  Banks: alice, bob, charlie, dora and erin. Any 2 "
		if call[1] == "doctor" {
			threshold = "2025-03 on, any 2 "
		}
		fingerprint := want.Digest
		if call[1] == "invite" {
			fingerprint = want.Fingerprint
		}
		text := l.runAs(call[0], call[1:]...).Stdout
		got := decoded[report](t, l.runAs(call[0], append(call[1:], "--json")...).Stdout)
		if !reflect.DeepEqual(got, want) || !strings.Contains(text, fingerprint) ||
			!strings.Contains(text, threshold) || strings.Count(text, "any 3 members") > 1 {
			t.Errorf("%s: %+v\n%s", call[1], got, text)
		}
	}
	text := clitest.MustRun(t, "consortium", "--json", "--fingerprint", l.path(sentInvitation))
	if decoded[struct{ Threshold int }](t, text).Threshold != 1 {
		t.Errorf("consortium: %s", text)
	}

	// A session file also overrides the threshold of a consortium file.
	alice := l.config("alice")
	l.write("plain/consortium.yaml", string(alice.Invitation.Consortium().Marshal()))
	l.write("plain/config.yaml", "version: 1\nname: alice\nidentity: ../alice/identity.yaml\n"+
		"consortium: consortium.yaml\nca: ../nats/ca.pem\nservers:\n  - "+alice.Servers[0]+"\n")
	text = l.runAs("plain", "doctor", "--session", l.path("changed.yaml@2025-03")).Stdout
	if !strings.Contains(text, "any 2 of") {
		t.Errorf("doctor with a session file: %s", text)
	}

	// "riskprop check" bases its estimates on the given month's members and threshold.
	keyBytes := func(month string) string {
		dir := "alice/data/" + month + "/alice/"
		for _, file := range []string{store.AccountsFile, store.TransactionsFile} {
			l.write(dir+file, fileText(t, "../../../testdata/releases/v0.3.0/invited/alice/data/2025-01/alice/"+file))
		}
		got := l.runAs("alice", "check", "--json", "--session", l.path(sentInvitation)+"@"+month)
		return regexp.MustCompile(`"key_bytes":\d+`).FindString(got.Stdout)
	}
	ofFive := keyBytes("2025-01")
	l.write("alice/accepted-invitation.txt", l.read("charlie/accepted-invitation.txt"))
	if ofThree := keyBytes("2025-01"); ofThree == "" || ofThree != ofFive {
		t.Errorf("January's key: %s, and %s after later editions", ofThree, ofFive)
	}
}
