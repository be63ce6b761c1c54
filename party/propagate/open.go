package propagate

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/big"
	"slices"

	"riskprop/crypto/modular"
	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/seal"
	"riskprop/party"
	"riskprop/party/parallel"
)

// ErrNoShare indicates that a replay cannot decrypt the party's scores without its key share.
var ErrNoShare = errors.New("the bank was excluded before it had decrypted its own scores, " +
	"so its key share is required")

// open is the round that decrypts the packed scores; see PROTOCOL.md, section 3.4. Each party
// partially decrypts its assigned blocks of the others' scores, and broadcasts the results with a
// single proof. It sends the partial decryptions of its own scores to itself. If a member is
// excluded for absence or an invalid proof, the others take over its blocks and repeat the round
// until every block is decrypted.
type open struct {
	*decryption
	ciphertexts *modular.Vector // this party's packed scores; nil for an auditor
	attempt     int             // 0 in the first open round; k in its k-th repeat, "stand-in.k"
	// own holds this party's partial decryptions of its own scores. It is nil until the first open
	// round completes, and stays nil if the party was excluded from that round.
	own      *modular.Vector
	received [][]*modular.Vector // peers' partial decryptions for this party, indexed by block and member
}

func (r *open) Plan() party.Plan {
	about := party.About{
		Summary: "decryption shares, with proofs",
		Purpose: "The banks help to decrypt each other's ciphertexts, which only the owner can finish.",
		Public:  "decryption shares, with a proof",
		Own:     "its own decryption shares",
	}
	plan := party.Plan{Name: "open", About: about, Phase: Opening, Rest: r.roundsAfter("open"), Majority: true}
	// With alert_share, this round yields masked values rather than results, so it requires all
	// members.
	if opensOnlyAlerts(r.Manifest) {
		plan.Phase, plan.Majority = Comparison, false
	}
	if r.attempt > 0 {
		plan.Name = fmt.Sprintf("stand-in.%d", r.attempt)
		plan.About.Summary = "stand-in decryption shares"
		plan.About.Purpose = "The remaining banks send the decryption shares that the absent ones did not."
	}
	for from := range r.n {
		if count := r.assignedCount(from, r.n); count > 0 {
			count += r.proofElements()
			plan.Messages = append(plan.Messages, fixedMessage(from, party.Everybody, r.residueWidth(), count))
		}
		if r.attempt == 0 {
			plan.Messages = append(plan.Messages, fixedMessage(from, from, r.residueWidth(), r.length(from)))
		}
	}
	return plan
}

// assignedTo returns the residues (ciphertexts modulo N) that member must partially decrypt for
// other members in this round, ordered by owner and then block.
func (r *open) assignedTo(member int) []byte {
	var lists [][]byte
	for owner := range r.n {
		if owner == member {
			continue
		}
		for _, b := range r.blocks(owner, member) {
			from, to := r.block(owner, b)
			lists = append(lists, r.packed[owner][from*r.residueWidth():to*r.residueWidth()])
		}
	}
	return slices.Concat(lists...)
}

// assignedCount returns the number of residues that member must partially decrypt for the other
// members with roster indexes in [0, owners).
func (r *open) assignedCount(member, owners int) int {
	count := 0
	for owner := range owners {
		if owner != member {
			count += r.count(owner, r.blocks(owner, member))
		}
	}
	return count
}

// proofElements returns the number of residue-sized elements that the proof occupies at the end of
// a message.
func (r *open) proofElements() int {
	return (r.Key.ProofSize() + r.residueWidth() - 1) / r.residueWidth()
}

// statement returns the statement that member must prove about its partial decryptions.
func (r *open) statement(member int, partials []byte) paillier.Statement {
	return paillier.Statement{Context: r.transcript[:], Party: member + 1,
		Residues: r.assignedTo(member), Partials: partials}
}

func (r *open) Send(s *party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		assigned, width := r.assignedTo(r.self), r.residueWidth()
		residues := map[int][]byte{party.Everybody: assigned}
		if r.attempt == 0 {
			residues[r.self] = r.packed[r.self]
		}
		parts := append(split(r.self, s.Restored(r.self), len(residues[r.self])/width, width),
			split(party.Everybody, nil, len(assigned)/width, width)...)
		// Interleave the broadcast with the party's message to itself. Peers see only the
		// broadcast, and may stop waiting if it stalls.
		slices.SortStableFunc(parts, func(a, b part) int {
			return cmp.Compare(a.first*len(residues[b.to]), b.first*len(residues[a.to]))
		})
		decrypt := func(p part) []byte { return r.partials(residues[p.to][p.first*width : p.end*width]).Append(nil) }
		partials := make([]byte, 0, len(assigned))
		for p, data := range computeParts(parts, parallel.Ahead(), decrypt) {
			if p.to == party.Everybody {
				partials = append(partials, data...)
			}
			if !yield(party.Chunk{To: p.to, Data: data}, nil) {
				return
			}
		}
		if len(assigned) == 0 {
			return
		}
		nonce := func(statement [32]byte) io.Reader { return nonceStream(s, r.Share, statement) }
		proof := r.Key.Prove(r.Share, r.statement(r.self, partials), nonce)
		padding := make([]byte, r.proofElements()*r.residueWidth()-len(proof))
		yield(party.Chunk{To: party.Everybody, Data: append(proof, padding...)}, nil)
	}
}

