package propagate

import (
	"fmt"
	"iter"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
	"riskprop/party"
	"riskprop/party/parallel"
)

// mask is the round in which the t members after each owner, its helpers, encrypt a mask for each of
// its packed ciphertexts; PROTOCOL.md, section 4.4. Everybody gets the residue M mod N of such a
// ciphertext M, and the owner also the rest, ⌊M/N⌋. The round open then decrypts only the masked sums.
// An owner sends itself the seed of its permutation.
type mask struct{ *open }

// helped returns the owner whose helper number j a member is, for j from 1 to t.
func (s *setup) helped(member, j int) int { return (member + s.n - j) % s.n }

// maskOf returns the party's mask for a packed ciphertext of an owner. Through the transcript it
// depends on that ciphertext, so no mask meets two plaintexts.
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
			owner := r.helped(from, j)
			count := r.length(owner)
			plan.Messages = append(plan.Messages, exactly(from, owner, all.Width, count))
			all.Min += count
		}
		all.Max = all.Min
		plan.Messages = append(plan.Messages, all, exactly(from, from, 32, 1))
	}
	return plan
}

func (r *mask) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		var parts []part
		for j := 1; j <= r.Key.Threshold; j++ {
			owner := r.helped(r.self, j)
			parts = append(parts, split(owner, nil, r.length(owner), r.residueWidth())...)
		}
		for p, data := range computed(parts, parallel.Ahead(), func(p part) []byte { return r.encrypt(s, p) }) {
			residues, rests := data[:len(data)/2], data[len(data)/2:]
			if !yield(party.Chunk{To: p.to, Data: rests}, nil) ||
				!yield(party.Chunk{To: party.Everybody, Data: residues}, nil) {
				return
			}
		}
		seed := readSeed(s.SessionStream(orderLabel))
		yield(party.Chunk{To: r.self, Data: seed[:]}, nil)
	}
}

// encrypt returns the residues of the masks of a part, and then their rests. No worker sees them.
func (r *mask) encrypt(s *party.Secrets, p part) []byte {
	masks := make([]*big.Int, p.end-p.first)
	for i := range masks {
		masks[i] = r.maskOf(s, s.Transcript(), p.to, p.first+i)
	}
	name := func(i int) int { return (p.first+i)*r.n + p.to }
	ciphertexts := r.rerandomizeHere(randomizerStreams(s, name), r.unmark(s, name, r.Key.Embed(masks)))
	rests := ciphertexts.Ints()
	for _, x := range rests {
		x.Quo(x, r.Key.N)
	}
	return r.Key.ResidueRing().Vector(rests).Append(r.Key.Residues(ciphertexts).Append(nil))
}

// Verify checks that the residues are units, and that the rests are below N.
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
			owner := r.helped(helper, j)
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
	return next, nil
}

// join returns the ciphertexts with these residues and rests.
func (r *mask) join(residues, rests *modular.Vector) *modular.Vector {
	ciphertexts := rests.Ints()
	for i, residue := range residues.Ints() {
		ciphertexts[i].Mul(ciphertexts[i], r.Key.N).Add(ciphertexts[i], residue)
	}
	return r.Key.Ring().Vector(ciphertexts)
}
