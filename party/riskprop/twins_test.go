package riskprop

import (
	"context"
	"errors"
	"math"
	"sync"
	"testing"

	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
)

// pausedTwin starts a second copy of alice with the same state folder, on the current log, and
// pauses it before its first write. The returned function resumes the twin and waits for it to end.
// If onSent is not nil, the twin calls it whenever it has finished sending in a round.
func (b *banks) pausedTwin(t *testing.T, ctx context.Context, file string, onSent func()) (finish func() attempt) {
	t.Helper()
	paused, resumed, ended := make(chan struct{}), make(chan struct{}), make(chan attempt, 1)
	pause := sync.OnceFunc(func() {
		close(paused)
		<-resumed
	})
	observe := func(e node.Event) {
		if e.Kind == node.CaughtUp {
			pause()
		}
		if e.Kind == node.Sent && onSent != nil {
			onSent()
		}
	}
	go func() { ended <- b.runParty(ctx, "alice", file, func(r *run) { r.trace.Observe = observe }) }()
	select {
	case <-paused:
	case a := <-ended:
		t.Fatalf("the twin ended before its first write: %v", a.err)
	}
	return func() attempt {
		close(resumed)
		return <-ended
	}
}

// The servers show two running copies of alice different histories. Once one copy has reached the
// round seal-keys or a later round, the other must write nothing in seal-keys.
func TestTwinOnAnotherHistoryWritesNothing(t *testing.T) {
	for _, reached := range []string{"seal-keys", "candidates"} {
		b := newBanks(t)
		b.write(t, "run.yaml", testAlerts)
		b.interrupt(t, "run.yaml", "seal-keys")
		b.remove(t, "*.watermark") // as if no party had begun that round yet
		fork := b.store
		before := len(fork.Records())
		ctx, cancel := context.WithCancel(t.Context())
		finish := b.pausedTwin(t, ctx, "run.yaml", cancel)

		b.store = mem.NewStore()
		// The first round has no fresh randomness, so the histories need other data.
		b.writeData(t, "charlie", "acc-c2,0.5\n", "id_source,bank_source,id_destination,bank_destination,amount\n")
		b.interrupt(t, "run.yaml", reached)
		err := finish().err
		cancel()
		if written := len(fork.Records()) - before; written != 0 {
			t.Errorf("first copy in %s: the twin wrote %d records", reached, written)
		}
		if reached == "seal-keys" && !errors.Is(err, party.ErrSplit) {
			t.Errorf("the twin ended with %v, want %v", err, party.ErrSplit)
		}
	}
}

// A twin that has fallen behind on the same log catches up, and finishes the session after the
// first copy has stopped. The rounds include fresh randomness, withheld parts and the first scores.
func TestLaggingTwinFinishes(t *testing.T) {
	for _, c := range []struct{ twin, first string }{
		{"seal-secrets", "candidates"},
		{"challenge", "check"},
		{"scores.0.0", "final"},
		{"mask", "open"},
	} {
		if long.Sampled() && c.twin != "challenge" && c.twin != "scores.0.0" {
			continue
		}
		b := newBanks(t)
		b.write(t, "run.yaml", testAlerts)
		b.stopIn(t, "run.yaml", c.twin)
		finish := b.pausedTwin(t, t.Context(), "run.yaml", nil)
		b.stopIn(t, "run.yaml", c.first)

		var twin attempt
		var running sync.WaitGroup
		running.Go(func() { twin = finish() })
		ended := b.runParties(t, t.Context(), map[string]string{"bob": "run.yaml", "charlie": "run.yaml"}, nil)
		running.Wait()
		if err := errors.Join(twin.err, ended["bob"].err, ended["charlie"].err); err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if got, want := twin.run.outcome.Transcript, ended["bob"].run.outcome.Transcript; got != want {
			t.Errorf("%+v: the twin's transcript is %s, want %s", c, got, want)
		}
		want := (0.062590817263 + 0.875204619537) / 2
		if got := ended["bob"].run.outcome.Result.Accounts[0].Final; !(math.Abs(got-want) <= 1e-3) {
			t.Errorf("%+v: bob's score is %v, want %v", c, got, want)
		}
	}
}
