package propagate

import (
	"fmt"
	"iter"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/party"
)

// rank is a round of one step in every owner's [ladder.Ranking]; see PROTOCOL.md, section 4.6. An
// account's key is its alert value without the lowest bits, followed by its tie number. While the
// keys have several blocks, the members multiply shares to merge them. Then they open the outcomes.
//
// All parties compute the rankings from the log, so no bank decides alone which keys are compared.
// The rounds require all members, because detecting a forged share takes t+1 honest shares.
type rank struct {
	*alertState
	circuit  ladder.Circuit   // the finished adder circuit; zero for an auditor
	ties     []ladder.Vector  // shares of the bits of the tie numbers; nil for an auditor
	rankings []ladder.Ranking // by owner

	step, round int               // the step, and the round within it, both starting at 1
	blocks      int               // blocks left in each key
	listSize    int               // bytes that the step's comparisons occupy in each bit plane
	comparison  ladder.Comparison // zero for an auditor
}

func rankName(step, round int) string { return fmt.Sprintf("rank.%d.%d", step, round) }

// newRank returns the round that follows the last add round, given the state after it.
func newRank(added *add) party.Round {
	r := &rank{alertState: added.alertState, circuit: added.circuit, ties: added.ties}
	var rankings []ladder.Ranking
	for _, accounts := range r.announced {
		rankings = append(rankings, ladder.NewRanking(accounts, r.Manifest.Budget(accounts)))
	}
	return r.nextStep(rankings)
}

// nextStep returns the first round of the next step of rankings, or release if all are done.
func (r *rank) nextStep(rankings []ladder.Ranking) party.Round {
	var asked, pivots []uint32 // indexes in the vectors of all owners' accounts
	for owner, ranking := range rankings {
		first := uint32(8 * r.starts[owner])
		positions, pivot := ranking.Question()
		for _, position := range positions {
			asked = append(asked, first+position)
			pivots = append(pivots, first+pivot)
		}
	}
	if asked == nil {
		last := &release{alertState: r.alertState, circuit: r.circuit}
		for _, ranking := range rankings {
			last.choices = append(last.choices, choice{ranking.Chosen, ranking.Misfit, AlertCount{ranked: true}})
		}
		return last
	}
	next := &rank{alertState: r.alertState, circuit: r.circuit, ties: r.ties, rankings: rankings,
		step: r.step + 1, round: 1, listSize: ladder.Size(len(asked))}
	next.blocks = r.tieBits() + r.alertValueBits() - ladder.LowestBit
	if r.self >= 0 {
		next.comparison = ladder.NewComparison(slices.Concat(r.ties, r.circuit.Ranked()), asked, pivots)
	}
	return next
}

func (r *rank) dealtSize(int) int { return 2 * (r.blocks / 2) * r.listSize }

func (r *rank) Plan() party.Plan {
	about := party.About{
		Summary: "shares of comparisons",
		Purpose: "The banks compare shuffled scores with each other, to find each bank's alerts.",
		Public:  "shares of comparison results",
		Sealed:  "shares of products of bits",
		Own:     "its own shares",
	}
	name := rankName(r.step, r.round)
	plan := r.openingPlan(name, about, r.listSize)
	if r.blocks > 1 {
		plan = r.dealingPlan(name, about, r.sharing.Multipliers(), r.dealtSize)
	}
	plan.Phase = Comparison
	plan.Search, plan.Rest = true, []string{"release"}
	return plan
}

func (r *rank) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	if r.blocks > 1 {
		return r.multiply(s, r.comparison.Multiply)
	}
	return broadcast([]ladder.Vector{r.comparison.Greater()})
}

func (r *rank) Next(in party.Inbox) (party.Round, error) {
	if r.blocks == 1 {
		return r.open(in)
	}
	next := *r
	next.round++
	next.blocks = (r.blocks + 1) / 2
	if in.Self >= 0 {
		next.comparison = r.comparison.Next(r.reduce(in, r.dealtSize(in.Self)))
	}
	return &next, nil
}

// open completes the step with the outcomes whose shares the members have broadcast.
func (r *rank) open(in party.Inbox) (party.Round, error) {
	opened, err := r.sharing.Open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	rankings, first := slices.Clone(r.rankings), 0
	for owner, ranking := range r.rankings {
		if ranking.Done() {
			continue
		}
		rankings[owner], err = ranking.Next(func(i int) bool { return ladder.Bit(opened, first+i) == 1 })
		if err != nil {
			return nil, err
		}
		positions, _ := ranking.Question()
		first += len(positions)
	}
	return r.nextStep(rankings), nil
}
