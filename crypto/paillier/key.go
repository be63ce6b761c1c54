// Package paillier implements Paillier's additively homomorphic encryption with a distributed
// decryption key. Nobody knows the factors of the modulus N, and every party holds a share of the
// key: any threshold+1 parties can decrypt together, while threshold parties learn nothing. The
// package follows [TNO19] (Veugen, Attema and Spini, "An implementation of the Paillier crypto
// system with threshold decryption without a trusted dealer"). Fast re-randomization follows
// [DJN10] (Damgård, Jurik and Nielsen, "A generalization of Paillier's public-key system with
// applications to electronic voting").
//
// A ciphertext of m in Z_N is c = (1+N)^m·r^N mod N², where r is a unit. Multiplying ciphertexts
// adds their plaintexts, and raising a ciphertext to a power multiplies its plaintext. Ciphertexts
// are processed in batches, as vectors of [Key.Ring]; package modular does the arithmetic.
//
// To decrypt c, its owner publishes only the residue R = c mod N = r^N mod N, which does not depend
// on m. Each party raises R to its key share, which gives a partial decryption. Combining these
// yields the N-th root r of R, as in threshold RSA signatures [Sho00] (Shoup, "Practical threshold
// signatures") with the public exponent N. Anyone who has c and r can compute m. [Key.Prove] proves
// that a partial decryption used the correct key share.
//
// # Rules for callers
//
//   - Pass every batch received from others to [Key.Check] before using it.
//   - Call [Key.Rerandomize] before sending anything that was computed. The results of [Key.Embed]
//     and products of ciphertexts carry no new randomness.
//   - Never reduce key shares. They are integers, and partial decryption uses a public bound on
//     their length.
//   - Show a ciphertext that is to be decrypted to nobody but its owner, and re-randomize it before
//     its residue is published. Whoever has both the ciphertext and its root can decrypt it.
//
// # Assumptions
//
// The key must have been generated honestly, or verified as in protocol 7. Otherwise one party that
// lies during key generation can learn the factors of N, and [NewKey] cannot detect that. Neither
// secrecy nor the soundness of proofs holds for such a key.
//
// [Key.Rerandomize] multiplies by h_s^α, where h_s = h^N is a public base (see [RandomizerBase])
// and α is random. This is secure if h_s^α is indistinguishable from a random N-th residue r^N with
// Jacobi symbol (r/N) = 1. That rests on the decisional composite residuosity assumption, which
// Paillier's encryption needs anyway, and on the assumption that exponents with half as many bits
// as N behave like full-size ones [DJN10].
//
// [DJN10] also requires gcd(p-1, q-1) = 2, which is not enforced here, because nobody knows p and
// q. The gcd has no odd prime factor up to the number of parties, since p ≡ q ≡ -1 modulo those
// primes. A larger prime factor ℓ occurs with a probability of about 1/(ℓ-1)². The group generated
// by h is then smaller by a factor of about ℓ, and no efficient way is known to detect that without
// factoring N.
//
// [Key.RerandomizeFullEach] needs none of these additional assumptions but is slower.
//
// [Derivation] computes the key shares from the parties' additive shares of N's factors p and q.
//
// The example in [riskprop/party/local], party/local/example_key_test.go, generates a key among
// three parties, computes on ciphertexts, and decrypts the result.
//
// This package is exported for riskprop's own protocol. Programs should use
// [riskprop/party/riskprop].
package paillier

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"math/big"
	"slices"
	"sync"

	"riskprop/crypto/modular"
	"riskprop/crypto/sample"
)

// Params holds the values that make up a public key.
type Params struct {
	N         *big.Int // the modulus
	HS        *big.Int // h_s, the base used for re-randomization; see RandomizerBase
	Parties   int      // number of parties, n
	Threshold int      // threshold t: any t+1 parties can decrypt, while t learn nothing
	Kappa     int      // statistical security of the secret sharing, in bits
	ExtraBits int      // additional length of the key shares; see [Derivation]

	// Y is a unit modulo N that must be derived by hashing N or the key generation's transcript.
	// Verification[j-1] is the key that verifies party j's partial decryptions: V_j = v^u_j mod N,
	// where v = Y^N mod N and u_j is the party's key share (see Derivation.KeyShare).
	Y            *big.Int
	Verification []*big.Int
}

