package replaytest

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/crypto/ladder"
	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// distinctRounds returns the first round of each kind. Unless slow tests are enabled, it returns
// only rounds that are decided by vote, withhold parts or have no messages.
func (s *fixture) distinctRounds() (rounds []round) {
	for _, r := range s.rounds {
		known := slices.ContainsFunc(rounds, func(other round) bool { return other.kind() == r.kind() })
		if !known && (long.Enabled() || r.Majority || r.withholds() || len(r.Messages) == 0) {
			rounds = append(rounds, r)
		}
	}
	return rounds
}

// Each plan lists the rounds that really follow it. The list includes only the first of the flags
// or rank rounds, and starts after any search. Before the key generation it also omits that phase.
func TestPlansListTheFollowingRounds(t *testing.T) {
	long.NoRace(t)
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		for i, r := range s.rounds {
			var want []string
			for _, later := range s.rounds[i+1:] {
				selects := later.kind() == "flags" || later.kind() == "rank"
				isRepeat := selects && later.Name != "flags.1" && later.Name != "rank.1.1"
				isSearch := r.Search && later.Search && !selects
				isLaterKey := r.Phase == propagate.Setup && later.Phase == schema.Keygen
				if !isRepeat && !isSearch && !isLaterKey {
					want = append(want, later.Name)
				}
			}
			if !slices.Equal(r.Rest, want) {
				t.Fatalf("%s lists %v, want %v", r.Name, r.Rest, want)
			}
		}
	})
}

// In each kind of round, bob corrupts a broadcast, corrupts his message to alice, or stays silent
// until alice aborts. No honest member may be blamed.
func TestOneVerdictInEveryRound(t *testing.T) {
	long.NoRace(t)
	const alice, bob = 0, 1
	changes := map[string]func([]byte) []byte{"flipped": flipped}
	if long.Enabled() {
		changes["doubled"] = doubled
	}
	tried := make(map[string]bool)
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		for _, r := range s.distinctRounds() {
			kind := fmt.Sprint(s.Proto, s.rounds[0].Protocol, r.kind(), r.Phase)
			if tried[kind] { // already covered by the session without alerts
				continue
			}
			tried[kind] = true
			for _, message := range r.Messages {
				if message.From != bob || message.To > alice {
					continue
				}
				for name, change := range changes {
					t.Run(fmt.Sprintf("%s-%s-to-%d", r.Name, name, message.To), func(t *testing.T) {
						p := s.begin(s.logBefore(t, r), bob, corruptMessage(r, message.To, change))
						p.finish()
						p.checkBlame(t)
					})
				}
			}
			t.Run(r.Name+"-crash", func(t *testing.T) {
				p := s.begin(s.logBefore(t, r), -1, nil)
				p.stopped = party.SetOf(bob)
				p.finish()
				p.abort(alice) // simulate alice reaching the deadline
				p.stopped = 0
				p.finish()
				p.checkBlame(t)
				if done := p.readers[bob].Machine.Done(); done != r.Majority {
					t.Errorf("bob has a result: %t", done)
				}
			})
		}
	})
}

// Charlie aborts in the round that follows withheld parts, before or after sending his head. A
// later abort by alice, who is first in the roster, accuses bob but must not get him blamed.
func TestLaterAbortDoesNotShiftBlame(t *testing.T) {
	long.Test(t)
	const alice, bob, charlie = 0, 1, 2
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		for _, r := range slices.DeleteFunc(s.distinctRounds(), func(r round) bool { return !r.withholds() }) {
			for _, afterHead := range []bool{false, true} {
				p := s.begin(s.logBefore(t, r), -1, nil)
				p.complete(r)
				for afterHead && p.readers[charlie].Machine.MustSend() {
					p.step(charlie)
				}
				p.abort(charlie)
				slander, _ := p.readers[alice].Machine.Abort("bob", "he cheats")
				if err := p.log.Append(slander); err != nil {
					t.Fatal(err)
				}
				p.finish()
				p.checkBlame(t)
				if err := p.readers[bob].Err(); party.VerdictOf(err) != party.VerdictAborted {
					t.Errorf("%s: %v", r.Name, err)
				}
			}
		}
	})
}

