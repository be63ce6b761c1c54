package blackbox_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/keygen"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
)

// twoAttempts runs a small session that finds a modulus on its second attempt, covering every round
// and a repeated search. This depends on the session name, so a protocol change requires choosing a
// new name.
func twoAttempts(t *testing.T, n, threshold int, session string) *partytest.Reference {
	t.Helper()
	c := newConsortium(t, n, threshold, 256)
	c.manifest.Batch, c.manifest.Session = 4, session
	ref, err := partytest.Session{
		Watch:  replaytest.Watch(t),
		Roster: c.roster,
		Start: func(member int) (*party.Machine, error) {
			var id *party.Identity
			if member >= 0 {
				id = c.ids[member]
			}
			return c.machine(t, id, c.manifest), nil
		},
		Result: func(r party.Round) string {
			done := r.(*keygen.Done)
			return fmt.Sprintf("key %x, share %v, %+v", done.ID, done.Share, done.Stats)
		},
	}.Run()
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(ref.Results[0], "{Attempts:2 ") {
		t.Fatalf("session %s ends with %s: it does not need two attempts, choose another name", session, ref.Results[0])
	}
	return ref
}

// TestCrashEverywhere stops a party before and after every operation of a key generation, each time
// in a new session, and restarts it.
func TestCrashEverywhere(t *testing.T) {
	long.Test(t)
	runs, starts, err := twoAttempts(t, 3, 1, "s36").AllCrashes(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d crashes of bob, %d starts in one session", runs, starts)
}

// TestCrashEverywhereWithFiveParties is like TestCrashEverywhere with t = 2, which adds the
// sieve-reduce round. It crashes dave (party 4), who is among the 2t+1 parties that multiply but
// not the t+1 that share units.
func TestCrashEverywhereWithFiveParties(t *testing.T) {
	long.Test(t)
	runs, err := twoAttempts(t, 5, 2, "s47").CrashEverywhere(3, partytest.Recorded, partytest.Stride)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d crashes of dave", runs)
}

// TestTakeOver stops a party before and after each record it writes, while a second instance of
// that party continues.
func TestTakeOver(t *testing.T) {
	long.Test(t)
	ref := twoAttempts(t, 3, 1, "s36")
	runs, err := ref.TakeOver(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("bob's first copy was stopped %d times", runs)
}

// TestTwins runs two instances of every party in random order, using the regression seeds and then
// new ones. Add any failing seed to partytest/seeds.csv.
func TestTwins(t *testing.T) {
	ref := twoAttempts(t, 3, 1, "s36")
	if err := partytest.TryKept("keygen twins", long.Count(40), rand.Uint64, ref.Twins); err != nil {
		t.Fatal(err)
	}
}

// TestSchedules runs the session in random orders, with delays and crashes. The seeds are as in
// TestTwins.
func TestSchedules(t *testing.T) {
	long.NoRace(t)
	ref := twoAttempts(t, 3, 1, "s36")
	if err := partytest.TryKept("keygen schedule", long.Count(150), rand.Uint64, ref.Schedule); err != nil {
		t.Fatal(err)
	}
}

// TestProcessors checks that the log does not depend on the number of processors.
func TestProcessors(t *testing.T) {
	ref := twoAttempts(t, 3, 1, "s36")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, processors := range []int{1, 2, 5} {
		runtime.GOMAXPROCS(processors)
		if other := twoAttempts(t, 3, 1, "s36"); !ref.Log.Equal(other.Log) {
			t.Errorf("the log is different with %d processors", processors)
		}
	}
}
