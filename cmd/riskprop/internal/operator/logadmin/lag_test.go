package logadmin_test

import (
	"errors"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// detach stops the common stream from copying member's heads, and deletes the named streams.
func detach(s *testbed.Site, member string, streams ...string) {
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		js, err := jetstream.New(nc)
		if err != nil {
			return err
		}
		common, err := js.Stream(s.T.Context(), log.Name)
		if err != nil {
			return err
		}
		config := common.CachedInfo().Config
		config.Sources = slices.DeleteFunc(config.Sources, func(source *jetstream.StreamSource) bool {
			return source.Name == jet.HeadsStream(log.Name, member)
		})
		if _, err := js.UpdateStream(s.T.Context(), config); err != nil {
			return err
		}
		for _, name := range streams {
			if err := js.DeleteStream(s.T.Context(), name); err != nil {
				return err
			}
		}
		return nil
	})
}

// Commands that read a session fail while one of its signed heads is missing from the common
// stream, unless --ignore-lag names the sender. Other sessions are unaffected, and unsigned heads
// are ignored.
func TestLaggingCommonStream(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s, sessions := newSite(t).start(), testbed.NewSessions(t)
	for name := range s.IDs {
		s.Configure(name)
	}
	s.Write("run.yaml", "version: 1\nkind: propagate\nsession: run-2026\n"+
		"key_session: keys-2026\nperiods: 2\niterations: 2\ndelta: 0.5\ndeadline: 2026-12-31T18:00:00Z\nrules: reference\n")
	sessions.BeginKeys()
	sessions.Play(nil)
	sessions.BeginRun()
	sessions.Play(testbed.Everybody(1))
	const hidden = "risk.run-2026.propagate.0.all.bob.head"
	sessions.Log.Order = slices.DeleteFunc(sessions.Log.Order, func(subject string) bool { return subject == hidden })
	s.Publish(sessions)
	detach(s.Site, "bob")
	bob := s.openAs("bob")
	if err := bob.Append(t.Context(), "risk.keys-2026.keygen.999.all.bob.head", []byte("noise")); err != nil {
		t.Fatal(err)
	}
	if err := bob.Append(t.Context(), hidden, sessions.Log.Records[hidden]); err != nil {
		t.Fatal(err)
	}
	var readers sync.WaitGroup
	for command, ignoring := range map[string]int{
		"audit sessions --config=audrey.yaml":                                  cli.StatusOK,
		"audit export --config=alice.yaml --session=run-2026 --file=run.rplog": cli.StatusOK,
		"audit --config=charlie.yaml --session=run-2026":                       cli.StatusFailed, // unfinished run
		"status --config=bob.yaml --session=run.yaml":                          cli.StatusOK,
	} {
		readers.Go(func() {
			for i, want := range []int{cli.StatusFailed, ignoring} {
				got := s.run(strings.Fields(command + strings.Repeat(" --ignore-lag=bob", i))...)
				if got.Status != want || !strings.Contains(got.Stderr, hidden) {
					t.Errorf("%s, call %d: %+v", command, i, got)
				}
			}
		})
	}
	operator, err := client.Load(t.Context(), s.Path("oscar.yaml"), client.Hooks{})
	clitest.Check(t, err)
	log, done, err := client.Dial(t.Context(), operator.Config, operator.Identity, operator.Logger)
	clitest.Check(t, err)
	defer done()
	err = audit.SaveHeads(t.Context(), operator.Config, log, "RISK", client.Hooks{})
	if !errors.Is(err, client.ErrLagging) {
		t.Errorf("saving the heads: %v", err)
	}
	readers.Wait()
	if got := s.run("audit", "--config=bob.yaml", "--as=bob", "--session=keys-2026"); got.Status != cli.StatusOK {
		t.Errorf("another session: %+v", got)
	}
}

// A member's missing streams cause just a warning if there is no evidence that they ever existed.
func TestMemberWithoutStreams(t *testing.T) {
	t.Parallel()
	s := newSite(t).start()
	s.Configure("oscar")
	s.Configure("audrey")
	detach(s.Site, "bob", "RISK-HEADS-bob", "RISK-PARTS-bob")
	for _, got := range []clitest.Outcome{
		s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1"),
		s.log(cli.StatusOK, "check"),
		s.log(cli.StatusOK, "check", "--from=backups"),
		s.run("audit", "sessions", "--config=audrey.yaml"),
	} {
		if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, "bob") {
			t.Errorf("want a warning: %+v", got)
		}
	}
}

// If a member's streams and the common stream are all lost, the other members' heads still reveal
// the loss.
func TestMemberLostWithoutTrace(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	s.must(os.RemoveAll(s.good))
	detach(s.Site, "bob", "RISK-HEADS-bob", "RISK-PARTS-bob", "RISK")
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		log.Members = []string{"alice", "charlie"}
		return jet.Prepare(t.Context(), nc, log)
	})
	s.log(cli.StatusEnded, "backup", "--out=backups")
	s.log(cli.StatusEnded, "check", "--from=backups")
	s.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error { return jet.Prepare(t.Context(), nc, log) })
	s.log(cli.StatusEnded, "check") // recreating empty streams does not hide the loss
}

// A signed head that its writer stores under another subject, with a header that names the right
// one, is not taken for a lagging head.
func TestForgedSubjectIsNoLag(t *testing.T) {
	t.Parallel()
	s := newSite(t).start()
	s.Configure("audrey")
	s.Configure("bob")
	at := client.NoteSlot("signed", "bob")
	head := schema.SignHead(at, schema.Head{}, clitest.SigningKey(t, "bob"))
	bob := s.dialRaw("bob")
	for _, session := range []string{"other", "\xff"} { // readers ignore the second subject
		headers := "NATS/1.0\r\nNats-Subject: heads.RISK." + at.Subject() + "\r\n\r\n"
		if !bob.store(rawRecord{"heads.RISK.risk." + session + ".keygen.0.all.bob.head", headers, head}) {
			t.Fatalf("the server has refused the session %q", session)
		}
		s.Settle()
		s.mustRun("audit", "sessions", "--config=audrey.yaml")
	}
}
