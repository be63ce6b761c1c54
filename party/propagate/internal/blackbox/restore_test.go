package blackbox_test

import (
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// TestRestoredPartsAreNotRecomputed crashes bob just before he writes a round's head, and restarts
// him with a different randomizer. He must write only the head, which shows that he did not
// recompute his ciphertexts.
func TestRestoredPartsAreNotRecomputed(t *testing.T) {
	ledgers := smallNetwork(t)
	c := newConsortium(t, []string{"alice", "bob", "charlie"}, 512)
	configs := c.configs(ledgers, 1, 0.5, 0.25)
	rounds := 0
	for _, round := range []string{"scores.0.0", "scores.0.1", "final", "open"} {
		log := c.log(t)
		bob := partytest.NewReader(log, c.machine(t, 1, configs[1]))
		bob.Fault = func(s partytest.Step) error {
			if bob.Machine.Name() == round && s.Op == partytest.Append && strings.HasSuffix(s.Subject, ".head") {
				return errCrash
			}
			return nil
		}
		others := []*partytest.Reader{partytest.NewReader(log, c.machine(t, 0, configs[0])),
			partytest.NewReader(log, c.machine(t, 2, configs[2]))}
		if err := partytest.RunReaders(append(others, bob)...); !errors.Is(err, errCrash) {
			t.Fatalf("%s: %v", round, err)
		}
		bob.Close()
		records := len(log.Order)
		number := bob.Machine.Number()

		restarted := partytest.NewReader(log, c.otherRandomness(t, configs[1], configs[1].Input()))
		restored := 0
		restarted.Fault = func(s partytest.Step) error {
			if s.Op == partytest.Lookup && s.After {
				restored++
			}
			return nil
		}
		for restarted.Machine.Number() < number || !hasHead(log, number, "bob") {
			if _, err := restarted.Step(); err != nil {
				t.Fatalf("%s: bob after the restart: %v", round, err)
			}
		}
		if restored == 0 || len(log.Order) != records+1 {
			t.Errorf("%s: bob has restored %d parts and written %d records", round, restored, len(log.Order)-records)
		}
		rounds++
	}
	if rounds != 4 {
		t.Errorf("%d rounds", rounds)
	}
}

// errCrash is injected into a reader to simulate a process crash.
var errCrash = errors.New("crash")

// hasHead reports whether log contains the named member's head for round.
func hasHead(log *partytest.Log, round int, name string) bool {
	slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: round, To: schema.All,
		From: name, Part: schema.HeadPart}
	return log.Records[slot.Subject()] != nil
}

// otherRandomness returns a machine for bob with the given input digest and a different randomizer
// base, so that any recomputed ciphertext would differ.
func (c *consortium) otherRandomness(t *testing.T, config propagate.Config, input [32]byte) *party.Machine {
	t.Helper()
	params := config.Key.Params
	params.HS = paillier.RandomizerBase(big.NewInt(7), params.N)
	key, err := paillier.NewKey(params)
	if err != nil {
		t.Fatal(err)
	}
	config.Key = key
	first, err := propagate.Start(config)
	if err != nil {
		t.Fatal(err)
	}
	m, err := party.NewMachine(party.Session{Proto: schema.Propagate, ID: "run", Roster: c.roster},
		c.ids[1], input, first)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestOpenWithoutBanks stops some banks before the open round. A remaining majority must get the
// same scores as in a fault-free session and report the missing banks. Without a majority, the
// session must not continue.
func TestOpenWithoutBanks(t *testing.T) {
	for _, names := range [][]string{{"alice", "bob", "charlie"}, {"alice", "bob", "charlie", "dave"},
		{"alice", "bob", "charlie", "dave", "erin"}} {
		c := newConsortium(t, names, 512)
		configs := c.configs(circle(t, names), 1, 0.5)
		undisturbed, err := c.run(t, c.log(t), configs)
		if err != nil {
			t.Fatal(err)
		}
		most := (len(names) - 1) / 2
		for _, missing := range []int{1, most, most + 1} {
			log := c.log(t)
			readers := c.untilOpen(t, log, configs)
			present := readers[missing:] // the banks at the start of the roster stop
			run(t, present...)
			if missing > most {
				if present[0].Machine.HasEnoughHeads() {
					t.Errorf("%d of %d banks open without the rest", len(present), len(names))
				}
				continue
			}
			settle(t, present...)
			run(t, present...)
			for i, r := range present {
				done, ok := r.Machine.Round().(*propagate.Done)
				want := undisturbed[missing+i]
				if !ok || !slices.Equal(done.Scores, want.Scores) ||
					strings.Join(done.Report.Excluded, " ") != strings.Join(names[:missing], " ") {
					t.Errorf("%s of %d banks ends with %+v", names[missing+i], len(names), r.Machine.Round())
				}
			}
			restarted := c.machine(t, 0, configs[0])
			reader := partytest.NewReader(log, restarted)
			run(t, reader)
			others := names[1:missing] // the report does not list alice herself
			if done, ok := restarted.Round().(*propagate.Done); !ok ||
				!slices.Equal(done.Scores, undisturbed[0].Scores) || !slices.Equal(done.Report.Excluded, others) {
				t.Errorf("alice, who comes back, ends with %+v", restarted.Round())
			}
		}
	}
}

// advanceTo steps readers until all have entered the named round but sent nothing in it. If they
// stall, they vote to continue without the missing members.
func advanceTo(t *testing.T, name string, readers ...*partytest.Reader) {
	t.Helper()
	for {
		moved, there := false, 0
		for _, r := range readers {
			if r.Machine.Name() == name {
				there++
				continue
			}
			stepped, err := r.Step()
			if err != nil {
				t.Fatal(err)
			}
			moved = moved || stepped
		}
		if there == len(readers) {
			return
		}
		if moved {
			continue
		}
		waiting := slices.DeleteFunc(slices.Clone(readers), func(r *partytest.Reader) bool { return r.Machine.Name() == name })
		settle(t, waiting...)
	}
}

// sendHead steps r until its head for round is on the log.
func sendHead(t *testing.T, log *partytest.Log, r *partytest.Reader, round int) {
	t.Helper()
	for !hasHead(log, round, r.Machine.Self()) {
		if _, err := r.Step(); err != nil {
			t.Fatal(err)
		}
	}
}

// settle makes readers vote to continue without the missing members.
func settle(t *testing.T, readers ...*partytest.Reader) {
	t.Helper()
	for _, r := range readers {
		if did, err := r.Settle(); err != nil || !did {
			t.Fatalf("in round %s: voted: %t, %v", r.Machine.Name(), did, err)
		}
	}
}

// untilOpen runs all members up to the start of the open round.
func (c *consortium) untilOpen(t *testing.T, log *partytest.Log, configs []propagate.Config) []*partytest.Reader {
	t.Helper()
	var readers []*partytest.Reader
	for i, config := range configs {
		readers = append(readers, partytest.NewReader(log, c.machine(t, i, config)))
	}
	advanceTo(t, "open", readers...)
	return readers
}

// run steps the readers until none has anything to do.
func run(t *testing.T, readers ...*partytest.Reader) {
	t.Helper()
	for moved := true; moved; {
		moved = false
		for _, r := range readers {
			stepped, err := r.Step()
			if err != nil {
				t.Fatal(err)
			}
			moved = moved || stepped
		}
	}
}
