package keygen

import (
	"fmt"
	"iter"

	"riskprop/party"
)

// search is a round of the search for a modulus. It tests one batch of candidates while preparing
// the next. Test messages are broadcasts and preparation messages are private, so the two can share
// a round without ambiguity:
//
//	candidates  moduli      biprime              the first batch
//	            candidates           moduli      the second, …
//
// An attempt thus typically takes two rounds instead of three. The overlap wastes one batch: once a
// modulus is found, the next batch is dropped without publishing its moduli. A search round is
// named after its test step, or after its preparation step if no test is running.
type search struct {
	*setup
	stats Stats       // totals for the batches tested so far
	test  party.Round // current batch's round (moduli or biprimality); nil if no test is running
	// prepare is the round that prepares the next batch or, once that is ready, its moduli round.
	prepare party.Round
}

// newAttempt returns a search that starts from scratch, with no batch prepared or under test.
func (s *setup) newAttempt(stats Stats) *search {
	return &search{setup: s, stats: stats, prepare: s.newBatch()}
}

// newBatch returns the first round that prepares a batch of candidates.
func (s *setup) newBatch() party.Round {
	if !s.verifies() {
		return &sieve{s}
	}
	return &candidates{setup: s}
}

// rounds returns the rounds that send messages now: the test, the preparation, or both.
func (r *search) rounds() []party.Round {
	var rounds []party.Round
	if r.test != nil {
		rounds = append(rounds, r.test)
	}
	if !r.ready() {
		rounds = append(rounds, r.prepare)
	}
	return rounds
}

// ready reports whether the next batch can be tested.
func (r *search) ready() bool {
	_, ready := r.prepare.(*moduli)
	return ready
}

// searchSummary describes every search round, so that the rounds are displayed as one step.
const searchSummary = "shares and tests of primes"

func (r *search) Plan() party.Plan {
	rounds := r.rounds()
	plan := rounds[0].Plan()
	for _, round := range rounds[1:] {
		preparation := round.Plan()
		plan.Messages = append(plan.Messages, preparation.Messages...)
		plan.About.Purpose += " Meanwhile they prepare the next batch of candidates."
		plan.About.Sealed, plan.About.Own = preparation.About.Sealed, preparation.About.Own
	}
	return plan
}

// Send yields the messages of r.test and r.prepare. Both rounds get the same random streams, but
// r.test does not read them, so no randomness is reused.
func (r *search) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		for _, round := range r.rounds() {
			for chunk, err := range round.Send(s) {
				if !yield(chunk, err) {
					return
				}
			}
		}
	}
}

func (r *search) Verify(message party.Message, data []byte) error {
	if message.To == party.Everybody {
		return r.test.Verify(message, data)
	}
	return r.prepare.Verify(message, data)
}

// searchLimitFactor limits the search to this multiple of the expected number of candidates. If all
// parties are honest, the limit is reached with probability e^-25, which is less than 10^-10.
const searchLimitFactor = 25

func (r *search) Next(in party.Inbox) (party.Round, error) {
	next := &search{setup: r.setup, stats: r.stats, prepare: r.prepare}
	if r.test != nil {
		after, err := r.test.Next(in)
		if err != nil {
			return nil, err
		}
		switch after := after.(type) {
		case *share, *commit:
			return after, nil
		case *search:
			// The whole batch failed. Keep the preparation that is already under way.
			next.stats = after.stats
		default:
			next.test = after
		}
	}
	if !r.ready() {
		var err error
		if next.prepare, err = r.prepare.Next(in); err != nil {
			return nil, err
		}
	}
	if prepared, ready := next.prepare.(*moduli); ready && next.test == nil {
		if next.stats.Candidates >= searchLimitFactor*r.form.Expected {
			return nil, fmt.Errorf("none of %d candidates is the product of two primes, but one in %d should be: "+
				"a party sabotages the search, and public data do not tell which",
				next.stats.Candidates, r.form.Expected)
		}
		next.test = prepared.withStats(next.stats)
		next.prepare = r.newBatch()
	}
	return next, nil
}
