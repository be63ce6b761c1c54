package propagate

import (
	"iter"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/schema"
)

// scores is the round of one iteration in one period; PROTOCOL.md, section 3.2. In scores.z.i every
// party sends its scores as they are before iteration i of period z. It computes them and sends
// them to itself. To every other member it sends re-randomized ciphertexts of the source accounts
// that the member needs, in the agreed order. What a party receives goes to a sourceCollector,
// which the plan names, and the next round computes the iteration from it.
type scores struct {
	*agreed
	step     int        // from 0; period = step / iterations
	previous *encrypted // nil in the first round, and as soon as this party has sent its messages
}

// encrypted holds the scores that a party has at the end of a round.
type encrypted struct {
	step    int
	initial []uint64        // in step 0: the scores of the party's own accounts, which sources lacks then
	sources *modular.Vector // first the party's own accounts, then what each member has sent; numbered as in flows
}

// update computes the scores of the step after e for a range of accounts, with one
// multi-exponentiation for each account.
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
	// so that the plan does not keep r.previous alive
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

// expectedCount returns the limits for the number of ciphertexts from one member to another, as far
// as this party knows it.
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
		for p, data := range computed(split(r.self, s.Restored(r.self), r.accounts(), r.ownWidth()), r.ahead(), own) {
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

// Release drops the scores of the step before.
func (r *scores) Release() party.Round { return &scores{agreed: r.agreed, step: r.step} }

// Verify panics: the plan has a collector.
func (r *scores) Verify(party.Message, []byte) error { panic("propagate: the messages were collected") }

func (r *scores) Next(in party.Inbox) (party.Round, error) {
	var kept *encrypted
	if in.Self >= 0 {
		sources, err := in.Collected.(*sourceCollector).checked()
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
