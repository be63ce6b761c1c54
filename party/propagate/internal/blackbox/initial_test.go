package blackbox_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"slices"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
)

// TestFirstOwnMessage checks bob's message to himself in the first scores round of protocol 5.
// Tampering with it must not change any score, and replaying the session as bob must detect a wrong
// length.
func TestFirstOwnMessage(t *testing.T) {
	pay := paymentToBob("a", 100, "") + "y,bob,b,alice,1,0,\n"
	ledgers := readBooks(t, protocol5(), [3]books{{"a,0.5\nb,0\n", pay, ""}, {"x,0.25\ny,1\n", pay, ""}})
	c := newConsortium(t, threeBanks(), 512)
	configs := c.configs(ledgers, 1, 0.5)
	for name, lie := range map[string]struct {
		change   func(own []byte) []byte
		detected bool
	}{
		"none":         {slices.Clone[[]byte], false},
		"other scores": {func(own []byte) []byte { return bytes.Repeat([]byte{0xff}, len(own)) }, false},
		"one fewer":    {func(own []byte) []byte { return own[8:] }, true},
		"one more":     {func(own []byte) []byte { return slices.Concat(own, own[8:]) }, true},
	} {
		bob := c.altered(t, 1, configs[1], func(round string, chunk party.Chunk) party.Chunk {
			if round == "scores.0.0" && chunk.To == 1 {
				if got := hex.EncodeToString(chunk.Data); got != "0000000040000000"+"0000000100000000" {
					t.Errorf("the message is %s", got)
				}
				chunk.Data = lie.change(chunk.Data)
			}
			return chunk
		})
		log := c.log(t)
		r := &trial{machines: []*party.Machine{c.machine(t, 0, configs[0]), bob, c.machine(t, 2, configs[2])}}
		if err := partytest.Run(log, r.machines...); err != nil {
			t.Fatal(name, err)
		}
		if b, x := r.done(t, 0).Scores[1].Final, r.done(t, 1).Scores[0].Final; b != 0.5 || x != 0.375 {
			t.Errorf("%s: b has %v and x has %v", name, b, x)
		}
		if !lie.detected {
			continue
		}
		replay := c.machine(t, 1, configs[1])
		err := partytest.Run(log, replay)
		if !errors.Is(err, party.ErrInput) || replay.Name() != "scores.0.0" {
			t.Errorf("%s: the replay ends in %s with %v", name, replay.Name(), err)
		}
	}
}
