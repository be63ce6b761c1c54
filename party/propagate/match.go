package propagate

import (
	"fmt"
	"iter"
	"slices"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// match is the round in which each pair of members exchanges tags to find the transactions that
// both list; see PROTOCOL.md, section 3.1. It runs once hybrid encryption is set up.
type match struct {
	*setup
	announced []int // number of accounts announced by each member
	own       tags  // this party's tags; nil for an auditor
}

// tagMessages returns the planned messages in which members send each other their edge tags, and a
// constructor for the collector that receives them.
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
	members := s.n // avoid capturing s, which would keep the ledger in memory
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
		// Each member starts with a different peer, so that all can download from the start. The head
		// sorts its parts by recipient, so the order changes no record.
		for i := 1; i < r.n; i++ {
			if !r.own.send((r.self+i)%r.n, all, yield) {
				return
			}
		}
	}
}

// send yields the tags for peer in sorted order. It returns false if yield does.
func (t tags) send(peer int, all shared, yield func(party.Chunk, error) bool) bool {
	for part := range slices.Chunk(t.sortedFor(peer, all), schema.PerPart(tagWidth)) {
		if !yield(party.Chunk{To: peer, Data: t.gather(part)}, nil) {
			return false
		}
	}
	return true
}

// Verify checks a peer's tags. It is called only if the messages bypass the round's
// [party.Collector], which normally checks them.
func (r *match) Verify(_ party.Message, data []byte) error {
	return r.checkTags([]tagPart{{tags: data}})
}

func (r *match) Next(in party.Inbox) (party.Round, error) {
	next := &agreed{setup: r.setup, announced: r.announced}
	if in.Self >= 0 {
		compact := *r.setup // buildFlows needs a compact ledger's account numbering
		compact.Ledger = r.Ledger.Compact()
		if err := compact.match(next, comparisonOf(in), r.own); err != nil {
			return nil, err
		}
		next.setup = r.withoutEdges()
	}
	if !reconciles(r.Manifest) {
		return next.skipAccept()
	}
	return &accept{next}, nil
}

// match finds the edges that both banks list, and fills in the fields of next that depend on the
// ledger's edges.
func (s *setup) match(next *agreed, c *comparison, own tags) error {
	if err := c.compare(s, own); err != nil {
		return err
	}
	m := s.Ledger.Summarize(c.status, slices.Clone(c.peerOnly), int(s.Manifest.Periods))
	next.report.Matching = m
	next.report.HubLimit = s.Ledger.Rules.HubLimit
	next.report.Dropped = s.Ledger.Income(m, ledger.Ignored)
	for _, p := range m.Peers {
		peer, _ := s.Roster.Index(p.Peer)
		next.report.Peers = append(next.report.Peers,
			PeerCounts{p.Peer, next.announced[peer], p.Agreed, p.OnlyHere, p.OnlyThere, p.AmountsDiffer, p.LeftOut})
	}
	next.flows = s.buildFlows(m, c.orders)
	next.selection = s.selectAccounts(next.report.Dropped)
	next.countSources()
	if s.blend {
		next.filler = next.fillerValue()
	}
	if schema.VersionFeatures(s.Manifest.Version).CapsScores {
		return next.checkSenders()
	}
	return nil
}

// checkSenders blames a peer whose matched payments have more sources than it has announced
// accounts. The peer would send one ciphertext for each source, and could thus exceed its ceiling.
func (a *agreed) checkSenders() error {
	for _, f := range a.flows {
		for peer, count := range f.receive {
			if count > a.announced[peer] {
				err := fmt.Errorf("its payments need %d scores, but it has announced only %d accounts",
					count, a.announced[peer])
				return &party.Fault{Member: peer, Private: true, Err: err}
			}
		}
	}
	return nil
}
