package propagate

import (
	"iter"

	"riskprop/crypto/modular"
	"riskprop/party"
	"riskprop/party/internal/job"
	"riskprop/party/parallel"
)

// final is the round in which every party packs several final scores into each ciphertext c and
// publishes c mod N; see PROTOCOL.md, section 3.3. This residue is independent of the scores, yet
// suffices for partial decryption. The party sends c only to itself, sealed, and recomputes the
// residues from that copy after a restart.
//
// Packing may be delegated to workers, but re-randomization is always local, so that workers never
// learn c. Anyone who has c can decrypt it with the partial decryptions on the log and one more key
// share.
type final struct {
	*agreed
	previous *encrypted // encrypted scores before the last iteration; nil for an auditor and after Release
}

func (r *final) Plan() party.Plan {
	about := party.About{
		Summary: "residues of the final scores",
		Purpose: "Each bank packs its encrypted final scores, and publishes residues that reveal none of them.",
		Public:  "residues of packed ciphertexts",
		Own:     "its packed ciphertexts",
	}
	plan := party.Plan{Name: "final", About: about, Phase: Packing, Rest: r.roundsAfter("final")}
	for from, accounts := range r.announced {
		count := r.packedCount(accounts)
		plan.Messages = append(plan.Messages,
			fixedMessage(from, from, r.width(), count), fixedMessage(from, party.Everybody, r.residueWidth(), count))
	}
	return plan
}

func (r *final) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		a := r.agreed
		if opensOnlyAlerts(r.Manifest) {
			a = a.shuffled(readSeed(s.SessionStream(orderLabel)))
		}
		pack := func(p part) []byte { // p is a range of packed ciphertexts, not accounts
			first := p.first * r.perCiphertext
			updated := r.addOffset(a.update(r.previous, first, min(p.end*r.perCiphertext, r.opened())))
			if opensOnlyAlerts(r.Manifest) {
				updated = a.addBases(updated, first)
			}
			name := func(i int) int { return p.first + i }
			return r.rerandomizeLocally(randomizerStreams(s, name), r.unmark(s, name, r.pack(updated))).Append(nil)
		}
		parts := split(r.self, s.Restored(r.self), r.packedCount(r.accounts()), r.width())
		for _, data := range computeParts(parts, parallel.Ahead(), pack) {
			residues := r.Key.Residues(r.ownCiphertexts(data)).Append(nil)
			if !yield(party.Chunk{To: r.self, Data: data}, nil) ||
				!yield(party.Chunk{To: party.Everybody, Data: residues}, nil) {
				return
			}
		}
	}
}

// pack puts several final scores into each ciphertext.
func (s *setup) pack(v *modular.Vector) *modular.Vector {
	if s.Workers != nil {
		return job.Packs(s.Workers, s.Key, v, s.perCiphertext, s.slotBits)
	}
	return v.Horner(s.perCiphertext, s.slotBits)
}

// Release returns a copy of r that omits the previous step's scores, so that their memory can be
// freed.
func (r *final) Release() party.Round { return &final{agreed: r.agreed} }

// Verify checks that the ciphertexts or residues in data are invertible.
func (r *final) Verify(message party.Message, data []byte) error {
	if message.To != party.Everybody {
		v, err := r.decode(data)
		if err == nil {
			err = r.Key.Check(v)
		}
		return err
	}
	return r.Key.CheckResidues(data)
}

func (r *final) Next(in party.Inbox) (party.Round, error) {
	next := &open{decryption: newDecryption(r.agreed, in.Transcript)}
	copy(next.packed, in.Broadcast)
	if in.Self >= 0 {
		ciphertexts, err := r.decode(in.Private[in.Self])
		if err != nil {
			return nil, err
		}
		next.ciphertexts = ciphertexts
	}
	if opensOnlyAlerts(r.Manifest) {
		return &mask{next}, nil
	}
	return next, nil
}

// residueWidth returns the size of a residue modulo N in bytes.
func (s *setup) residueWidth() int { return s.Key.ResidueRing().Width() }
