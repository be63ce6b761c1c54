package paillier

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/big"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
	"riskprop/crypto/shamir"
)

var (
	// ErrVerification is returned by NewKey if the verification keys are inconsistent, which means
	// that some party published an incorrect key or holds an incorrect share.
	ErrVerification = errors.New("the verification keys are inconsistent")
	// ErrProof is returned by Verify if a proof fails to show that the partial decryptions were
	// computed with the party's key share.
	ErrProof = errors.New("the partial decryptions were not made with the party's share of the key")
)

// challengeBits is the bit length of a proof's challenge, and of the pseudorandom exponents that
// Key.combine uses to reduce a batch to one value.
const challengeBits = 128

// Statement is the claim that a proof establishes: Party computed Partials from Residues with its
// key share. A proof is valid only for the Context in which it was created.
type Statement struct {
	Context            []byte // identifies the session and the position within it
	Party              int    // prover's party number, starting at 1
	Residues, Partials []byte // batches of values, encoded with modular.Vector.Append
}

// ProofSize returns the size of a proof in bytes.
func (k *Key) ProofSize() int { return challengeBits/8 + k.responseBits()/8 + 1 }

// responseBits returns the maximum bit length of a proof's response z = ω + e·u, for nonce ω,
// challenge e and key share u.
func (k *Key) responseBits() int { return k.nonceBits() + 1 }

func (k *Key) nonceBits() int { return k.shareBits + 2*challengeBits }

// Prove returns a proof that the partial decryptions in s were computed with the prover's key
// share. That is, log_v(V_j) = log_R(ρ) for every residue R and its partial decryption ρ, where V_j
// is the prover's verification key and v is its base. It is a Chaum-Pedersen proof in a group of
// unknown order, as in [Sho00], batched as in [BGR98] (Bellare, Garay and Rabin, "Fast batch
// verification for modular exponentiation and digital signatures"). The proof works on squares, so
// it cannot distinguish ρ from -ρ; Decrypt corrects a wrong sign.
//
// Forging a proof for incorrect partial decryptions requires finding an element of small order
// modulo N other than ±1.
//
// Prove calls nonce with the digest of the whole statement and reads its nonce from the returned
// stream. The stream must be secret and depend on that digest, because reusing a nonce for a
// different statement reveals the key share.
func (k *Key) Prove(share *big.Int, s Statement, nonce func(statement [32]byte) io.Reader) []byte {
	digest := k.digest(s)
	omega := sample.Bits(nonce(digest), k.nonceBits())
	bases := k.squares(k.bases(digest, s))
	e := k.challenge(digest, bases.ExpSecret(omega, k.nonceBits()))
	z := new(big.Int).Mul(e, share)
	z.Add(z, omega)
	proof := make([]byte, k.ProofSize())
	e.FillBytes(proof[:challengeBits/8])
	z.FillBytes(proof[challengeBits/8:])
	return proof
}

// Verify returns an error wrapping ErrProof unless proof is valid for s. The residues and partial
// decryptions must have passed CheckResidues.
func (k *Key) Verify(s Statement, proof []byte) error {
	if len(proof) != k.ProofSize() || len(s.Residues) != len(s.Partials) {
		return fmt.Errorf("%w: %d bytes for %d bytes of %d", ErrProof, len(proof), len(s.Partials), len(s.Residues))
	}
	e, z := new(big.Int).SetBytes(proof[:challengeBits/8]), new(big.Int).SetBytes(proof[challengeBits/8:])
	if z.BitLen() > k.responseBits() {
		return ErrProof
	}
	digest := k.digest(s)
	powers, err := k.squares(k.powers(digest, s)).Inverse()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrProof, err)
	}
	commitments := k.squares(k.bases(digest, s)).Exp(z).Mul(powers.Exp(e))
	if k.challenge(digest, commitments).Cmp(e) != 0 {
		return ErrProof
	}
	return nil
}

// HasShare reports whether share is the key share that matches the given party's verification key.
// Parties are numbered from 1.
func (k *Key) HasShare(party int, share *big.Int) bool {
	if share == nil || share.BitLen() > k.shareBits {
		return false
	}
	key := secretPower(k.base, share, k.shareBits)
	want := k.residues.Vector(k.Verification[party-1 : party])
	return k.squares(key).At(0).Cmp(k.squares(want).At(0)) == 0
}

