package propagate

import (
	"iter"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/schema"
)

// scores is the round for one step, where a step is one iteration of one period; see PROTOCOL.md,
// section 3.2. The round for iteration i of period z is named "scores.z.i". Each party computes the
// step's input scores and sends them to itself. It also sends each peer re-randomized ciphertexts
// of the scores that the peer needs, in the agreed order. A sourceCollector gathers the incoming
// scores, and the next round applies the update rule to them.
type scores struct {
	*agreed
	step     int        // zero-based iteration across all periods; period = step / iterations
	previous *encrypted // previous round's scores; nil in step 0, for an auditor and after Release
}

// encrypted holds the scores that a party has at the end of a round.
type encrypted struct {
	step    int
	initial []uint64 // this party's plaintext scores in step 0; nil in later steps
	// sources holds this party's encrypted scores (except in step 0), followed by each peer's, in
	// the order defined by agreed.flows.
	sources *modular.Vector
}

// update applies one iteration to e and returns the new scores of accounts [from, to), using one
// multi-exponentiation per account.
func (a *agreed) update(e *encrypted, from, to int) *modular.Vector {
	sums := a.sums(e.step, from, to)
	if e.step > 0 {
		return a.multiExp(e.sources, sums)
	}
	own, foreign := splitSums(sums, e.initial)
	return a.multiExp(e.sources, foreign).Mul(a.Key.Embed(own))
}

func (s *setup) multiExp(sources *modular.Vector, sums modular.Sums) *modular.Vector {
	if s.Workers != nil {
		return job.Sums(s.Workers, s.Key, sources, sums)
	}
	return sources.MultiExp(sums)
}

func (r *scores) period() int { return r.step / r.Manifest.Iterations() }

func (r *scores) Plan() party.Plan {
	about := party.About{
		Summary: "batches of ciphertexts",
		Purpose: "Each bank sends another the encrypted scores that the other needs for the next iteration.",
		Sealed:  "a batch of encrypted scores",
		Own:     "all its encrypted scores",
	}
	names := r.roundsFrom(r.step)
	plan := party.Plan{Name: names[0], About: about, Phase: Scores, Rest: names[1:]}
	if r.step == 0 {
		plan.Phase = Encryption
	}
	for from := range r.n {
		for to := range r.n {
			low, high := r.expectedCount(from, to)
			message := party.Message{From: from, To: to, Width: r.width(), Min: low, Max: high}
			if from == to {
				message.Width = r.ownWidth()
			}
			plan.Messages = append(plan.Messages, message)
		}
	}
	// Avoid capturing r, which would keep r.previous in memory.
	common := r.agreed
	step := r.step
	period := r.period()
	plan.Collect = func() party.Collector {
		return newSourceCollector(common.setup, step, common.flows[period].receive)
	}
	return plan
}

// ownWidth returns the size of a score in a party's message to itself.
func (r *scores) ownWidth() int {
	if r.step == 0 && schema.VersionFeatures(r.Manifest.Version).PlainInitial {
		return initialWidth
	}
	return r.width()
}

// expectedCount returns bounds on the number of scores in a message between two members. They are
// exact if this party is the sender or recipient.
func (r *scores) expectedCount(from, to int) (low, high int) {
	switch {
	case r.self < 0 || (from != r.self && to != r.self):
		return 0, r.announced[from]
	case from == to:
		return r.accounts(), r.accounts()
	case from == r.self:
		count := len(r.flows[r.period()].send[to])
		return count, count
	}
	count := r.flows[r.period()].receive[from]
	return count, count
}

func (r *scores) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		out := newOutgoing(r.agreed, r.step, r.flows[r.period()].send)
		own := func(p part) []byte { return r.update(r.previous, p.first, p.end).Append(nil) }
		current := out.kept
		if r.step == 0 {
			initial := r.initialScores()
			own = func(p part) []byte { return r.encodeInitial(initial[p.first:p.end]) }
			current = func(accounts []int) *modular.Vector {
				return r.embed(len(accounts), func(i int) uint64 { return initial[accounts[i]] })
			}
		}
		for p, data := range computeParts(split(r.self, s.Restored(r.self), r.accounts(), r.ownWidth()),
			r.ahead(), own) {
			if r.step > 0 {
				out.keep(p.first, data)
			}
			if !yield(party.Chunk{To: r.self, Data: data}, nil) {
				return
			}
		}
		out.sendAll(s, current, yield)
	}
}

// Release returns the round without the previous step's scores, so that they can be freed.
func (r *scores) Release() party.Round { return &scores{agreed: r.agreed, step: r.step} }

// Verify panics, because this round's messages go to its collector instead.
func (r *scores) Verify(party.Message, []byte) error { panic("propagate: the messages were collected") }

func (r *scores) Next(in party.Inbox) (party.Round, error) {
	var kept *encrypted
	if in.Self >= 0 {
		sources, err := in.Collected.(*sourceCollector).checkedSources()
		if err != nil {
			return nil, err
		}
		kept = &encrypted{step: r.step, sources: sources}
		if r.step == 0 {
			kept.initial = r.initialScores()
		}
	}
	if r.step+1 < r.packing.Steps {
		return &scores{agreed: r.agreed, step: r.step + 1, previous: kept}, nil
	}
	return &final{agreed: r.agreed, previous: kept}, nil
}