// Validate checks that the public key is well formed. In addition to the conditions of
// [Derivation.Validate], N must have at most 4096 bits, there must be one verification key per
// party, and HS, Y and the verification keys must be units. Unlike NewKey, Validate does not check
// that the verification keys are consistent with each other and with Y. Neither can check that N is
// a product of two primes.
func (p Params) Validate() error {
	if err := p.derivation().Validate(); err != nil {
		return err
	}
	if p.N.BitLen() > modular.MaxBits/2 {
		return fmt.Errorf("paillier key: N has %d bits, more than %d", p.N.BitLen(), modular.MaxBits/2)
	}
	if p.HS == nil || !isUnit(p.HS, p.N, new(big.Int).Mul(p.N, p.N)) {
		return errors.New("paillier key: h_s must be a unit in [1, N²)")
	}
	if p.Y == nil || !isUnit(p.Y, p.N, p.N) {
		return errors.New("paillier key: y must be a unit in [1, N)")
	}
	if len(p.Verification) != p.Parties {
		return fmt.Errorf("paillier key: %d verification keys for %d parties", len(p.Verification), p.Parties)
	}
	for j, v := range p.Verification {
		if v == nil || !isUnit(v, p.N, p.N) {
			return fmt.Errorf("paillier key: the verification key of party %d must be a unit in [1, N)", j+1)
		}
	}
	return nil
}

func (p Params) derivation() Derivation {
	return Derivation{Parties: p.Parties, Threshold: p.Threshold, Kappa: p.Kappa, N: p.N, ExtraBits: p.ExtraBits}
}

// isUnit reports whether x lies in [1, below) and is coprime to n.
func isUnit(x, n, below *big.Int) bool {
	return x.Sign() > 0 && x.Cmp(below) < 0 && new(big.Int).GCD(nil, nil, x, n).Cmp(big.NewInt(1)) == 0
}

// Key is a public key with precomputed values. It is immutable and safe for concurrent use.
type Key struct {
	Params

	ring       *modular.Ring             // ring of ciphertexts, modulo N²
	residues   *modular.Ring             // ring of residues and partial decryptions, modulo N
	randomizer func() *modular.FixedBase // returns a table of powers of HS, built on first use
	shareBits  int
	correction *big.Int        // public exponent used to combine partial decryptions; w in Decrypt
	base       *modular.Vector // base of the verification keys, v = y^N mod N
}

// NewKey returns a Key that holds a deep copy of p. It returns an error if p.Validate fails, and
// ErrVerification if the verification keys are inconsistent.
func NewKey(p Params) (*Key, error) {
	if err := p.Validate(); err != nil {
		return nil, err
	}
	p.N = new(big.Int).Set(p.N)
	p.HS = new(big.Int).Set(p.HS)
	p.Y = new(big.Int).Set(p.Y)
	p.Verification = slices.Clone(p.Verification)
	for j, v := range p.Verification {
		p.Verification[j] = new(big.Int).Set(v)
	}
	d := p.derivation()
	correction := new(big.Int).Mul(d.sharing().Delta(), d.deltaInverse())
	k := &Key{
		Params:     p,
		ring:       modular.NewRing(new(big.Int).Mul(p.N, p.N)),
		residues:   modular.NewRing(p.N),
		shareBits:  d.KeyShareBound().BitLen(),
		correction: correction.Quo(correction, p.N),
	}
	k.randomizer = sync.OnceValue(func() *modular.FixedBase { return k.ring.FixedBase(k.HS, RandomizerBits(k.N)) })
	k.base = k.residues.Vector([]*big.Int{k.Y}).Exp(k.N)
	if !k.hasConsistentVerificationKeys() {
		return nil, ErrVerification
	}
	return k, nil
}

// Ring returns the ring of ciphertexts, Z modulo N².
func (k *Key) Ring() *modular.Ring { return k.ring }

