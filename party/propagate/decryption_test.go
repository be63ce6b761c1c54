package propagate

import (
	"testing"

	"pgregory.net/rapid"

	"riskprop/crypto/paillier/pailliertest"
	"riskprop/crypto/sample"
)

// newTestDecryption returns the initial state of the open round for n members, where member i has
// lengths[i] ciphertexts.
func newTestDecryption(n, threshold int, lengths []int) *decryption {
	key, _ := pailliertest.Deal(sample.Stream([32]byte{}), 128, n, threshold)
	o := newDecryption(&agreed{setup: &setup{n: n, Config: Config{Key: key}}}, [32]byte{})
	for owner, length := range lengths {
		o.packed[owner] = make([]byte, length*o.residueWidth())
	}
	return o
}

func drawDecryption(t *rapid.T) *decryption {
	n := rapid.IntRange(3, 9).Draw(t, "members")
	threshold := rapid.IntRange(1, (n-1)/2).Draw(t, "threshold")
	return newTestDecryption(n, threshold, rapid.SliceOfN(rapid.IntRange(0, 40), n, n).Draw(t, "lengths"))
}

// TestWorkIsSpread checks that each ciphertext is assigned to exactly t members besides its owner,
// and that the work is divided evenly, to within one ciphertext per block.
func TestWorkIsSpread(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := drawDecryption(t)
		threshold := o.Key.Threshold
		for owner := range o.n {
			length := o.length(owner)
			times := make([]int, length)
			for member := range o.n {
				blocks := o.blocks(owner, member)
				if member == owner && len(blocks) > 0 {
					t.Fatalf("blocks %v of owner %d are assigned to itself", blocks, owner)
				}
				for _, b := range blocks {
					for i, to := o.block(owner, b); i < to; i++ {
						times[i]++
					}
				}
				count := o.count(owner, blocks)
				if share := length * threshold; member != owner &&
					(count*(o.n-1) > share+threshold*(o.n-1) || count*(o.n-1) < share-threshold*(o.n-1)) {
					t.Fatalf("member %d decrypts %d of %d ciphertexts, of which %d members decrypt each", member,
						count, length, threshold)
				}
			}
			for i, count := range times {
				if count != threshold {
					t.Fatalf("ciphertext %d of owner %d: %d partial decryptions, want %d", i, owner, count, threshold)
				}
			}
		}
		if !o.after(0).complete() {
			t.Fatal("all have decrypted what was assigned to them, but it is not complete")
		}
	})
}

// TestStandIns excludes random members in each round, keeping at least t+1. Every ciphertext must
// end up with t partial decryptions, even if its owner is excluded. No block may be assigned to an
// excluded member or twice to the same one. Another round may follow only if a newly excluded
// member had been assigned a block.
func TestStandIns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		o := drawDecryption(t)
		spare := o.n - o.Key.Threshold - 1
		for round := 0; !o.complete(); round++ {
			absent, missing := o.absent, false
			for member := range o.n {
				if absent.Len() < spare && !absent.Has(member) && rapid.IntRange(0, 2).Draw(t, "excluded") == 0 {
					absent |= 1 << member
				}
			}
			for owner := range o.n {
				for b := range o.n - 1 {
					due := o.assigned(owner, b)
					if due&(o.decryptedBy[owner][b]|o.absent|1<<owner) != 0 {
						t.Fatalf("owner %d, block %d: assigned to %b, decrypted by %b, absent are %b", owner, b, due,
							o.decryptedBy[owner][b], o.absent)
					}
					from, to := o.block(owner, b)
					missing = missing || (from < to && due&absent != 0)
				}
			}
			o = o.after(absent)
			if o.complete() == missing || round > spare {
				t.Fatalf("round %d: complete: %t, an assigned member is absent: %t", round, o.complete(), missing)
			}
		}
		for owner := range o.n {
			for b, made := range o.decryptedBy[owner] {
				if from, to := o.block(owner, b); from < to && made.Len() != o.Key.Threshold {
					t.Fatalf("owner %d, block %d: decrypted by %b, want %d members", owner, b, made, o.Key.Threshold)
				}
			}
		}
	})
}
