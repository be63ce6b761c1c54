package keygen

import (
	"fmt"
	"iter"

	"riskprop/party"
)

// search is a round of the search for a modulus. It tests one batch of candidates and prepares the
// next one at the same time. The messages of a test are broadcasts and those of the preparation are
// private, so each message belongs to one of the two:
//
//	sieve  candidates  moduli   biprime               the first batch
//	                   sieve    candidates  moduli    the second, …
//
// With t > 1 the preparation also has the rounds sieve-reduce, and a test that ends earlier waits
// for it. With t = 1 an attempt takes two rounds in place of four. The price is that the batch
// after the one with the modulus is prepared in vain. It is dropped, and its moduli are never
// published. A search round has the name of its test, or of its preparation if it tests nothing.
type search struct {
	*setup
	stats   Stats       // of the batches that have been tested
	test    party.Round // moduli or biprimality of the current batch; nil if there is none yet
	prepare party.Round // sieve, reduce or candidates of the next batch; moduli when it is ready to be tested
}

// newAttempt returns the first round of a search that has neither a batch to test nor one that is
// prepared.
func (s *setup) newAttempt(stats Stats) *search {
	return &search{setup: s, stats: stats, prepare: &sieve{s}}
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

// searchSummary is the summary of all rounds of the search, so that they are shown as one.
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

// Send yields the messages of the test and of the preparation. They share the streams of one round,
// but only the preparation draws random numbers, so no stream is used twice.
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

// patience limits the search, in multiples of the expected number of candidates. If all parties
// follow the protocol, a search takes longer with a probability of e^-25, which is less than
// 10^-10.
const patience = 25

func (r *search) Next(in party.Inbox) (party.Round, error) {
	next := &search{setup: r.setup, stats: r.stats, prepare: r.prepare}
	if r.test != nil {
		after, err := r.test.Next(in)
		if err != nil {
			return nil, err
		}
		switch after := after.(type) {
		case *share:
			return after, nil
		case *search:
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
		if next.stats.Candidates >= patience*r.form.Expected {
			return nil, fmt.Errorf("none of %d candidates is the product of two primes, but one in %d should be: "+
				"a party sabotages the search, and public data do not tell which",
				next.stats.Candidates, r.form.Expected)
		}
		next.test = prepared.counted(next.stats)
		next.prepare = &sieve{r.setup}
	}
	return next, nil
}