// Embed returns (1+N)^m = 1 + m·N mod N² for every plaintext m in ms, taken modulo N. These
// ciphertexts have no randomness, so anyone can read their plaintexts. Re-randomize them before
// sending them.
func (k *Key) Embed(ms []*big.Int) *modular.Vector {
	values := make([]*big.Int, len(ms))
	for i, m := range ms {
		values[i] = new(big.Int).Mul(m, k.N)
		values[i].Add(values[i], big.NewInt(1))
	}
	return k.ring.Vector(values)
}

// Rerandomize multiplies every ciphertext by HS^α, a fresh encryption of zero [DJN10]. Each α is
// uniformly random and has half as many bits as N, rounded up. The exponents are read from r with
// sample.Bits, in the order of the ciphertexts.
func (k *Key) Rerandomize(r io.Reader, v *modular.Vector) *modular.Vector {
	return k.RerandomizeEach(func(int) io.Reader { return r }, v)
}

// RerandomizeEach is like Rerandomize but reads the exponent α for ciphertext i from stream(i), so
// that each ciphertext's randomness can be reproduced independently.
func (k *Key) RerandomizeEach(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	exponents := make([]*big.Int, v.Len())
	for i := range exponents {
		exponents[i] = sample.Bits(stream(i), RandomizerBits(k.N))
	}
	return v.Mul(k.randomizer().Exp(exponents))
}

// RerandomizeFullEach multiplies every ciphertext by ρ^N for a uniform unit ρ of Z_N, as in
// Paillier's original encryption. The ρ for ciphertext i is read from stream(i) with sample.Unit.
func (k *Key) RerandomizeFullEach(stream func(i int) io.Reader, v *modular.Vector) *modular.Vector {
	units := make([]*big.Int, v.Len())
	for i := range units {
		units[i] = sample.Unit(stream(i), k.N)
	}
	return v.Mul(k.ring.Vector(units).Exp(k.N))
}

// Check returns nil if every value in v is a unit modulo N, and thus a valid ciphertext, residue or
// partial decryption. Otherwise the error wraps modular.ErrNotUnit and a *modular.ElementError with
// the index of the first invalid value. The typical invalid value is zero.
func (k *Key) Check(v *modular.Vector) error { return checkUnits(v, 0) }

// checkUnits implements Check, adding offset to the index in the error.
func checkUnits(v *modular.Vector, offset int) error {
	if i := v.NonUnit(); i >= 0 {
		return fmt.Errorf("check ciphertexts: %w", &modular.ElementError{Index: offset + i, Err: modular.ErrNotUnit})
	}
	return nil
}

// CheckResidues is like Check but takes encoded residues or partial decryptions. It also checks
// that they are less than N.
func (k *Key) CheckResidues(data []byte) error {
	offset := 0
	for chunk := range k.chunks(data) {
		v, err := k.residues.Decode(chunk)
		if err == nil {
			err = checkUnits(v, offset)
		} else if element := (*modular.ElementError)(nil); errors.As(err, &element) {
			element.Index += offset
		}
		if err != nil {
			return err
		}
		offset += chunkLength
	}
	return nil
}

// chunkLength is the number of residues decoded at a time. Larger chunks would use more memory and
// save little time.
const chunkLength = 1 << 15

// chunks splits data into slices of at most chunkLength encoded residues.
func (k *Key) chunks(data []byte) iter.Seq[[]byte] {
	return slices.Chunk(data, chunkLength*k.residues.Width())
}

// RandomizerBits returns the bit length of the random exponents that [Key.Rerandomize] uses with
// the modulus n.
func RandomizerBits(n *big.Int) int { return (n.BitLen() + 1) / 2 }

// RandomizerBase returns h_s = (-y² mod n)^n mod n², the base for re-randomization [DJN10]. y must
// be a unit modulo n that is derived by hashing n or the transcript, so that no party can choose
// it or has special knowledge of it. The modulus n must be odd and have at most 4096 bits.
func RandomizerBase(y, n *big.Int) *big.Int {
	h := new(big.Int).Mul(y, y)
	h.Mod(h.Neg(h), n)
	ring := modular.NewRing(new(big.Int).Mul(n, n))
	return ring.Vector([]*big.Int{h}).Exp(n).At(0)
}
