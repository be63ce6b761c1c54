package blackbox_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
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
		Result: formatResult,
	}.Run()
	if err != nil {
		t.Fatal(err)
	}
	return ref
}

// formatResult formats a final round, with the id of its own key in place of that key's address.
func formatResult(r party.Round) string {
	done := *r.(*propagate.Done)
	var id [32]byte
	if done.Key != nil {
		id = done.Key.ID
		done.Key = nil
	}
	return fmt.Sprintf("%+v %x", done, id)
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
	long.Test(t)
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

// alertRing returns a repeatable session with alerts, in which each bank pays the next.
func alertRing(t *testing.T, version uint8) *session6 {
	ab, bc, ca := "a,alice,x,bob,5,0,\n", "x,bob,p,charlie,3,0,\n", "p,charlie,b,alice,1,0,\n"
	banks := [3]books{{"a,0.5\nb,0.75\n", ab + ca, ""}, {"x,0.25\n", ab + bc, ""}, {"p,0.125\n", bc + ca, ""}}
	return newSeededSession(t, version, readBooks(t, protocol5(), banks), nil)
}

// A released protocol is frozen, so its parts must never change. Nor may they depend on the number
// of processors.
func TestLogsWithAlertsArePinned(t *testing.T) {
	digests := map[uint8]string{
		3: "f5792c3717f877f2bf33eb561c63bdb38c07deb193f022c17bbe540b609b7743",
		4: "23ca0d92b1499feb3f76b5c3d8ee91239a140a5ec75e2eced7d834cd84813f69",
		5: "913d3da08fd8fb333eff6fd542606391809cadf6fdd03ff51f12b7417638265b",
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for version := uint8(schema.ManifestVersion3); schema.VersionFeatures(version).OwnKey; version++ {
		for _, processors := range []int{1, 5} {
			runtime.GOMAXPROCS(processors)
			s := alertRing(t, version)
			if got := logDigest(s.reference(t, s.configs).Log); got != digests[version] {
				t.Errorf("version %d, %d processors: the digest of the log is %s", version, processors, got)
			}
		}
	}
}

// TestTwinsAndSchedulesWithAlerts is like TestTwins and TestSchedules, for a whole session of
// protocol 8.
func TestTwinsAndSchedulesWithAlerts(t *testing.T) {
	long.Test(t)
	s := alertRing(t, schema.ManifestVersion5)
	ref := s.reference(t, s.configs)
	for seed := range uint64(long.Count(6)) {
		if err := errors.Join(ref.Twins(seed), ref.Schedule(seed)); err != nil {
			t.Fatal(err)
		}
	}
}

// Bob crashes and restarts before and after each of his operations in the rounds that protocols 7
// and 8 add or change. The log and his result must be those of a session without faults.
func TestCrashesInRoundsOfProtocols7And8(t *testing.T) {
	long.Test(t)
	const bob = 1
	rounds := []string{"commit", "challenge", "respond", "check", "rescale", "mask", "masked",
		"deal", "rank.1.1", "rank.1.5", "rank.1.6"}
	s := alertRing(t, schema.ManifestVersion5)
	ref, log := s.reference(t, s.configs), s.log(t)
	readers := s.readers(log)
	seen, crashed := make(map[partytest.Step]bool), make(map[string]bool)
	fault := func(step partytest.Step) error {
		name := readers[bob].Machine.Name()
		if seen[step] || !slices.Contains(rounds, name) {
			return nil
		}
		seen[step] = true
		crashed[name] = true
		return errCrash
	}
	for {
		readers[bob].Fault = fault
		if err := errors.Join(runErrors(readers...)...); !errors.Is(err, errCrash) {
			break
		}
		readers[bob].Close()
		readers[bob] = s.reader(log, bob, nil)
	}
	result := formatResult(s.finish(readers...)[bob])
	if len(crashed) != len(rounds) || logDigest(log) != logDigest(ref.Log) || result != ref.Results[bob] {
		t.Errorf("after crashes in %v, the log has the digest %s and bob has %s", crashed, logDigest(log), result)
	}
}
