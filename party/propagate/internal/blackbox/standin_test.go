package blackbox_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// largeCircle returns ledgers for a ring of banks. Each bank has a different number of accounts,
// enough to fill several packed ciphertexts.
func largeCircle(t *testing.T, names []string) []*ledger.Ledger {
	t.Helper()
	return largeCircleWith(t, ledger.Rules{}, names)
}

// largeCircleWith is like largeCircle, but applies rules.
func largeCircleWith(t *testing.T, rules ledger.Rules, names []string) []*ledger.Ledger {
	t.Helper()
	banks := map[string]bank{}
	for i, name := range names {
		next := names[(i+1)%len(names)]
		own, other := banks[name], banks[next]
		for k := range 24 + 5*i {
			own.accounts += fmt.Sprintf("%d,0.%d\n", k, 1+(i+k)%9)
			line := fmt.Sprintf("%d,%s,%d,%s,%d,0\n", k, name, k%24, next, 1+k)
			own.transactions, other.transactions = own.transactions+line, other.transactions+line
		}
		banks[name], banks[next] = own, other
	}
	return readWith(t, rules, "", banks, names)
}

// TestBanksStopInAnyRound stops one or more banks during or after the open round. The remaining
// banks must get the same scores as in a fault-free session, as must the stopped banks when they
// read the log later.
func TestBanksStopInAnyRound(t *testing.T) {
	long.Gate(t)
	forVersionAnd4(t, schema.ManifestVersion1, testBanksStopInAnyRound)
}

func testBanksStopInAnyRound(t *testing.T, version uint8) {
	names := []string{"alice", "bob", "charlie", "dave", "erin"}
	c := consortiumFor(t, version, names, 256)
	configs := c.configs(largeCircleWith(t, rulesOf(version), names), 1, 0.5)
	undisturbed, err := c.run(t, c.log(t), configs)
	if err != nil {
		t.Fatal(err)
	}
	for _, plan := range [][]string{
		{"open"}, {"open", "stand-in.1"}, {"open", "open"}, {"open", "stand-in.1+"}, {"open+"}, {"open+", "open"},
	} {
		log := c.log(t)
		present := c.untilOpen(t, log, configs)
		for _, stop := range plan {
			name, sent := strings.CutSuffix(stop, "+") // "+" means that the bank sends its head before stopping
			advanceTo(t, name, present...)
			stopped := present[1]
			present = slices.Delete(slices.Clone(present), 1, 2)
			if sent {
				sendHead(t, log, stopped, stopped.Machine.Number())
			}
			stopped.Close()
		}
		advanceTo(t, "done", present...)
		for i := range names {
			m := c.machine(t, i, configs[i])
			run(t, partytest.NewReader(log, m))
			done, ok := m.Round().(*propagate.Done)
			if !ok || !slices.Equal(done.Scores, undisturbed[i].Scores) {
				t.Errorf("%v: %s ends in round %s, waiting for %v", plan, names[i], m.Name(), m.Waiting())
			}
		}
	}
}

// decryptedCount returns the number of partial decryptions that the named member broadcast in
// round.
func decryptedCount(t *testing.T, c *consortium, log *partytest.Log, key *paillier.Key, round int, name string) int {
	t.Helper()
	slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: round, To: schema.All,
		From: name, Part: schema.HeadPart}
	event, err := log.Event(slot.Subject())
	if err != nil {
		t.Fatal(err)
	}
	bytes := 0
	for _, ref := range event.Head.For(schema.All) {
		bytes += int(ref.Size)
	}
	width := key.ResidueRing().Width()
	proof := (key.ProofSize() + width - 1) / width
	return bytes/width - proof // the encoding overhead is less than one residue, so the division drops it
}

// TestDecryptionIsShared checks how decryption work is divided. Each of three banks decrypts half
// of each peer's residues. If one is excluded, the other two take over its work.
func TestDecryptionIsShared(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	readers := c.untilOpen(t, log, configs)
	number := readers[0].Machine.Number()
	run(t, readers[:2]...)
	settle(t, readers[:2]...)
	run(t, readers[:2]...)
	if !readers[0].Machine.Done() {
		t.Fatalf("alice is in round %s", readers[0].Machine.Name())
	}
	// The banks have 5, 6 and 7 packed ciphertexts, each holding up to five scores.
	for name, want := range map[string][2]int{"alice": {3 + 3, 3}, "bob": {2 + 4, 3}} {
		first := decryptedCount(t, c, log, configs[0].Key, number, name)
		second := decryptedCount(t, c, log, configs[0].Key, number+1+len(names), name)
		if first != want[0] || second != want[1] {
			t.Errorf("%s has decrypted %d, and %d in place of charlie, want %v", name, first, second, want)
		}
	}
}

// TestEveryShareIsChecked corrupts one partial decryption at a time. Each must be detected and its
// sender excluded.
func TestEveryShareIsChecked(t *testing.T) {
	long.Gate(t)
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	for at := range 6 {
		log := c.log(t)
		var readers []*partytest.Reader
		for i, config := range configs {
			var alter alteration
			if i == 1 {
				alter = doubled(config.Key, "open", at)
			}
			readers = append(readers, partytest.NewReader(log, c.altered(t, i, config, alter)))
		}
		errs := runErrors(readers...)
		done, ok := readers[0].Machine.Round().(*propagate.Done)
		if !ok || len(done.Report.Left) != 1 || !errors.Is(done.Report.Left[0], paillier.ErrProof) || party.Culprit(done.Report.Left[0]) != "bob" {
			t.Errorf("bob doubles value %d: alice ends with %v, %+v", at, errs[0], readers[0].Machine.Round())
		}
	}
}

// TestReplayWithoutShare replays banks without their key shares, as an audit with a grant does. Bob
// logged his own partial decryptions, so his scores can be recovered. Charlie was excluded before
// he logged his, so his replay must fail with ErrNoShare.
func TestReplayWithoutShare(t *testing.T) {
	const bob, charlie = 1, 2
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(circle(t, names), 1, 0.5)
	log := c.log(t)
	present := c.untilOpen(t, log, configs)[:charlie]
	advanceTo(t, "done", present...)

	replay := func(member int) (party.Round, error) {
		config := configs[member]
		config.Share = nil
		m := c.machine(t, member, config)
		err := partytest.Run(log, m)
		return m.Round(), err
	}
	round, err := replay(bob)
	if err != nil {
		t.Fatalf("replay of bob: %v", err)
	}
	got, want := round.(*propagate.Done).Scores, present[bob].Machine.Round().(*propagate.Done).Scores
	if len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("replay of bob: scores %v, want %v", got, want)
	}
	if _, err := replay(charlie); !errors.Is(err, propagate.ErrNoShare) {
		t.Errorf("replay of charlie: %v, want ErrNoShare", err)
	}
}
