package propagate

import (
	"slices"

	"riskprop/party"
)

// decryption says which partial decryptions of the packed scores have been made. All parties know
// it, and none changes it.
//
// Beside its own, an owner needs t partial decryptions of each of its ciphertexts [TNO19]. Its list
// is cut into n-1 blocks of almost equal length. Block b is assigned to t members in the order of
// the roster, from the owner's neighbour number b+1 on; the owner is skipped. If one of them is
// excluded, the next one in the same order replaces it. So everybody decrypts t/(n-1) of the
// ciphertexts of every other member. See PROTOCOL.md, section 3.4.
type decryption struct {
	*agreed
	transcript  [32]byte      // before the round final, or mask; the proofs are bound to it
	packed      [][]byte      // by owner: its packed scores modulo N, encoded
	decryptedBy [][]party.Set // by owner and block: the members that have decrypted it partially
	absent      party.Set     // members that are excluded
}

// newDecryption returns the state before the round open, without the packed scores.
func newDecryption(a *agreed, transcript [32]byte) *decryption {
	o := &decryption{agreed: a, transcript: transcript, packed: make([][]byte, a.n),
		decryptedBy: make([][]party.Set, a.n)}
	for owner := range o.decryptedBy {
		o.decryptedBy[owner] = make([]party.Set, a.n-1)
	}
	return o
}

// length returns the number of an owner's packed scores.
func (o *decryption) length(owner int) int { return len(o.packed[owner]) / o.residueWidth() }

// block returns the range from ≤ i < to of an owner's list that block b covers.
func (o *decryption) block(owner, b int) (from, to int) {
	length := o.length(owner)
	if alerting(o.Manifest) { // block 0 is the whole list, so the helpers decrypt what they have masked
		return min(b, 1) * length, length
	}
	return b * length / (o.n - 1), (b + 1) * length / (o.n - 1)
}

// assigned returns the members that have yet to decrypt a block.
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

// filled returns the blocks of an owner that are not empty and meet a condition.
func (o *decryption) filled(owner int, meets func(b int) bool) []int {
	var list []int
	for b := range o.n - 1 {
		if from, to := o.block(owner, b); from < to && meets(b) {
			list = append(list, b)
		}
	}
	return list
}

// blocks returns the blocks of an owner that are assigned to a member.
func (o *decryption) blocks(owner, member int) []int {
	return o.filled(owner, func(b int) bool { return o.assigned(owner, b).Has(member) })
}

// count returns the number of ciphertexts in some blocks of an owner.
func (o *decryption) count(owner int, blocks []int) int {
	sum := 0
	for _, b := range blocks {
		from, to := o.block(owner, b)
		sum += to - from
	}
	return sum
}

// after returns the state after a round in which all members but the absent ones have decrypted the
// blocks that are assigned to them.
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

// complete reports whether no block has to be decrypted any more.
func (o *decryption) complete() bool {
	for owner := range o.n {
		if o.filled(owner, func(b int) bool { return o.assigned(owner, b) != 0 }) != nil {
			return false
		}
	}
	return true
}
