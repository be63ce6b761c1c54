package audit

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/schema"
)

// Bob has signed his withheld part but not published it, and nobody has aborted. A running party
// would wait for the part. Alice's replay must end there instead, having matched all her records.
func TestReplayEndsAtWithheldPart(t *testing.T) {
	s := newFixture(t)
	s.BeginKeys()
	s.Until("moduli")
	round := s.Reader("bob").Machine.Number()
	s.stepUntil("bob", s.sessions()[0].HeadSlot(round, "bob").Subject())
	s.Play(map[string]int{"bob": 0})
	file := s.export("alice.rplog", "alice")
	written := 0
	for _, subject := range s.Log.Order {
		if slot, err := schema.ParseSubject(subject); err == nil && slot.From == "alice" {
			written++
		}
	}

	synctest.Test(t, func(t *testing.T) { // with a fake clock, a replay that waits times out at once
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		r, err := Verify(ctx, Options{Files: []string{file}, As: "alice", Config: "alice.yaml"})
		if r == nil {
			t.Fatal(err)
		}
		got := r.Sessions[0]
		if !errors.Is(err, ErrRefuted) || !got.Unfinished {
			t.Errorf("error %v, unfinished %t; want ErrRefuted for an unfinished session", err, got.Unfinished)
		}
		if got.Bank == nil || got.Bank.Difference != "" || got.Bank.Records != written {
			t.Errorf("replay of alice = %+v, want %d matching records and no difference", got.Bank, written)
		}
	})
}