// bases returns the two values that the prover claims to have raised to its key share: k.base, and
// s.Residues combined into one value.
func (k *Key) bases(digest [32]byte, s Statement) *modular.Vector {
	return modular.Concat(k.base, k.combine(digest, s.Residues))
}

// powers returns two values: the prover's verification key, and the combination of s.Partials. The
// prover claims that they equal k.bases raised to its key share.
func (k *Key) powers(digest [32]byte, s Statement) *modular.Vector {
	return modular.Concat(k.residues.Vector(k.Verification[s.Party-1:s.Party]), k.combine(digest, s.Partials))
}

func (k *Key) squares(v *modular.Vector) *modular.Vector { return v.Mul(v) }

// digest hashes s together with k.N, k.Y and the prover's verification key.
func (k *Key) digest(s Statement) [32]byte {
	var digest [32]byte
	numbers := binary.BigEndian.AppendUint32(nil, uint32(s.Party))
	stream := sample.Hash("riskprop/v1 decryption proof", k.N.Bytes(), k.Y.Bytes(), k.Verification[s.Party-1].Bytes(),
		s.Context, numbers, s.Residues, s.Partials)
	stream.Read(digest[:]) // never fails
	return digest
}

// challenge derives a proof's challenge e by hashing the statement's digest and the commitments.
func (k *Key) challenge(digest [32]byte, commitments *modular.Vector) *big.Int {
	hash := sample.Hash("riskprop/v1 decryption challenge", digest[:], commitments.Append(nil))
	return sample.Bits(hash, challengeBits)
}

// combine returns ∏ v_i^e_i, where the v_i are the residues encoded in data and the e_i are 128-bit
// coefficients derived from digest. MultiExp takes 64-bit weights, so the upper and lower halves of
// the e_i are applied separately.
func (k *Key) combine(digest [32]byte, data []byte) *modular.Vector {
	stream := sample.Hash("riskprop/v1 decryption batch", digest[:])
	halves := k.residues.Vector([]*big.Int{big.NewInt(1), big.NewInt(1)})
	for chunk := range k.chunks(data) {
		v, err := k.residues.Decode(chunk)
		if err != nil {
			panic("paillier: unchecked residues: " + err.Error())
		}
		coefficients := make([]byte, 16*v.Len())
		stream.Read(coefficients) // never fails
		sums := modular.Sums{Offsets: []int{0, v.Len(), 2 * v.Len()}}
		for half := range 2 {
			for i := range v.Len() {
				sums.Index = append(sums.Index, uint32(i))
				sums.Weights = append(sums.Weights, binary.BigEndian.Uint64(coefficients[16*i+8*half:]))
			}
		}
		halves = halves.Mul(v.MultiExp(sums))
	}
	return halves.Slice(0, 1).Exp(new(big.Int).Lsh(big.NewInt(1), 64)).Mul(halves.Slice(1, 2))
}

// hasConsistentVerificationKeys reports whether the verification keys agree with each other and
// with k.Y. Each key is a partial decryption of Y^N, so any t+1 of them must yield the root Y, up
// to sign, where t is the threshold. The check combines the first t keys with each remaining key in
// turn. At least t+1 keys come from honest parties, so success means that all keys are correct up
// to sign.
func (k *Key) hasConsistentVerificationKeys() bool {
	keys, want := k.squares(k.residues.Vector(k.Verification)), k.squares(k.residues.Vector([]*big.Int{k.Y}))
	correction := k.squares(k.base).Exp(k.correction)
	points := shamir.Points(k.Parties)
	for last := k.Threshold; last < k.Parties; last++ {
		subset := append(points[:k.Threshold:k.Threshold], points[last])
		partials := make([]*modular.Vector, len(subset))
		for i, point := range subset {
			partials[i] = keys.Slice(point-1, point)
		}
		root, err := k.interpolate(subset, partials)
		if err != nil || root.Mul(correction).Mul(want).At(0).Cmp(big.NewInt(1)) != 0 {
			return false
		}
	}
	return true
}
