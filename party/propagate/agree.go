package propagate

import (
	"errors"
	"fmt"
	"iter"

	"riskprop/party"
	"riskprop/schema"
)

// agree is the round in which every member broadcasts its manifest, its account count and a
// commitment to its input; see PROTOCOL.md, section 3.1.
//
// Each party also sends itself its ledger digest, its [header] and the tags (keyed hashes) of its
// transactions. After a restart, it uses this message to reject changed input and to restore the
// original header.
type agree struct{ *setup }

const maxAnnouncement = 16 << 10 // maximum size of an encoded schema.Announcement, in bytes

// ErrOtherData indicates that a party resumed a session after its input data changed. Errors that
// wrap it also wrap [party.ErrInput].
var ErrOtherData = errors.New("changed after this session started")

func (r *agree) Plan() party.Plan {
	about := party.About{
		Summary: "the terms of the session",
		Purpose: "Each bank publishes the terms, which must match the others', and its number of accounts.",
		Public:  "the terms and an announcement",
		Own:     "a hash of its input, and its tags",
	}
	plan := r.setupPlan("agree", about)
	plan.Protocol = r.Manifest.Protocol()
	for from := range r.n {
		plan.Messages = append(plan.Messages,
			party.Message{From: from, To: party.Everybody, Width: 1, Min: 1, Max: maxAnnouncement, Whole: true},
			party.Message{From: from, To: from, Width: tagWidth, Min: 1, Max: 1 + r.n*int(r.Manifest.MaxEdges),
				Whole: true, Pinned: r.Manifest.Neighbourhood || opensOnlyAlerts(r.Manifest)})
	}
	if !r.Manifest.OwnKey() {
		r.planTags(&plan)
	}
	return plan
}

func (r *agree) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if s.Self() != r.self {
			yield(party.Chunk{}, fmt.Errorf("%w: the data belongs to %s", party.ErrInput, r.Ledger.Bank))
			return
		}
		blinding := readSeed(s.Stream("commitment"))
		digest := r.Ledger.Digest()
		announcement := schema.Announcement{
			Manifest:   r.Manifest,
			Accounts:   uint32(r.accounts()),
			Commitment: schema.Digest("riskprop/v1 commitment", blinding[:], digest[:]),
		}
		if !yield(party.Chunk{To: party.Everybody, Data: schema.Encode(announcement)}, nil) {
			return
		}
		choices, resumed := readHeader(s.Restored(r.self), digest)
		if !resumed {
			choices = r.newHeader()
		}
		all := r.sharedEntries()
		message := make([]byte, (1+len(all.entries))*tagWidth)
		own := tags(message[copy(message, choices.encode(digest)):])
		r.putTags(own, s, all)
		for peer := range r.n {
			if peer == r.self && !yield(party.Chunk{To: peer, Data: message}, nil) {
				return
			}
			if peer != r.self && !r.Manifest.OwnKey() && !own.send(peer, all, yield) {
				return
			}
		}
	}
}

func (r *agree) Verify(message party.Message, data []byte) error {
	if message.To == message.From {
		return nil
	}
	if message.To != party.Everybody { // a peer's tags (see planTags), if they bypass the collector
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
	next := &match{setup: r.setup, announced: announced}
	if in.Self >= 0 {
		own := in.Private[in.Self]
		choices, sameData := readHeader(own, r.Ledger.Digest())
		if !sameData {
			return nil, fmt.Errorf("%w: the data of %s %w: restore the original files, or start a new session",
				party.ErrInput, r.Ledger.Bank, ErrOtherData)
		}
		next.setup = r.withRules(r.Ledger.Rules.WithHubLimit(choices.limit))
		next.blend = choices.blend
		next.own = own[tagWidth:]
	}
	if err := r.checkCeilings(announced); err != nil {
		return nil, err
	}
	if !r.Manifest.OwnKey() {
		return next.Next(in) // in holds the tags too
	}
	return party.Hybrid(r.n, next), nil
}

// checkCeilings returns a [party.Refusal] if a member announced more accounts than its ceiling
// allows. The error does not blame the member, because ceilings are not part of the agreed
// manifest: the member may have been given different ceilings, and a replay may run without any.
func (r *agree) checkCeilings(announced []int) error {
	for member, name := range r.Roster.Names() {
		if r.Ceilings != nil && announced[member] > r.Ceilings[name] {
			reason := fmt.Sprintf("%s announces %d accounts, and its ceiling is %d: "+
				"it must correct its data, or all must agree on max_accounts",
				name, announced[member], r.Ceilings[name])
			return &party.Refusal{Reason: reason, Err: errors.New(reason)}
		}
	}
	return nil
}
