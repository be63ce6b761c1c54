package propagate_test

import (
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// TestOneBankTakesAllResults has charlie alone keep alice and bob from their scores, from open on,
// unblamed. One ciphertext of his makes alice's scores unreadable, so she aborts in place of
// voting. Bob had read all messages and voted, so he held his result. Charlie votes after alice's
// abort, which drops her partial decryptions, and says nothing in stand-in.1.
func TestOneBankTakesAllResults(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	spoil := func(round string, chunk party.Chunk) party.Chunk {
		if round == "scores.0.0" && chunk.To == 0 {
			chunk.Data = slices.Clone(chunk.Data)
			width := configs[0].Key.Ring().Width()
			clear(chunk.Data[:width])
			chunk.Data[width-1] = 2 // a unit, and so a ciphertext of an unknown plaintext
		}
		return chunk
	}
	alice := partytest.NewReader(log, c.machine(t, 0, configs[0]))
	bob := partytest.NewReader(log, c.machine(t, 1, configs[1]))
	charlie := partytest.NewReader(log, c.altered(t, 2, configs[2], spoil))
	forward(t, "open", alice, bob, charlie)
	number := bob.Machine.Number()
	for _, r := range []*partytest.Reader{alice, bob, charlie} {
		sendHead(t, log, r, number)
	}
	charlie.Close()
	run(t, bob) // he reads everything and votes
	restarted := partytest.NewReader(log, c.machine(t, 1, configs[1]))
	run(t, restarted)
	if !restarted.Machine.Hold() {
		t.Fatal("bob holds no result after his vote")
	}
	run(t, alice) // she refuses her scores, and aborts
	run(t, bob)
	sendHead(t, log, charlie, number+1) // his vote; then he stops
	for _, bob := range []*partytest.Reader{bob, partytest.NewReader(log, c.machine(t, 1, configs[1]))} {
		run(t, bob)
		if _, done := bob.Machine.Round().(*propagate.Done); !done && !bob.Machine.Hold() {
			t.Errorf("bob is in %s, waits for %v, and has lost the result that he held; left: %v",
				bob.Machine.Name(), bob.Machine.Waiting(), bob.Machine.Left())
		}
	}
}

// TestAbortTakesResultFromOfflineBank has all banks send their messages in open. Bob is offline
// then. Alice votes, holds her result and ends. Now charlie aborts. When bob comes back, all that
// he needs is on the log, but charlie's partial decryptions do not count any more, and alice is
// gone.
func TestAbortTakesResultFromOfflineBank(t *testing.T) {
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
	run(t, alice) // she votes
	if !alice.Machine.Hold() {
		t.Fatal("alice holds no result")
	}
	abort, _ := charlie.Machine.Abort("", "bye")
	if err := log.Append(abort); err != nil {
		t.Fatal(err)
	}
	for _, i := range []int{1, 0} { // bob, and alice if she is started again
		r := partytest.NewReader(log, c.machine(t, i, configs[i]))
		run(t, r)
		if _, done := r.Machine.Round().(*propagate.Done); !done && !r.Machine.Hold() {
			t.Errorf("%s is in %s, and waits for %v", names[i], r.Machine.Name(), r.Machine.Waiting())
		}
	}
}

// TestSlowBankAndSilentBank has bob slower than alice's grace in open. Charlie votes against him
// with her, and then says nothing any more. Bob's messages come a moment later. Alice and bob
// follow the protocol, and are a majority, but neither must be left without scores.
func TestSlowBankAndSilentBank(t *testing.T) {
	names := []string{"alice", "bob", "charlie"}
	c := newConsortium(t, names, 512)
	configs := c.configs(largeCircle(t, names), 1, 0.5)
	log := c.log(t)
	readers := c.untilOpen(t, log, configs)
	alice, bob, charlie := readers[0], readers[1], readers[2]
	number := bob.Machine.Number()
	own := schema.Slot{Session: "run", Proto: schema.Propagate, Round: number, To: "bob", From: "bob"}
	for log.Records[own.Subject()] == nil { // he is still computing the rest, and reads nothing meanwhile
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
	settle(t, alice, bob) // charlie keeps them waiting in stand-in.1, and they go on without him
	run(t, alice, bob)
	for _, r := range []*partytest.Reader{alice, bob} {
		if _, done := r.Machine.Round().(*propagate.Done); !done && !r.Machine.Hold() {
			t.Errorf("%s is in %s, and waits for %v; excluded: %v", r.Machine.Self(), r.Machine.Name(), r.Machine.Waiting(), r.Machine.Excluded())
		}
	}
}
