package propagate

import (
	"bytes"
	"fmt"
	"io"
	"iter"
	"slices"

	"riskprop/party"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// agree is the round in which every member broadcasts its manifest, the number of its
// accounts, and a commitment to its input; PROTOCOL.md, section 3.1. Every two members also
// exchange tags of the transactions between them. A party sends the digest of its input and its own
// tags to itself. If it is restarted with other input, it refuses to go on.
type agree struct{ *setup }

const maxAnnouncement = 16 << 10 // bytes

func (r *agree) Plan() party.Plan {
	plan := party.Plan{Name: "agree", Phase: Setup, Protocol: r.Manifest.Protocol(),
		Rest: append(firstRounds(r.Manifest)[1:], r.roundsFrom(0)...)}
	members, maxEdges := r.n, int(r.Manifest.MaxEdges)
	plan.Collect = func() party.Collector { return &comparison{parts: make([][]tagPart, members)} }
	for from := range r.n {
		plan.Messages = append(plan.Messages,
			party.Message{From: from, To: party.Everybody, Width: 1, Min: 1, Max: maxAnnouncement, Whole: true})
		for to := range r.n {
			own := party.Message{From: from, To: to, Width: tagWidth, Max: maxEdges}
			if from == to {
				own.Min, own.Max, own.Whole = 1, 1+r.n*maxEdges, true
			}
			plan.Messages = append(plan.Messages, own)
		}
	}
	return plan
}

// compact returns the round with a compact ledger, which has the numbers that flows need.
func (r *agree) compact() *agree {
	copied := *r.setup
	copied.Ledger = r.Ledger.Compact()
	return &agree{&copied}
}

func (r *agree) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if s.Self() != r.self {
			yield(party.Chunk{}, fmt.Errorf("%w: these are the data of %s", party.ErrInput, r.Ledger.Bank))
			return
		}
		blinding := make([]byte, 32)
		if _, err := io.ReadFull(s.Stream("commitment"), blinding); err != nil {
			panic("propagate: " + err.Error())
		}
		digest := r.Ledger.Digest()
		announcement := schema.Announcement{
			Manifest:   r.Manifest,
			Accounts:   uint32(r.accounts()),
			Commitment: schema.Digest("riskprop/v1 commitment", blinding, digest[:]),
		}
		if !yield(party.Chunk{To: party.Everybody, Data: schema.Encode(announcement)}, nil) {
			return
		}
		all := r.sharedEntries()
		message := make([]byte, (1+len(all.entries))*tagWidth)
		own := tags(message[copy(message, digest[:]):])
		r.putTags(own, s, all)
		for peer := range r.n {
			if peer == r.self {
				if !yield(party.Chunk{To: peer, Data: message}, nil) {
					return
				}
				continue
			}
			for part := range slices.Chunk(own.sortedFor(peer, all), schema.PerPart(tagWidth)) {
				if !yield(party.Chunk{To: peer, Data: own.of(part)}, nil) {
					return
				}
			}
		}
	}
}

func (r *agree) Verify(message party.Message, data []byte) error {
	if message.To == message.From {
		return nil
	}
	if message.To != party.Everybody { // only for a caller that does without the collector
		return r.checkTags([]tagPart{{tags: data}})
	}
	theirs, err := schema.Decode[schema.Announcement](data, maxAnnouncement)
	if err != nil {
		return err
	}
	sender := r.Roster.Member(message.From).Name
	if err := schema.Compare(r.Manifest.Fields(), theirs.Manifest.Fields(), sender); err != nil {
		return err
	}
	if theirs.Accounts > r.maxAccounts() {
		return fmt.Errorf("it announces %d accounts, %d are allowed", theirs.Accounts, r.maxAccounts())
	}
	return nil
}

func (r *agree) Next(in party.Inbox) (party.Round, error) {
	announced := make([]int, r.n)
	for i, data := range in.Broadcast {
		announcement, err := schema.Decode[schema.Announcement](data, maxAnnouncement)
		if err != nil {
			return nil, err
		}
		announced[i] = int(announcement.Accounts)
	}
	next := &agreed{setup: r.setup, announced: announced}
	if in.Self >= 0 {
		if err := r.compact().match(next, in); err != nil {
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

// match finds the edges that both sides list.
func (r *agree) match(next *agreed, in party.Inbox) error {
	own, digest := in.Private[r.self], r.Ledger.Digest()
	if !bytes.Equal(own[:tagWidth], digest[:]) {
		return fmt.Errorf("%w: the data of %s have changed since this session began: use the files that it began with, or begin a new session",
			party.ErrInput, r.Ledger.Bank)
	}
	c := comparisonOf(in)
	if err := c.compare(r.setup, own[tagWidth:]); err != nil {
		return err
	}
	m := r.Ledger.Summarize(c.status, slices.Clone(c.rests), int(r.Manifest.Periods))
	next.report.Matching, next.report.Dropped = m, r.Ledger.Income(m, ledger.Ignored)
	for _, p := range m.Peers {
		peer, _ := r.Roster.Index(p.Peer)
		next.report.Peers = append(next.report.Peers,
			PeerCounts{p.Peer, next.announced[peer], p.Agreed, p.OnlyHere, p.OnlyThere, p.AmountsDiffer, p.LeftOut})
	}
	next.flows = r.sortFlows(m, c.orders)
	next.selection = r.selectAccounts(next.report.Dropped)
	next.countSources()
	return nil
}
