package blackbox_test

import (
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"testing"

	"riskprop/party"
	"riskprop/party/internal/replaytest"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// threeRounds is a test protocol for n members. Its first round requires all of them, and the other
// two tolerate absent members.
type threeRounds struct {
	n, step int
	inboxes []party.Inbox
}

func (r *threeRounds) Plan() party.Plan {
	switch r.step {
	case 0:
		return party.Plan{Name: "pre", Messages: party.EachToAll(r.n, 4, 1)}
	case 1:
		messages := party.EachToAll(r.n, 4, 1)
		for i := range r.n {
			messages = append(messages, party.Message{From: i, To: i, Width: 4, Min: 1, Max: 1})
		}
		return party.Plan{Name: "open", Majority: true, Messages: messages}
	case 2:
		return party.Plan{Name: "confirm", Majority: true}
	}
	return party.Ended{}.Plan()
}
func (r *threeRounds) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		switch r.step {
		case 0:
			yield(party.Chunk{To: party.Everybody, Data: []byte{1, 2, 3, 4}}, nil)
		case 1:
			if yield(party.Chunk{To: party.Everybody, Data: []byte{1, 2, 3, 4}}, nil) {
				yield(party.Chunk{To: s.Self(), Data: []byte{5, 6, 7, 8}}, nil)
			}
		}
	}
}
func (r *threeRounds) Verify(party.Message, []byte) error { return nil }
func (r *threeRounds) Next(in party.Inbox) (party.Round, error) {
	return &threeRounds{r.n, r.step + 1, append(append([]party.Inbox{}, r.inboxes...), in)}, nil
}