// partials returns this party's partial decryptions of residues that a member has published.
func (r *open) partials(residues []byte) *modular.Vector {
	return r.Key.PartialDecrypt(r.Share, r.residues(residues))
}

// nonceStream returns the randomness for a proof. Anyone who knows this randomness can recover the
// key share from the proof. An audit grant discloses the party's other session secrets, so the
// stream is also derived from the share itself.
func nonceStream(s *party.Secrets, share *big.Int, statement [32]byte) io.Reader {
	seed := readSeed(s.Stream(fmt.Sprintf("nonce %x", statement)))
	return sample.Stream(seal.Derive(share.Bytes(), "riskprop/v1 nonce", seed[:]))
}

// Verify checks the proof of a member's partial decryptions.
func (r *open) Verify(message party.Message, data []byte) error {
	if message.To != party.Everybody {
		return r.Key.CheckResidues(data)
	}
	end := len(data) - r.proofElements()*r.residueWidth()
	if err := r.Key.CheckResidues(data[:end]); err != nil {
		return err
	}
	proof, padding := data[end:end+r.Key.ProofSize()], data[end+r.Key.ProofSize():]
	if slices.ContainsFunc(padding, func(b byte) bool { return b != 0 }) {
		return errors.New("there is something behind its proof")
	}
	return r.Key.Verify(r.statement(message.From, data[:end]), proof)
}

func (r *open) Next(in party.Inbox) (party.Round, error) {
	next := &open{decryption: r.after(in.Absent), ciphertexts: r.ciphertexts, attempt: r.attempt + 1, own: r.own}
	if in.Self >= 0 {
		var err error
		if data := in.Private[in.Self]; r.attempt == 0 && data != nil {
			if next.own, err = r.Key.ResidueRing().Decode(data); err != nil {
				return nil, err
			}
		}
		if next.received, err = r.mergeReceived(in); err != nil {
			return nil, err
		}
	}
	if !next.complete() {
		return next, nil
	}
	return next.done(in)
}

// mergeReceived returns a copy of r.received extended with this round's partial decryptions of the
// party's scores.
func (r *open) mergeReceived(in party.Inbox) ([][]*modular.Vector, error) {
	received := make([][]*modular.Vector, r.n-1)
	for b := range received {
		received[b] = make([]*modular.Vector, r.n)
		if r.received != nil {
			copy(received[b], r.received[b])
		}
	}
	for member, data := range in.Broadcast {
		if member == r.self || in.Absent.Has(member) || data == nil {
			continue
		}
		at := r.assignedCount(member, r.self) // index of the first element intended for this party
		for _, b := range r.blocks(r.self, member) {
			from, to := r.block(r.self, b)
			v, err := r.Key.ResidueRing().Decode(data[at*r.residueWidth() : (at+to-from)*r.residueWidth()])
			if err != nil {
				return nil, err
			}
			received[b][member] = v
			at += to - from
		}
	}
	return received, nil
}

// done combines the partial decryptions. It returns the deal round if alert_share is set, and
// [Done] otherwise.
func (r *open) done(in party.Inbox) (party.Round, error) {
	var plaintexts []*big.Int
	var err error
	if r.self >= 0 {
		plaintexts, err = r.decrypt()
	}
	switch {
	case err != nil:
		return nil, r.refuse(err)
	case opensOnlyAlerts(r.Manifest):
		return newDeal(r.decryption, plaintexts), nil
	}
	done := r.newDone(in)
	if r.self >= 0 {
		done.Scores, done.Err = r.scoresOf(plaintexts)
	}
	if done.Err != nil && !r.Manifest.OwnKey() {
		return nil, done.Err
	}
	return done, nil
}

// decrypt recovers the party's packed plaintexts by combining its own partial decryptions with
// those of t peers for each block.
func (r *open) decrypt() ([]*big.Int, error) {
	own := r.own
	if own == nil && r.Share == nil {
		return nil, ErrNoShare
	}
	if own == nil { // this party was excluded before it logged its partial decryptions
		own = r.partials(r.packed[r.self])
	}
	var plaintexts []*big.Int
	for _, b := range r.nonEmptyBlocks(r.self, func(int) bool { return true }) {
		from, to := r.block(r.self, b)
		points, partials := []int{r.self + 1}, []*modular.Vector{own.Slice(from, to)}
		for member, v := range r.received[b] {
			if v != nil && len(points) <= r.Key.Threshold {
				points = append(points, member+1)
				partials = append(partials, v)
			}
		}
		opened, err := r.Key.Decrypt(r.ciphertexts.Slice(from, to), points, partials)
		if err != nil {
			return nil, err
		}
		plaintexts = append(plaintexts, opened...)
	}
	return plaintexts, nil
}
