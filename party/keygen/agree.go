package keygen

import (
	"fmt"
	"iter"

	"riskprop/party"
	"riskprop/schema"
)

// maxManifest bounds the encoded manifest, in bytes.
const maxManifest = 1024

// freshSize is the size in bytes of a party's fresh randomness, and of its digest.
const freshSize = 32

// agree is the round in which every member broadcasts its manifest (PROTOCOL.md, section 2.1). The
// protocol assumes that all parties use the same parameters, so this round detects a mismatch early
// and reports the differing field.
//
// Every party also sends itself random bytes, which seed all its later randomness, and broadcasts
// their digest. Repeating a key generation on an empty log therefore yields a different key.
type agree struct {
	*setup
	// fresh is this party's new randomness. After a restart, the value in the log takes precedence.
	fresh [freshSize]byte
}

func (r *agree) Plan() party.Plan {
	about := party.About{
		Summary: "the parameters of the key",
		Purpose: "The banks publish the parameters of the key, which must all match.",
		Public:  "the manifest",
		Own:     "fresh randomness",
	}
	plan := r.plan("agree", about, Stats{}, nil)
	plan.Protocol = r.manifest.Protocol()
	for from := range r.n {
		plan.Messages = append(plan.Messages,
			party.Message{From: from, To: from, Width: freshSize, Min: 1, Max: 1, Fresh: true},
			party.Message{From: from, To: party.Everybody, Width: 1, Min: 1, Max: freshSize + maxManifest})
	}
	return plan
}

func (r *agree) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		fresh := r.fresh[:]
		if restored := s.Restored(s.Self()); len(restored) > 0 {
			fresh = restored
		}
		if yield(party.Chunk{To: s.Self(), Data: fresh}, nil) {
			digest := schema.Digest("riskprop/v1 fresh randomness", fresh)
			yield(party.Chunk{To: party.Everybody, Data: append(digest[:], schema.Encode(r.manifest)...)}, nil)
		}
	}
}

// ReadManifest decodes the manifest from a member's broadcast in the agree round.
func ReadManifest(data []byte) (schema.KeygenManifest, error) {
	if len(data) < freshSize {
		return schema.KeygenManifest{}, fmt.Errorf("%w: %d bytes hold no manifest", schema.ErrUntrusted, len(data))
	}
	return schema.Decode[schema.KeygenManifest](data[freshSize:], maxManifest)
}

func (r *agree) Verify(message party.Message, data []byte) error {
	if message.To != party.Everybody {
		return nil
	}
	theirs, err := ReadManifest(data)
	if err != nil {
		return err
	}
	return schema.Compare(r.manifest.Fields(), theirs.Fields(), r.roster.Member(message.From).Name)
}

func (r *agree) Next(party.Inbox) (party.Round, error) { return r.newAttempt(Stats{}), nil }
