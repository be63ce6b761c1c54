package blackbox_test

import (
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// TestOneBankCannotBlockAllResults has charlie try to deny both other banks their scores without
// being blamed. He sends a ciphertext that corrupts alice's scores, so she aborts instead of
// voting. He votes after her abort, which discards her partial decryptions, and then stays silent
// in stand-in.1. Bob, who had already read all messages and voted, must keep his result.
func TestOneBankCannotBlockAllResults(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	spoil := func(round string, chunk party.Chunk) party.Chunk {
		if round == "scores.0.0" && chunk.To == 0 {
			chunk.Data = slices.Clone(chunk.Data)
			width := configs[0].Key.Ring().Width()
			clear(chunk.Data[:width])
			chunk.Data[width-1] = 2 // 2 is invertible, so it is a valid ciphertext of an unknown plaintext
		}
		return chunk
	}
	alice := partytest.NewReader(log, c.machine(t, 0, configs[0]))
	bob := partytest.NewReader(log, c.machine(t, 1, configs[1]))
	charlie := partytest.NewReader(log, c.altered(t, 2, configs[2], spoil))
	advanceTo(t, "open", alice, bob, charlie)
	number := bob.Machine.Number()
	for _, r := range []*partytest.Reader{alice, bob, charlie} {
		sendHead(t, log, r, number)
	}
	charlie.Close()
	run(t, bob) // bob reads all messages and votes
	restarted := partytest.NewReader(log, c.machine(t, 1, configs[1]))
	run(t, restarted)
	if !restarted.Machine.FinishAlone() {
		t.Fatal("bob holds no result after his vote")
	}
	run(t, alice) // alice rejects her scores and aborts
	run(t, bob)
	sendHead(t, log, charlie, number+1) // charlie votes and then stops
	for _, bob := range []*partytest.Reader{bob, partytest.NewReader(log, c.machine(t, 1, configs[1]))} {
		run(t, bob)
		if _, done := bob.Machine.Round().(*propagate.Done); !done && !bob.Machine.FinishAlone() {
			t.Errorf("bob is in %s, waits for %v, and has lost the result that he held; left: %v",
				bob.Machine.Name(), bob.Machine.Waiting(), bob.Machine.LeaveReasons())
		}
	}
}

// TestOfflineBankGetsResultDespiteAbort takes bob offline after all banks have sent their messages
// in the open round. Alice votes and exits with her result. Charlie then aborts, which discards his
// partial decryptions. Bob must still recover his result from the log, without alice's help.
func TestOfflineBankGetsResultDespiteAbort(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	readers := c.untilOpen(t, log, configs)
	alice, bob, charlie := readers[0], readers[1], readers[2]
	for _, r := range readers {
		sendHead(t, log, r, bob.Machine.Number())
	}
	bob.Close()
	run(t, alice) // alice votes
	if !alice.Machine.FinishAlone() {
		t.Fatal("alice holds no result")
	}
	abort, _ := charlie.Machine.Abort("", "bye")
	if err := log.Append(abort); err != nil {
		t.Fatal(err)
	}
	for _, i := range []int{1, 0} { // restart bob, then alice
		r := partytest.NewReader(log, c.machine(t, i, configs[i]))
		run(t, r)
		if _, done := r.Machine.Round().(*propagate.Done); !done && !r.Machine.FinishAlone() {
			t.Errorf("%s is in %s, and waits for %v", names[i], r.Machine.Name(), r.Machine.Waiting())
		}
	}
}

// TestSlowBankAndSilentBank has bob miss alice's grace period in the open round. Alice and charlie
// vote to exclude him just before his messages arrive, and charlie then goes silent. Alice and bob
// are an honest majority, so both must get their scores.
func TestSlowBankAndSilentBank(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	readers := c.untilOpen(t, log, configs)
	alice, bob, charlie := readers[0], readers[1], readers[2]
	number := bob.Machine.Number()
	own := schema.Slot{Session: "run", Proto: schema.Propagate, Round: number, To: "bob", From: "bob"}
	for log.Records[own.Subject()] == nil { // pause bob partway through sending, before he reads any messages
		if _, err := bob.Step(); err != nil {
			t.Fatal(err)
		}
	}
	run(t, alice)
	sendHead(t, log, charlie, number)
	run(t, alice, charlie)
	settle(t, alice, charlie)
	charlie.Close()
	run(t, alice)
	sendHead(t, log, bob, number)
	run(t, alice, bob)
	settle(t, alice, bob) // charlie is silent in stand-in.1, so they continue without him
	run(t, alice, bob)
	for _, r := range []*partytest.Reader{alice, bob} {
		if _, done := r.Machine.Round().(*propagate.Done); !done && !r.Machine.FinishAlone() {
			t.Errorf("%s is in %s, and waits for %v; excluded: %v", r.Machine.Self(), r.Machine.Name(), r.Machine.Waiting(), r.Machine.Excluded())
		}
	}
}
