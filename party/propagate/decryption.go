package propagate

import (
	"slices"

	"riskprop/party"
)

// decryption tracks which members have partially decrypted which packed scores. This information is
// public, and each round derives a new value instead of modifying it.
//
// With threshold t and n members, the owner of a ciphertext needs t partial decryptions in addition
// to its own [TNO19]. Each owner's ciphertexts are split into n-1 nearly equal blocks, or form one
// block if alert_share is set. Block b is assigned to t consecutive members in cyclic roster order,
// starting b+1 places after the owner and skipping the owner. An excluded member is replaced by the
// next in that order. With equal blocks, each member thus normally decrypts t/(n-1) of every peer's
// ciphertexts. See PROTOCOL.md, section 3.4.
type decryption struct {
	*agreed
	// transcript is the transcript hash to which the decryption proofs are bound. It is taken
	// before the "final" round, or before the "mask" round if alert_share is set.
	transcript  [32]byte
	packed      [][]byte      // each owner's packed ciphertexts modulo N, encoded
	decryptedBy [][]party.Set // members that have sent partial decryptions, indexed by owner and block
	absent      party.Set     // members excluded from the session
}

// newDecryption returns the initial state for the open round. The caller must fill in the packed
// field.
func newDecryption(a *agreed, transcript [32]byte) *decryption {
	o := &decryption{agreed: a, transcript: transcript, packed: make([][]byte, a.n),
		decryptedBy: make([][]party.Set, a.n)}
	for owner := range o.decryptedBy {
		o.decryptedBy[owner] = make([]party.Set, a.n-1)
	}
	return o
}

// length returns the number of packed ciphertexts that owner has.
func (o *decryption) length(owner int) int { return len(o.packed[owner]) / o.residueWidth() }

// block returns the range [from, to) of owner's ciphertexts in block b.
func (o *decryption) block(owner, b int) (from, to int) {
	length := o.length(owner)
	// With alert_share, use a single block, so that the members that masked the ciphertexts also
	// decrypt them.
	if opensOnlyAlerts(o.Manifest) {
		return min(b, 1) * length, length
	}
	return b * length / (o.n - 1), (b + 1) * length / (o.n - 1)
}

// assigned returns the members that must still decrypt owner's block b.
func (o *decryption) assigned(owner, b int) party.Set {
	var set party.Set
	made := o.decryptedBy[owner][b]
	for k := range o.n - 1 {
		if (made | set).Len() >= o.Key.Threshold {
			break
		}
		member := (owner + 1 + (b+k)%(o.n-1)) % o.n
		set |= party.SetOf(member).Without(made | o.absent)
	}
	return set
}

// nonEmptyBlocks returns owner's non-empty blocks for which include returns true.
func (o *decryption) nonEmptyBlocks(owner int, include func(b int) bool) []int {
	var list []int
	for b := range o.n - 1 {
		if from, to := o.block(owner, b); from < to && include(b) {
			list = append(list, b)
		}
	}
	return list
}

// blocks returns owner's non-empty blocks that member must still decrypt.
func (o *decryption) blocks(owner, member int) []int {
	return o.nonEmptyBlocks(owner, func(b int) bool { return o.assigned(owner, b).Has(member) })
}

// count returns the number of owner's ciphertexts in the given blocks.
func (o *decryption) count(owner int, blocks []int) int {
	sum := 0
	for _, b := range blocks {
		from, to := o.block(owner, b)
		sum += to - from
	}
	return sum
}

// after returns the next state, in which the members that are not absent have decrypted their
// assigned blocks.
func (o *decryption) after(absent party.Set) *decryption {
	next := *o
	next.absent = absent
	next.decryptedBy = make([][]party.Set, o.n)
	for owner, made := range o.decryptedBy {
		next.decryptedBy[owner] = slices.Clone(made)
		for b := range made {
			next.decryptedBy[owner][b] |= o.assigned(owner, b).Without(absent)
		}
	}
	return &next
}

// complete reports whether no partial decryptions are outstanding.
func (o *decryption) complete() bool {
	for owner := range o.n {
		if o.nonEmptyBlocks(owner, func(b int) bool { return o.assigned(owner, b) != 0 }) != nil {
			return false
		}
	}
	return true
}
