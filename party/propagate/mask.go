package propagate

import (
	"fmt"
	"iter"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/parallel"
	"riskprop/schema"
)

// mask is the round that adds random masks to the packed scores, so that the open round decrypts
// only masked values; see PROTOCOL.md, section 4.4. Each bank (the owner) has t helpers: the next t
// members in the roster. For each of the owner's packed ciphertexts, a helper encrypts a mask as M,
// broadcasts the residue M mod N and sends the owner the quotient ⌊M/N⌋. Each owner also sends
// itself the seed with which it shuffled its accounts.
type mask struct{ *open }

// helpedOwner returns the bank whose j-th helper is member. That bank is j places before member in
// the roster, wrapping around.
func (s *setup) helpedOwner(member, j int) int { return (member + s.n - j) % s.n }

// maskOf derives this party's mask for owner's i-th packed ciphertext. The derivation includes the
// transcript, which commits to that ciphertext, so a mask is never reused for a different
// plaintext.
func (a *agreed) maskOf(s *party.Secrets, transcript [32]byte, owner, i int) *big.Int {
	bound := new(big.Int).Quo(a.Key.N, big.NewInt(int64(a.Key.Threshold)))
	return sample.Below(s.SessionStream(fmt.Sprintf("mask %x %d %d", transcript, owner, i)), bound)
}

func (r *mask) Plan() party.Plan {
	about := party.About{
		Summary: "encrypted masks",
		Purpose: "Other banks encrypt random masks for each bank's scores, so that it can decrypt only masked ones.",
		Public:  "residues of encrypted masks",
		Sealed:  "the rest of the encrypted masks",
		Own:     "the seed of its permutation",
	}
	plan := party.Plan{Name: "mask", About: about, Phase: Comparison, Rest: r.roundsAfter("mask")}
	for from := range r.n {
		all := party.Message{From: from, To: party.Everybody, Width: r.residueWidth(), Withheld: true}
		for j := 1; j <= r.Key.Threshold; j++ {
			owner := r.helpedOwner(from, j)
			count := r.length(owner)
			plan.Messages = append(plan.Messages, fixedMessage(from, owner, all.Width, count))
			all.Min += count
		}
		all.Max = all.Min
		plan.Messages = append(plan.Messages, all, fixedMessage(from, from, 32, 1))
	}
	return plan
}

func (r *mask) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		var parts []part
		for j := 1; j <= r.Key.Threshold; j++ {
			owner := r.helpedOwner(r.self, j)
			parts = append(parts, split(owner, nil, r.length(owner), r.residueWidth())...)
		}
		for p, data := range computeParts(parts, parallel.Ahead(), func(p part) []byte { return r.encrypt(s, p) }) {
			residues, quotients := data[:len(data)/2], data[len(data)/2:]
			if !yield(party.Chunk{To: p.to, Data: quotients}, nil) ||
				!yield(party.Chunk{To: party.Everybody, Data: residues}, nil) {
				return
			}
		}
		seed := readSeed(s.SessionStream(orderLabel))
		yield(party.Chunk{To: r.self, Data: seed[:]}, nil)
	}
}

// encrypt encrypts the masks for p. It returns M mod N for every resulting ciphertext M, followed
// by every ⌊M/N⌋. It runs locally, so workers never see the masks.
func (r *mask) encrypt(s *party.Secrets, p part) []byte {
	masks := make([]*big.Int, p.end-p.first)
	for i := range masks {
		masks[i] = r.maskOf(s, s.Transcript(), p.to, p.first+i)
	}
	name := func(i int) int { return (p.first+i)*r.n + p.to }
	ciphertexts := r.rerandomizeLocally(randomizerStreams(s, name), r.unmark(s, name, r.Key.Embed(masks)))
	quotients := ciphertexts.Ints()
	for _, x := range quotients {
		x.Quo(x, r.Key.N)
	}
	return r.Key.ResidueRing().Vector(quotients).Append(r.Key.Residues(ciphertexts).Append(nil))
}

// Verify checks that residues are invertible and quotients are less than N.
func (r *mask) Verify(message party.Message, data []byte) (err error) {
	switch message.To {
	case party.Everybody:
		err = r.Key.CheckResidues(data)
	case message.From:
	default:
		_, err = r.Key.ResidueRing().Decode(data)
	}
	return err
}

func (r *mask) Next(in party.Inbox) (party.Round, error) {
	next := &open{decryption: newDecryption(r.agreed, in.Transcript), ciphertexts: r.ciphertexts}
	copy(next.packed, r.packed)
	for helper, data := range in.Broadcast {
		for j := 1; j <= r.Key.Threshold; j++ {
			owner := r.helpedOwner(helper, j)
			residues := r.residues(data[:len(r.packed[owner])])
			data = data[len(r.packed[owner]):]
			next.packed[owner] = r.residues(next.packed[owner]).Mul(residues).Append(nil)
			if owner == in.Self {
				next.ciphertexts = next.ciphertexts.Mul(r.join(residues, r.residues(in.Private[helper])))
			}
		}
	}
	if in.Self >= 0 {
		next.agreed = r.shuffled([32]byte(in.Private[in.Self]))
	}
	if !schema.VersionFeatures(r.Manifest.Version).ConfirmsMasks {
		return next, nil
	}
	return &masked{next}, nil
}

// join reconstructs each ciphertext as quotient·N + residue.
func (r *mask) join(residues, quotients *modular.Vector) *modular.Vector {
	ciphertexts := quotients.Ints()
	for i, residue := range residues.Ints() {
		ciphertexts[i].Mul(ciphertexts[i], r.Key.N).Add(ciphertexts[i], residue)
	}
	return r.Key.Ring().Vector(ciphertexts)
}
