package propagate

// This file has the code of protocols 4 to 7, which stays so that stored sessions can be replayed
// and their results recovered. Protocols 4 and 5 use the key of a separate session, and exchange
// tags in the agree round. Protocols 6 and 7 find alerts in flags rounds.

import (
	"cmp"
	"fmt"
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/ladder"
	"riskprop/crypto/paillier"
	"riskprop/party"
	"riskprop/schema"
)

// reconciles reports whether the session has the matching rules and accept round of protocol 5.
func reconciles(m schema.PropagateManifest) bool { return schema.VersionFeatures(m.Version).Reconciles }

// EncryptionRound returns the number of the first scores round in protocols 4 and 5.
func EncryptionRound(m schema.PropagateManifest) int { return len(firstRounds(m)) }

// firstRounds returns the names of the setup rounds in protocols 4 and 5.
func firstRounds(m schema.PropagateManifest) []string {
	if reconciles(m) {
		return []string{"agree", "accept"}
	}
	return []string{"agree"}
}

// planTags adds the messages of the match round to the plan of the agree round.
func (r *agree) planTags(plan *party.Plan) {
	tags, collect := r.tagMessages()
	plan.Messages = append(plan.Messages, tags...)
	plan.Collect = collect
	plan.About.Summary = "the terms, and payment tags"
	plan.About.Purpose += " " + aboutMatch().Purpose
	plan.About.Sealed = aboutMatch().Sealed
	slices.SortFunc(plan.Messages, func(a, b party.Message) int { return cmp.Or(a.From-b.From, a.To-b.To) })
}

// skipAccept returns the round that follows the matching in protocol 4, which has no accept round.
func (a *agreed) skipAccept() (party.Round, error) {
	if err := a.checkPolicies(BookRules{}); err != nil {
		return nil, err
	}
	return &scores{agreed: a}, nil
}

// embedInitial encodes initial scores as protocol 4 does; see [InitialScores].
func (s *setup) embedInitial(initial []uint64) []byte {
	return s.embed(len(initial), func(i int) uint64 { return initial[i] }).Append(nil)
}

// InitialScores decodes own, a party's message to itself in the first scores round of protocol 4.
// It holds unrandomized ciphertexts, 1 + N·score. The results are in units of 2^-score_bits.
func InitialScores(key *paillier.Key, own []byte) []*big.Int {
	width := key.Ring().Width()
	scores := make([]*big.Int, len(own)/width)
	for i := range scores {
		score := new(big.Int).SetBytes(own[i*width : (i+1)*width])
		scores[i] = score.Div(score, key.N)
	}
	return scores
}

// flags is a round that reveals which of each bank's shuffled scores reach a threshold. It is one
// step of the bank's search for alerts; see [ladder.Descent] and PROTOCOL.md, section 8.6. All
// parties compute the search state from the log, so no bank chooses which bits are opened. A bank
// that cheats can still choose the values whose bits they are, and so learn scores sent to it.
//
// The round requires all members, because detecting a forged share takes t+1 honest shares. An
// undetected forger could keep the scores in the search until all their bits were revealed.
type flags struct {
	*alertState
	circuit  ladder.Circuit   // this party's shares of the comparison results; zero for an auditor
	descents []ladder.Descent // state of each owner's alert search
	step     int              // current step of the alert search, starting at 0
}

// newFlags returns the first flags round, given the finished circuit.
func newFlags(c *alertState, circuit ladder.Circuit) *flags {
	r := &flags{alertState: c, circuit: circuit}
	for _, accounts := range c.announced {
		r.descents = append(r.descents, ladder.NewDescent(accounts, c.Manifest.Budget(accounts), c.alertValueBits()))
	}
	return r
}

func (r *flags) Plan() party.Plan {
	about := party.About{
		Summary: "shares of comparisons",
		Purpose: "The banks reveal which shuffled scores exceed a threshold, to narrow down each bank's alerts.",
		Public:  "shares of comparison results",
	}
	size := 0
	for _, d := range r.descents {
		size += ladder.Size(len(d.Candidates))
	}
	plan := r.openingPlan(fmt.Sprintf("flags.%d", r.step+1), about, size)
	plan.Search, plan.Rest = true, []string{"release"}
	return plan
}

func (r *flags) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	var shares []ladder.Vector
	for owner, d := range r.descents {
		shares = append(shares, r.ownerSlice(owner, r.circuit.Flags(d.Rung())).Gather(d.Candidates))
	}
	return broadcast(shares)
}

func (r *flags) Next(in party.Inbox) (party.Round, error) {
	opened, err := r.sharing.Open(in.Broadcast)
	if err != nil {
		return nil, err
	}
	next := &flags{r.alertState, r.circuit, slices.Clone(r.descents), r.step + 1}
	for owner, d := range r.descents {
		if !d.Done() {
			next.descents[owner] = d.Next(func(i int) bool { return ladder.Bit(opened, i) == 1 })
			opened = opened[ladder.Size(len(d.Candidates)):]
		}
	}
	if slices.ContainsFunc(next.descents, func(d ladder.Descent) bool { return !d.Done() }) {
		return next, nil
	}
	last := &release{alertState: r.alertState, circuit: r.circuit}
	for _, d := range next.descents {
		last.choices = append(last.choices, choice{d.Chosen, d.Misfit, AlertCount{Crowded: d.Crowded, Tied: d.Tied}})
	}
	return last, nil
}