// randomRun runs a randomly scheduled session with crashes, duplicate instances and, if aborts is
// set, at most one abort. It then restarts every party. Parties not stopped by the abort must match
// the auditor, and none may lose a result it already had.
func randomRun(t *testing.T, seed uint64, n int, aborts bool) (problem error) {
	rnd := rand.New(rand.NewPCG(seed, 1))
	names := []string{"a", "b", "c", "d", "e"}[:n]
	roster, ids, err := partytest.Identities(names...)
	if err != nil {
		return err
	}
	log := replaytest.NewLog(t, roster)
	session := party.Session{Proto: schema.Keygen, ID: "s", Roster: roster}
	cache := map[int]*party.Machine{}
	start := func(i int) *partytest.Reader {
		if i > n {
			i = n
		}
		if i < 0 {
			i = n
		}
		if c := cache[i]; c != nil {
			fresh := *c
			return partytest.NewReader(log, &fresh)
		}
		var id *party.Identity
		if i < n {
			id = ids[i]
		}
		m, err := party.NewMachine(session, id, [32]byte{}, &threeRounds{n: n})
		if err != nil {
			panic(err)
		}
		cache[i] = m
		fresh := *m
		return partytest.NewReader(log, &fresh)
	}
	type proc struct {
		*partytest.Reader
		member int
		ended  error
	}
	var procs []*proc
	for i := range 2*n + 1 {
		member := i
		if i > n {
			member = i - n - 1
			if rnd.IntN(3) > 0 { // only about a third of the members get a second instance
				continue
			}
		}
		procs = append(procs, &proc{Reader: start(member), member: member})
	}
	weights := make([]int, len(procs))
	for i := range weights {
		weights[i] = []int{1, 1, 5, 30}[rnd.IntN(4)]
	}
	finished := map[int]bool{}
	anyAbort := false
	defer func() {
		for _, p := range procs {
			p.Close()
		}
		if r := recover(); r != nil {
			problem = fmt.Errorf("seed %d: panic %v", seed, r)
		}
	}()
	settleRate := []int{2, 20, 200}[rnd.IntN(3)]
	pick := func() int {
		total := 0
		for _, w := range weights {
			total += w
		}
		at := rnd.IntN(total)
		for i, w := range weights {
			if at -= w; at < 0 {
				return i
			}
		}
		return 0
	}
	drain := func(rate int, steps int) error {
		for range steps {
			i := pick()
			p := procs[i]
			if p.ended != nil {
				continue
			}
			switch {
			case rnd.IntN(150) == 0: // simulate a crash and restart
				p.Close()
				procs[i] = &proc{Reader: start(p.member), member: p.member}
				continue
			case aborts && !anyAbort && rnd.IntN(200) == 0 && p.member < n:
				p.Close()
				if e, ok := p.Machine.Abort("", "deadline"); ok {
					if err := log.Append(e); err == nil {
						anyAbort = true
					}
				}
				continue
			case rnd.IntN(rate) == 0 && p.Machine.HasEnoughHeads():
				p.Close()
				if _, err := p.Settle(); err != nil {
					return err
				}
				continue
			}
			if p.Machine.Done() {
				finished[p.member] = true
			}
			_, err := p.Step()
			if err != nil {
				var a *party.Aborted
				if errors.As(err, &a) && anyAbort {
					p.ended = err
					if finished[p.member] {
						return fmt.Errorf("member %d had a result before, or in another copy, and now ends with: %w", p.member, err)
					}
					continue
				}
				return fmt.Errorf("member %d in round %d: %w", p.member, p.Machine.Number(), err)
			}
		}
		return nil
	}
	if err := drain(settleRate, 200+rnd.IntN(600)); err != nil {
		return fmt.Errorf("seed %d: %w", seed, err)
	}
	// Finally, restart every party and run to completion, voting after random delays.
	for i := range procs {
		procs[i].Close()
		procs[i] = &proc{Reader: start(procs[i].member), member: procs[i].member}
		weights[i] = 1
	}
	for range 30 {
		for moved := true; moved; {
			moved = false
			for _, p := range procs {
				for p.ended == nil {
					stepped, err := p.Step()
					if err != nil {
						p.ended = err
						var a *party.Aborted
						if !errors.As(err, &a) {
							return fmt.Errorf("seed %d, at the end: member %d: %w", seed, p.member, err)
						}
						if finished[p.member] {
							return fmt.Errorf("seed %d, at the end: member %d had a result before, and now ends with: %w", seed, p.member, err)
						}
					}
					if !stepped {
						break
					}
					moved = true
				}
			}
		}
		for _, p := range procs {
			if p.ended == nil && p.Machine.HasEnoughHeads() && rnd.IntN(2) == 0 {
				if _, err := p.Settle(); err != nil {
					return fmt.Errorf("seed %d, at the end: member %d: %w", seed, p.member, err)
				}
			}
		}
	}
	for _, p := range procs {
		if !p.Machine.Done() && !anyAbort {
			return fmt.Errorf("seed %d: member %d is in round %d, waiting for %v", seed, p.member, p.Machine.Number(),
				p.Machine.Waiting())
		}
		a, b := p.Machine, procs[n].Machine // procs[n] is the auditor
		if p.ended == nil && (transcriptOf(a) != transcriptOf(b) || a.Number() != b.Number()) {
			return fmt.Errorf("seed %d: member %d has another transcript than the auditor, in rounds %d and %d",
				seed, p.member, a.Number(), b.Number())
		}
	}
	return nil
}

// TestQuorumAtRandom runs random sessions of three and five members, with and without aborts.
func TestQuorumAtRandom(t *testing.T) {
	long.NoRace(t)
	for _, aborts := range []bool{false, true} {
		bad := map[string]int{}
		first := map[string]error{}
		for seed := range uint64(long.Count(100)) {
			n := 3
			if seed%2 == 1 {
				n = 5
			}
			if err := randomRun(t, seed, n, aborts); err != nil {
				key := fmt.Sprintf("%.40s", errors.Unwrap(err))
				bad[key]++
				if first[key] == nil {
					first[key] = err
				}
			}
		}
		for k, c := range bad {
			t.Errorf("aborts %t: %d sessions: %s: %v", aborts, c, k, first[k])
		}
	}
}
