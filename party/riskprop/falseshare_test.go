package riskprop

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/internal/evidence"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/session"
)

// startLying runs alice's side of a session with alerts in the background, and corrupts her
// messages in the named round. The returned function waits for her to end.
func (b *banks) startLying(t *testing.T, name string) (wait func()) {
	t.Helper()
	b.write(t, "run.yaml", testAlerts)
	alice, log := b.prepared(t, "run.yaml"), b.store.Open(nil)
	setup, err := alice.setup(t.Context(), log)
	if err != nil {
		t.Fatal(err)
	}
	first, err := propagate.Start(setup)
	if err != nil {
		t.Fatal(err)
	}
	first = partytest.Cheat(first, func(round string, chunk party.Chunk) party.Chunk {
		if round == name {
			chunk.Data = bytes.Clone(chunk.Data)
			chunk.Data[len(chunk.Data)/2] ^= 1
		}
		return chunk
	})
	machine, err := party.NewMachine(alice.logSession(), alice.identity, setup.Input(), first)
	if err != nil {
		t.Fatal(err)
	}
	var lying sync.WaitGroup
	lying.Go(func() {
		_, _ = node.Run(t.Context(),
			node.Config{Log: log, Roster: alice.roster(), Machine: machine, Logger: zerolog.Nop()})
	})
	return lying.Wait
}

// Alice sends false values in the key generation. On every invocation, the other parties must say
// so and blame nobody, whether they reach the failed check themselves or first read another's
// abort.
func TestFailedVerificationIsFinal(t *testing.T) {
	for _, round := range []string{"moduli", "check"} {
		b := newBanks(t)
		wait := b.startLying(t, round)
		verdicts := make(map[string]party.Verdict)
		for call := range 2 {
			ended := b.runParties(t, t.Context(), map[string]string{"bob": "run.yaml", "charlie": "run.yaml"}, nil)
			for name, a := range ended {
				o := a.run.outcome
				unfitOrAborted := o.Verdict == party.VerdictUnfit || o.Verdict == party.VerdictAborted
				if !unfitOrAborted || o.Culprit != "" || !strings.Contains(o.Reason, "sent false values") {
					t.Errorf("%s, %s, call %d: %+v", round, name, call, o)
				}
				if call > 0 && o.Verdict != verdicts[name] {
					t.Errorf("%s, %s: first %s, then %s", round, name, verdicts[name], o.Verdict)
				}
				verdicts[name] = o.Verdict
			}
		}
		wait()
		if status := b.status(t); status.Name != round || status.Culprit != "" {
			t.Errorf("%s: the session ends in %s, with the culprit %q", round, status.Name, status.Culprit)
		}
	}
}

// Alice sends a corrupted share in the release round. The other parties must fail with the same
// verdict on every invocation and write no scores, and an audit must not confirm any scores.
func TestFalseShareFailsEveryInvocation(t *testing.T) {
	long.Gate(t)
	b := newBanks(t)
	wait := b.startLying(t, "release")
	for call := range 2 {
		for name, a := range b.runParties(t, t.Context(), map[string]string{"bob": "run.yaml", "charlie": "run.yaml"}, nil) {
			_, written := os.Stat(b.path("scores-" + name + "/run"))
			o := a.run.outcome
			if o.Verdict != party.VerdictUnfit || o.Excluded != nil || !errors.Is(written, fs.ErrNotExist) {
				t.Errorf("%s, call %d: %+v, scores: %v", name, call, o, written)
			}
		}
	}
	wait()
	if status := b.status(t); status.State != session.Failed || status.Culprit != "" {
		t.Errorf("status %s, culprit %q", status.State, status.Culprit)
	}

	alice, log := b.prepared(t, "run.yaml"), b.store.Open(nil)
	file, reader := b.path("bob.rplog"), evidence.Reader{Log: log, Name: "bob"}
	sessions := []party.Session{alice.logSession()}
	err := evidence.Write(t.Context(), file, alice.Consortium, reader, sessions, func(int64) {})
	if err != nil {
		t.Fatal(err)
	}
	b.write(t, "stored.csv", "id,initial_score,final_score\nacc-b1,0.0625,0.5\n")
	report, err := audit.Verify(t.Context(),
		audit.Options{Files: []string{file}, Config: b.path("bob.yaml"), As: "bob", Scores: b.path("stored.csv")})
	if !errors.Is(err, audit.ErrRefuted) {
		t.Fatal(err)
	}
	if s := report.Sessions[0]; !s.Holds || s.State != session.Failed || s.Without != nil || s.Bank.Difference != "" {
		t.Errorf("%+v", s)
	}
}
