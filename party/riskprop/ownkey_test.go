package riskprop

import (
	"errors"
	"iter"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/session"
	"riskprop/schema"
)

const testAlerts = "version: 5\nkind: propagate\nsession: run\nkey_bits: 256\nperiods: 1\ndelta: [0.5]\n" +
	"alert_share: 1\ncovers: Q4\nmax_runs: 1\ndeadline: 2099-01-01T00:00:00Z\n"

// stopIn runs the session in file and stops each party just before it writes its head in the named
// round. It returns that round's number.
func (b *banks) stopIn(t *testing.T, file, name string) int {
	t.Helper()
	return b.stopAt(t, file, name, isHead)
}

func isHead(slot schema.Slot) bool { return slot.Part == schema.HeadPart }
func isAny(schema.Slot) bool       { return true }

// stopAt is like stopIn, but stops each party before the round's first record that matches.
func (b *banks) stopAt(t *testing.T, file, name string, matches func(schema.Slot) bool) int {
	t.Helper()
	stop := errors.New("stop")
	var reached sync.Map // set of round numbers whose round name matches
	b.hook = func(step mem.Step) error {
		slot, _ := schema.ParseSubject(step.Subject)
		if _, there := reached.Load(slot.Round); there && step.Op == mem.Append && matches(slot) {
			return stop
		}
		return nil
	}
	observe := func(e node.Event) {
		if e.Kind == node.Began && e.Name == name {
			reached.Store(e.Round, true)
		}
	}
	for member, a := range b.runParties(t, t.Context(), b.forAll(file), func(r *run) { r.trace.Observe = observe }) {
		if !errors.Is(a.err, stop) {
			t.Fatalf("%s in %s: %v", member, name, a.err)
		}
	}
	b.hook = nil
	for round := range reached.Range {
		return round.(int)
	}
	return 0
}

// status returns the status of the session "run" as an auditor sees it.
func (b *banks) status(t *testing.T) session.Status {
	t.Helper()
	log := b.store.Open(nil)
	found, err := session.Find(t.Context(), log, b.prepared(t, "run.yaml").roster(), "run")
	if err != nil {
		t.Fatal(err)
	}
	machine, err := found[0].Auditor(nil)
	if err != nil {
		t.Fatal(err)
	}
	tracker := session.NewTracker(log, machine, 0, time.Second)
	if err := tracker.Run(t.Context(), zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	return tracker.Status(time.Now())
}

// TestOwnKeyResumesUnlessRolledBack stops all parties in one round of each phase after the key. A
// party must write nothing if the log is then rolled back, and must resume if it is intact.
func TestOwnKeyResumesUnlessRolledBack(t *testing.T) {
	b := newBanks(t)
	// Nothing is ranked unless a bank has more accounts than alerts.
	b.write(t, "run.yaml", strings.Replace(testAlerts, "alert_share: 1", "alert_share: 0.5", 1))
	b.write(t, "bob/accounts.csv", "id,risk_score\nacc-b1,0.062590817263\nacc-b2,0.01\n")
	rounds := []string{"scores.0.0", "masked", "add.3", "rank.1.3", "release"}
	for _, name := range rounds {
		if long.Sampled() && name != "masked" && name != "scores.0.0" {
			continue
		}
		round := b.stopIn(t, "run.yaml", name)
		s := b.status(t)
		if s.Name != name || s.Round != round || len(s.Estimate.Note) > 300 {
			t.Errorf("%s: the status is %d (%s): %s", name, s.Round, s.Name, s.Estimate.Note)
		}
		whole := b.store
		b.rollBack(t, round-1)
		before := len(b.store.Records())
		a := b.runParty(t.Context(), "alice", "run.yaml", func(r *run) { r.rollbackTimeout = 1 })
		if !errors.Is(a.err, party.ErrSplit) || len(b.store.Records()) != before {
			t.Errorf("%s: %d records were written after a rollback: %v", name, len(b.store.Records())-before, a.err)
		}
		b.store = whole
	}
	outcome := b.succeed(t, "run.yaml")["bob"].run.outcome
	want := (0.062590817263 + 0.875204619537) / 2
	if got := outcome.Result.Accounts[0].Final; !(math.Abs(got-want) <= 1e-3) {
		t.Errorf("bob's score is %v, want %v", got, want)
	}
	if outcome.Alerts.Released != 1 || outcome.KeyBits != 256 || len(outcome.Key) != 64 {
		t.Errorf("%+v", outcome)
	}
	s := b.status(t)
	if !strings.Contains(s.Table(false), "add.0 to add.27") {
		t.Errorf("the rounds after the key are not grouped by kind:\n%s", s.Table(false))
	}
}

// garblingRound corrupts the encrypted scores sent to bob, so that one decrypts to a random number.
type garblingRound struct{ party.Round }

func (r garblingRound) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		for chunk, err := range r.Round.Send(s) {
			if r.Plan().Phase == propagate.Encryption && chunk.To == 1 {
				chunk.Data[len(chunk.Data)/2] ^= 1
			}
			if !yield(chunk, err) {
				return
			}
		}
	}
}

func (r garblingRound) Next(in party.Inbox) (party.Round, error) {
	next, err := r.Round.Next(in)
	return garblingRound{next}, err
}

// An out-of-range score fails only the bank that receives it. The log still shows a successful
// session.
func TestOwnKeyKeepsRangeErrorsLocal(t *testing.T) {
	b := newBanks(t)
	b.write(t, "run.yaml", strings.Replace(testAlerts, "alert_share: 1\n", "", 1))
	alice, log := b.prepared(t, "run.yaml"), b.store.Open(nil)
	setup, err := alice.setup(t.Context(), log)
	if err != nil {
		t.Fatal(err)
	}
	first, err := propagate.Start(setup)
	if err != nil {
		t.Fatal(err)
	}
	named := party.Session{Proto: schema.Propagate, ID: "run", Roster: alice.roster()}
	machine, err := party.NewMachine(named, alice.identity, setup.Input(), garblingRound{first})
	if err != nil {
		t.Fatal(err)
	}
	lied := make(chan error)
	go func() { lied <- alice.runNode(t.Context(), log, machine, false) }()
	ended := b.runParties(t, t.Context(), map[string]string{"bob": "run.yaml", "charlie": "run.yaml"}, nil)
	if err := <-lied; err != nil {
		t.Fatal(err)
	}
	if bob := ended["bob"]; party.VerdictOf(bob.err) != party.VerdictRefused || bob.run.outcome.Scores != "" {
		t.Errorf("bob: %v, %+v", bob.err, bob.run.outcome)
	}
	if charlie := ended["charlie"]; charlie.err != nil || charlie.run.outcome.Left != nil {
		t.Errorf("charlie: %v, %+v", charlie.err, charlie.run.outcome)
	}
	if s := b.status(t); s.State != session.Ended {
		t.Errorf("the session is %s: %s", s.State, s.Reason)
	}
}