// All members vote in the release round, and then the log loses one head or part. A restarted party
// must not treat that record's sender as absent, even if the sender voted first.
func TestLostShareGivesNoResult(t *testing.T) {
	long.NoRace(t)
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		release := s.rounds[len(s.rounds)-1]
		if release.Name != "release" {
			return
		}
		p := s.begin(s.logBefore(t, release), -1, nil)
		start := *p.readers[2].Machine
		for member := range 3 {
			p.sendHead(member, release)
		}
		var votes []party.Effect
		for member, r := range p.readers {
			vote, due := r.Machine.Vote(false)
			for !due && p.step(member) {
				vote, due = r.Machine.Vote(false)
			}
			votes = append(votes, vote)
		}
		if err := errors.Join(p.log.Append(votes[0]), p.log.Append(votes[1]), p.log.Append(votes[2])); err != nil {
			t.Fatal(err)
		}
		for _, subject := range p.log.Order {
			if must(schema.ParseSubject(subject)).Round != release.number {
				continue
			}
			damaged := *p.log
			damaged.Records = maps.Clone(p.log.Records)
			delete(damaged.Records, subject)
			lost := scenario{log: &damaged}
			if got := lost.restart(start, false); got.verdict == party.VerdictDone || got.culprit != "" {
				t.Errorf("without %s: %v", subject, got)
			}
		}
	})
}

// A false share in the release round must prevent any result, regardless of who cheats and who
// sends last. Each bit plane is corrupted in turn, so in one case t+1 shares still reconstruct
// valid bits.
func TestFalseShareGivesNoResult(t *testing.T) {
	long.NoRace(t)
	eachFixture(t, 3, func(t *testing.T, s *fixture) {
		release := s.rounds[len(s.rounds)-1]
		if release.Name != "release" {
			return
		}
		for i := range 18 {
			cheater, last := i/6, i/2%3
			if !long.Enabled() && i > 1 {
				break
			}
			p := s.begin(s.logBefore(t, release), cheater, corruptMessage(release, party.Everybody, func(data []byte) []byte {
				data[i%2*len(data)/2] ^= 1
				return data
			}))
			for k := range 3 {
				p.sendHead((last+1+k)%3, release)
			}
			p.finish()
			for member, r := range p.readers {
				if !errors.Is(r.Err(), ladder.ErrInconsistent) || r.Machine.FinishAlone() {
					t.Errorf("liar %d, last %d: member %d is in %s: %v", cheater, last, member, r.Machine.Name(), r.Err())
				}
			}
		}
	})
}

// In rounds decided by vote, members randomly send, time out, stop and abort, while one may corrupt
// its broadcast. No honest member may be blamed.
func TestOneVerdictAfterRandomVotes(t *testing.T) {
	long.NoRace(t)
	for members, seeds := range map[int]int{3: 20, 4: 4, 5: 4} {
		if members > 3 && !long.Enabled() {
			continue
		}
		eachFixture(t, members, func(t *testing.T, s *fixture) {
			at := slices.IndexFunc(s.rounds, func(r round) bool { return r.Majority })
			for seed := 0; at >= 0 && seed < long.Count(seeds); seed++ {
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					s.voteAtRandom(t, s.rounds[at], uint64(seed)).checkBlame(t)
				})
			}
		})
	}
}

func (s *fixture) voteAtRandom(t *testing.T, r round, seed uint64) *execution {
	random, members := rand.New(rand.NewPCG(seed, 53)), s.Roster.Len()
	change := []func([]byte) []byte{flipped, flipped, doubled, bytes.Clone}[random.IntN(4)]
	p := s.begin(s.logBefore(t, r), random.IntN(members), corruptMessage(r, party.Everybody, change))
	for range 4 * members {
		member := random.IntN(members)
		p.sendHead(member, r)
		for range random.IntN(20) {
			p.step(member)
		}
		switch choice := random.IntN(12); {
		case p.stopped.Has(member):
		case choice == 0:
			p.abort(member)
		case choice == 1:
			p.stopped |= party.SetOf(member)
		case choice < 8 && p.readers[member].Machine.HasEnoughHeads():
			must(p.readers[member].Settle())
		}
	}
	p.finish()
	return p
}
