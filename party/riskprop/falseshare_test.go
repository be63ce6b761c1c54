package riskprop

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"sync"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/internal/evidence"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/party/session"
)

// Alice sends a corrupted share in the release round. The other parties must fail with the same
// verdict on every invocation and write no scores, and an audit must not confirm any scores.
func TestFalseShareFailsEveryInvocation(t *testing.T) {
	b := newBanks(t)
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
		if round == "release" {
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
	for call := range 2 {
		for name, a := range b.runParties(t, t.Context(), map[string]string{"bob": "run.yaml", "charlie": "run.yaml"}, nil) {
			_, written := os.Stat(b.path("scores-" + name + "/run"))
			o := a.run.outcome
			if o.Verdict != party.VerdictUnfit || o.Excluded != nil || !errors.Is(written, fs.ErrNotExist) {
				t.Errorf("%s, call %d: %+v, scores: %v", name, call, o, written)
			}
		}
	}
	lying.Wait()
	if status := b.status(t); status.State != session.Failed || status.Culprit != "" {
		t.Errorf("status %s, culprit %q", status.State, status.Culprit)
	}

	file, reader := b.path("bob.rplog"), evidence.Reader{Log: log, Name: "bob"}
	err = evidence.Write(t.Context(), file, alice.Consortium, reader, []party.Session{alice.logSession()}, func(int64) {})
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
