package propagate_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
)

// runRing runs a session of two periods with two iterations each. Every bank sends scores to
// another one and receives some, two banks disagree about a transaction, and one account has no
// income.
func runRing(t *testing.T) *partytest.Reference {
	t.Helper()
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	ab, bc, ca := "a,alice,x,bob,5,0\n", "x,bob,p,charlie,3,0\ny,bob,p,charlie,1,1\n",
		"p,charlie,a,alice,2.5,0\np,charlie,b,alice,1,1\n"
	ledgers := read(t, map[string]bank{
		"alice":   {"a,0.5\nb,1\n", ab + ca + "a,alice,b,alice,7,1\n"},
		"bob":     {"x,0.25\ny,0.75\n", ab + bc + "x,bob,p,charlie,9,1\n"},
		"charlie": {"p,0.125\n", bc + ca},
	}, names)
	return c.reference(t, c.configs(ledgers, 2, 0.5, 0.25))
}

// reference runs a session without faults, for comparison with others.
func (c *consortium) reference(t *testing.T, configs []propagate.Config) *partytest.Reference {
	t.Helper()
	ref, err := partytest.Session{
		Roster: c.roster,
		Watch:  replaytest.Watch(t, c.keygen...),
		Start: func(member int) (*party.Machine, error) {
			return c.machine(t, member, configs[max(member, 0)]), nil
		},
		Result: func(r party.Round) string { return fmt.Sprintf("%+v", *r.(*propagate.Done)) },
	}.Run()
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

// checkCrashes calls ref.AllCrashes if slow tests are enabled. Otherwise it runs the same checks
// with only every 11th crash point. The odd stride alternates between crashing before and after an
// operation.
func checkCrashes(ref *partytest.Reference, member int) (runs, starts int, err error) {
	if long.Enabled() {
		return ref.AllCrashes(member)
	}
	runs, err = ref.CrashEverywhere(member, partytest.Live, 11)
	starts, again := ref.CrashAgainAndAgain(member, partytest.Live)
	return runs, starts, errors.Join(err, again, ref.FailAndRetry(0), ref.FailAndRetry(1), ref.FailAndRetry(2))
}

// TestCrashEverywhere stops a party before and after every operation of a propagation, each time in
// a new session, and restarts it.
func TestCrashEverywhere(t *testing.T) {
	long.NoRace(t)
	runs, starts, err := checkCrashes(runRing(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d crashes of bob, %d starts in one session", runs, starts)
}

// TestTakeOver stops a party before and after each record it writes, and checks that a second copy
// takes over.
func TestTakeOver(t *testing.T) {
	long.Test(t)
	runs, err := runRing(t).TakeOver(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("bob's first copy was stopped %d times", runs)
}

// TestTwins runs two copies of every party with random scheduling. It tries the regression seeds in
// partytest/seeds.csv, then new ones. Add any failing seed to that file.
func TestTwins(t *testing.T) {
	if err := partytest.TryKept("propagate twins", long.Count(30), rand.Uint64, runRing(t).Twins); err != nil {
		t.Fatal(err)
	}
}

// TestSchedules runs the session with random scheduling, delays and crashes. It chooses seeds as
// TestTwins does.
func TestSchedules(t *testing.T) {
	long.NoRace(t)
	if err := partytest.TryKept("propagate schedule", long.Count(100), rand.Uint64, runRing(t).Schedule); err != nil {
		t.Fatal(err)
	}
}

// TestProcessors checks that the log does not depend on the number of processors.
func TestProcessors(t *testing.T) {
	ref := runRing(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for _, processors := range []int{1, 2, 5} {
		runtime.GOMAXPROCS(processors)
		if other := runRing(t); !ref.Log.Equal(other.Log) {
			t.Errorf("the log is different with %d processors", processors)
		}
	}
}
