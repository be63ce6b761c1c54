package logadmin_test

import (
	"crypto/sha256"
	"os"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// A part that no other member has read is missing. That causes a warning, unless an earlier backup
// holds the part.
func TestMissingPartWithoutReceipt(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newSite(t).start()
	s.Configure("oscar")
	s.Configure("alice")
	s.Configure("bob")
	at := schema.Slot{Session: "s", Proto: schema.Propagate, To: schema.All, From: "bob", Part: schema.HeadPart}
	head := schema.Head{Parts: []schema.Ref{schema.NewRef("alice", []byte("x"))}}
	const part = "risk.s.propagate.0.alice.bob.0"
	s.must(s.openAs("bob").Append(t.Context(), at.Subject(), schema.SignHead(at, head, clitest.SigningKey(t, "bob"))))
	s.Settle()
	wantWarning := func(got clitest.Outcome) {
		t.Helper()
		if got.Status != cli.StatusOK || !strings.Contains(got.Stdout+got.Stderr, part) {
			t.Errorf("want a warning about %s: %+v", part, got)
		}
	}
	wantWarning(s.run("doctor", "--config=alice.yaml"))
	wantWarning(s.log(cli.StatusOK, "check"))
	for range 2 {
		wantWarning(s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1"))
	}
	if all := s.backups(); len(all) != 1 {
		t.Errorf("pruning has stopped: %q", all)
	}
	s.lose("store")
	wantWarning(s.log(cli.StatusOK, "restore", "--from=backups"))

	s.Configure("bob")
	s.must(s.openAs("bob").Append(t.Context(), part, []byte("x")))
	s.log(cli.StatusOK, "backup", "--out=backups")
	s.log(cli.StatusOK, "check", "--from="+s.backups()[0]) // a later backup is no evidence of a loss
	s.lose(storedStreams + "RISK-PARTS-bob")
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error { return jet.Prepare(t.Context(), nc, log) })
	for range 2 {
		s.log(cli.StatusEnded, "backup", "--out=backups")
	}
	s.log(cli.StatusEnded, "check", "--from=backups")
	s.log(cli.StatusEnded, "check", "--from="+s.backups()[2])
	s.lose("store")
	s.log(cli.StatusEnded, "restore", "--from=backups")
	s.log(cli.StatusOK, "restore", "--from="+s.backups()[1])
}

// alice withholds her broadcast until all heads have arrived. bob's claim that the round is complete
// must not make that part count as lost.
func TestFalseReceiptForAWithheldPart(t *testing.T) {
	t.Parallel()
	s := newSite(t).start()
	s.Configure("oscar")
	sign := func(name string, round int, head schema.Head) [32]byte {
		s.Configure(name)
		at := schema.Slot{Session: "s", Proto: schema.Keygen, Round: round, To: schema.All, From: name,
			Part: schema.HeadPart}
		data := schema.SignHead(at, head, clitest.SigningKey(t, name))
		s.must(s.openAs(name).Append(t.Context(), at.Subject(), data))
		s.Settle()
		return sha256.Sum256(data)
	}
	digests := [][32]byte{
		sign("alice", 0, schema.Head{Parts: []schema.Ref{schema.NewRef(schema.All, []byte("x"))}}),
		sign("bob", 0, schema.Head{}),
		sign("charlie", 0, schema.Head{}),
	}
	sign("bob", 1, schema.Head{Transcript: schema.NextTranscript([32]byte{}, 0, digests)})
	for _, got := range []clitest.Outcome{
		s.run("doctor", "--config=charlie.yaml"),
		s.run("log", "check", "--config=oscar.yaml"),
		s.run("log", "backup", "--config=oscar.yaml", "--out=backups"),
	} {
		if got.Status != cli.StatusOK || strings.Contains(got.Stdout+got.Stderr, "all.alice.0") {
			t.Errorf("want no complaint about alice's part: %+v", got)
		}
	}
}

// A restore that rebuilds the common stream omits its invalid records. The restored log must still
// count as a continuation of its backup.
func TestRebuildAfterAnInvalidHead(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s, sessions := newSite(t).start(), testbed.NewSessions(t)
	s.Configure("oscar")
	s.Configure("bob")
	if !s.dialRaw("bob").store(rawRecord{subject: "heads.RISK.risk.s.keygen.0.all.bob.head"}) {
		t.Fatal("the server has refused an empty head")
	}
	s.Settle()
	sessions.BeginKeys()
	sessions.Play(testbed.Everybody(1))
	s.Publish(sessions)
	detach(s.Site, "bob")
	s.must(s.openAs("bob").Append(t.Context(), "risk.s.keygen.1.all.bob.head", []byte("x")))
	s.log(cli.StatusOK, "backup", "--out=backups")
	old := s.backups()[0]
	s.lose("store")
	s.log(cli.StatusOK, "restore", "--from=backups")
	s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	if _, err := os.Stat(old); err == nil {
		t.Error("the restored log does not continue its backup")
	}
}
