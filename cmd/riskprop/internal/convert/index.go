package convert

import "hash/maphash"

// index is an open-addressing hash table of accounts. With millions of accounts, cache misses
// dominate the cost of a lookup: this table typically incurs one, whereas a map with string keys
// incurs several. Keys are stored as randomly seeded 80-bit hashes, so the chance of a collision
// among 100 million keys is 4e-9.
type index struct {
	seeds [2]maphash.Seed
	slots []slot // hash table slots; the length is a power of two
	used  int
}

type slot struct {
	hash    uint64
	check   uint16
	branch  branch // the account's branch, stored here to avoid another cache miss
	account uint32 // account index, or 0 if the slot is free
}

func newIndex() *index {
	return &index{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, slots: make([]slot, 64)}
}

// get returns the account stored under k, or 0 if there is none.
func (x *index) get(k key) uint32 { return x.find(x.entry(k, 0)).account }

// add stores account under k, which must not already be present.
func (x *index) add(k key, account uint32) { x.put(x.entry(k, account)) }

func (x *index) put(entry slot) {
	x.used++
	if x.used > len(x.slots)/4*3 {
		old := x.slots
		x.slots = make([]slot, 2*len(old))
		for _, s := range old {
			if s.account != 0 {
				*x.find(s) = s
			}
		}
	}
	*x.find(entry) = entry
}

func (x *index) entry(k key, account uint32) slot {
	const odd = 0x9e3779b97f4a7c15 // an odd multiplier gives the same id a different hash at each bank
	hash := maphash.String(x.seeds[0], k.id) + odd*uint64(k.bank)
	return slot{hash: hash, check: uint16(maphash.String(x.seeds[1], k.id)), account: account}
}

// find returns the slot matching entry's hash, or the free slot where entry belongs.
func (x *index) find(entry slot) *slot {
	for i := entry.hash; ; i++ {
		if s := x.at(i); s.account == 0 || (s.hash == entry.hash && s.check == entry.check) {
			return s
		}
	}
}

func (x *index) at(i uint64) *slot { return &x.slots[i&uint64(len(x.slots)-1)] }

// prefetch loads the slots of the unresolved accounts in list into the CPU cache. See
// [accountTable.prefetch].
//
//go:noinline
func (x *index) prefetch(list []mention) (sum uint32) {
	for i := range list {
		if entry := list[i].entry; entry.account == 0 {
			sum += x.at(entry.hash).account
		}
	}
	return sum
}
