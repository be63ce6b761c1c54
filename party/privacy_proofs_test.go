package party_test

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"slices"
	"testing"

	"riskprop/crypto/paillier"
	"riskprop/crypto/sample"
	"riskprop/crypto/seal"
	"riskprop/party"
)

// splitProof divides a broadcast of the round open into its partial decryptions and their proof.
func (r *recording) splitProof(u *turn, sent mailing) (partials, proof []byte) {
	data, width := sent[party.Everybody], u.width(party.Everybody)
	end := (len(data) - r.key.ProofSize()) / width * width
	return data[:end], data[end:][:r.key.ProofSize()]
}

// nonce recovers the nonce ω = z − e·u of the bank's proof, where u is its key share. To hide e·u,
// ω must be 128 bits longer than it (PROTOCOL.md, section 2.14).
func (r *recording) nonce(u *turn, sent mailing) draw {
	d := draw{purpose: "nonce", bound: powerOfTwo(r.shares[u.bank].BitLen() + 128 + 128)}
	if len(sent[party.Everybody]) > 0 {
		_, proof := r.splitProof(u, sent)
		e, z := new(big.Int).SetBytes(proof[:16]), new(big.Int).SetBytes(proof[16:])
		d.values = []*big.Int{z.Sub(z, e.Mul(e, r.shares[u.bank]))}
	}
	return d
}

// Two proofs with one nonce reveal the key share. The nonce must change with each part of the
// statement, even if all of the bank's secrets stay the same.
func TestNonceDependsOnTheStatement(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		const prover, owner = 1, 0
		seen := windowSet{}
		for name, change := range map[string]func(string, *party.Inbox){
			"the real statement": func(string, *party.Inbox) {},
			"another context":    func(_ string, in *party.Inbox) { in.Transcript[0] ^= 1 },
			"another residue": func(round string, in *party.Inbox) {
				if round == "final" {
					in.Broadcast = slices.Clone(in.Broadcast)
					in.Broadcast[owner] = slices.Clone(in.Broadcast[owner])
					big.NewInt(4).FillBytes(in.Broadcast[owner][:r.keyBits/8])
				}
			},
		} {
			u := r.turnAfter(t, prover, "final", "open", change)
			seen.addNew(t, r.nonce(u, u.resend(u.secrets)).values, "the nonce for "+name)
		}
		if len(seen) == 0 {
			t.Error("the bank has sent no proof")
		}
	})
}

// A bank that stands in for an excluded one sends another proof, which needs a secret nonce too.
func TestStandInHasItsOwnNonce(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if r.alerts || r.banks > 3 {
			return
		}
		const bank, excluded = 1, 2
		open := r.turnOf(bank, "open")
		in := open.inbox
		in.Absent = party.SetOf(excluded)
		next, err := open.round.Next(in)
		if err != nil {
			t.Fatal(err)
		}
		u := &turn{bank: bank, round: next, plan: next.Plan()}
		nonces := r.nonce(open, open.sent).values
		for _, s := range []*party.Secrets{open.secrets, otherRoot(open.secrets)} {
			nonces = append(nonces, r.nonce(u, u.resend(s)).values...)
		}
		if u.kind() != "stand-in" || len(nonces) != 3 {
			t.Fatalf("got %d nonces from open and %v, want 3", len(nonces), u)
		}
		windowSet{}.addNew(t, nonces, "a nonce")
	})
}

// statement returns the statement that a bank must prove in open, and the proof that it has sent.
// The context is the transcript before the round that fixes the residues (PROTOCOL.md, sections 3.4
// and 4.4).
func (r *recording) statement(t *testing.T, bank int) (paillier.Statement, []byte) {
	t.Helper()
	context := r.turnOf(bank, "final").secrets.Transcript()
	if r.alerts {
		context = r.turnOf(bank, "mask").secrets.Transcript()
	}
	// Find the residue of each partial decryption among those of all owners.
	var residues []*big.Int
	for owner := range r.banks {
		residues = append(residues, r.openedResidues(owner)...)
	}
	ring := r.key.ResidueRing()
	residueOf := make(map[string]*big.Int)
	for i, partial := range r.key.PartialDecrypt(r.shares[bank], ring.Vector(residues)).Ints() {
		residueOf[partial.String()] = residues[i]
	}
	u := r.turnOf(bank, "open")
	partials, proof := r.splitProof(u, u.sent)
	var assigned []*big.Int
	for _, partial := range u.numbers(mailing{party.Everybody: partials}, party.Everybody) {
		residue := residueOf[partial.String()]
		if residue == nil {
			t.Fatal("the bank has decrypted a residue that is not an owner's, with all its masks")
		}
		assigned = append(assigned, residue)
	}
	return paillier.Statement{Context: context[:], Party: bank + 1,
		Residues: ring.Vector(assigned).Append(nil), Partials: partials}, proof
}

func TestProofsNameTheirSessionAndProver(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		if err := r.key.Verify(r.statement(t, 1)); err != nil {
			t.Error(err)
		}
	})
}

// A nonce reveals the key share, and a grant reveals the root key. So the nonce's key is derived
// from the share as well as from 32 secret bytes (PROTOCOL.md, section 2.14).
func TestNonceUsesShareAndRoot(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		const bank = 1
		statement, proof := r.statement(t, bank)
		want := r.key.Prove(r.shares[bank], statement, func(digest [32]byte) io.Reader {
			seed := make([]byte, 32)
			stream := r.turnOf(bank, "open").secrets.Stream(fmt.Sprintf("nonce %x", digest))
			if _, err := io.ReadFull(stream, seed); err != nil {
				t.Fatal(err)
			}
			return sample.Stream(seal.Derive(r.shares[bank].Bytes(), "riskprop/v1 nonce", seed))
		})
		if !bytes.Equal(proof, want) {
			t.Error("the proof does not have the specified nonce")
		}
	})
}

// openedResidues returns the residues that are decrypted for an owner: those of final, each times
// the residues of all t helpers' masks if there are alerts.
func (r *recording) openedResidues(owner int) []*big.Int {
	final := r.turnOf(owner, "final")
	residues := final.numbers(final.sent, party.Everybody)
	for j := 1; r.alerts && j <= r.threshold; j++ {
		helper := r.turnOf((owner+j)%r.banks, "mask")
		masks := helper.numbers(helper.sent, party.Everybody)
		for earlier := 1; earlier < j; earlier++ { // skip the masks for the owners in between
			masks = masks[len(helper.numbers(helper.sent, (owner+j-earlier)%r.banks)):]
		}
		for i, residue := range residues {
			residue.Mul(residue, masks[i]).Mod(residue, r.key.N)
		}
	}
	return residues
}

// Whoever chose the base of the verification keys or of the randomizers could know a root or a
// logarithm of it. Both are hashed from the transcript and N (PROTOCOL.md, section 8.2),
// or from N alone if the key is verified (sections 2.12 and 2.13).
func TestBasesOfTheKeyAreHashed(t *testing.T) {
	forEachRecording(t, func(t *testing.T, r *recording) {
		n, digest := r.key.N, r.turnOf(0, "theta.2").secrets.Transcript()
		transcript := digest[:]
		if r.verifiesKey() {
			transcript = nil
		}
		y := sample.Unit(sample.Hash("riskprop/v1 verification", transcript, n.Bytes()), n)
		z := sample.Unit(sample.Hash("riskprop/v1 randomizer", transcript, n.Bytes()), n)
		if r.key.Y.Cmp(y) != 0 || r.key.HS.Cmp(paillier.RandomizerBase(z, n)) != 0 {
			t.Error("the key's bases are not the specified hashes")
		}
	})
}
