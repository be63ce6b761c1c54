package propagate

import (
	"iter"
	"slices"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// match is the round in which every two members exchange the tags of the transactions between them,
// and find those that both list; PROTOCOL.md, section 3.1. It is part of agree, except in protocol 6,
// where it waits for the hybrid seals.
type match struct {
	*setup
	announced []int // accounts of each member
	own       tags  // nil for an auditor
}

// tagMessages returns the plan's messages with tags for other members, and their collector.
func (s *setup) tagMessages() ([]party.Message, func() party.Collector) {
	var messages []party.Message
	for from := range s.n {
		for to := range s.n {
			if from != to {
				messages = append(messages,
					party.Message{From: from, To: to, Width: tagWidth, Max: int(s.Manifest.MaxEdges)})
			}
		}
	}
	members := s.n // so that the plan does not keep the ledger alive
	return messages, func() party.Collector { return &comparison{parts: make([][]tagPart, members)} }
}

func aboutMatch() party.About {
	return party.About{
		Summary: "tags of interbank payments",
		Purpose: "Each pair of banks finds the payments that both list, using keyed tags that name no account.",
		Sealed:  "tags of its payments with this bank",
	}
}

func (r *match) Plan() party.Plan {
	plan := r.setupPlan("match", aboutMatch())
	plan.Messages, plan.Collect = r.tagMessages()
	return plan
}

func (r *match) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		all := r.sharedEntries()
		for peer := range r.n {
			if peer != r.self && !r.own.send(peer, all, yield) {
				return
			}
		}
	}
}

// send yields the tags for a peer, and reports whether the caller wants more.
func (t tags) send(peer int, all shared, yield func(party.Chunk, error) bool) bool {
	for part := range slices.Chunk(t.sortedFor(peer, all), schema.PerPart(tagWidth)) {
		if !yield(party.Chunk{To: peer, Data: t.of(part)}, nil) {
			return false
		}
	}
	return true
}

// Verify is called only by a caller that does without the collector.
func (r *match) Verify(_ party.Message, data []byte) error {
	return r.checkTags([]tagPart{{tags: data}})
}

func (r *match) Next(in party.Inbox) (party.Round, error) {
	next := &agreed{setup: r.setup, announced: r.announced}
	if in.Self >= 0 {
		compact := *r.setup // a compact ledger has the numbers that flows need
		compact.Ledger = r.Ledger.Compact()
		if err := compact.match(next, comparisonOf(in), r.own); err != nil {
			return nil, err
		}
		next.setup = r.withoutEdges()
	}
	if reconciles(r.Manifest) {
		return &accept{next}, nil
	}
	if err := next.refusal(); err != nil {
		return nil, err
	}
	return &scores{agreed: next}, nil
}

// match finds the edges that both sides list, and computes all that needs the ledger's edges.
func (s *setup) match(next *agreed, c *comparison, own tags) error {
	if err := c.compare(s, own); err != nil {
		return err
	}
	m := s.Ledger.Summarize(c.status, slices.Clone(c.rests), int(s.Manifest.Periods))
	next.report.Matching = m
	next.report.HubLimit = s.Ledger.Rules.HubLimit
	next.report.Dropped = s.Ledger.Income(m, ledger.Ignored)
	for _, p := range m.Peers {
		peer, _ := s.Roster.Index(p.Peer)
		next.report.Peers = append(next.report.Peers,
			PeerCounts{p.Peer, next.announced[peer], p.Agreed, p.OnlyHere, p.OnlyThere, p.AmountsDiffer, p.LeftOut})
	}
	next.flows = s.sortFlows(m, c.orders)
	next.selection = s.selectAccounts(next.report.Dropped)
	next.countSources()
	return nil
}
