package convert

import "hash/maphash"

// index finds accounts by key. With millions of them a lookup is bound by cache misses, of which a
// map with string keys takes several and this open-addressing table one. It holds a randomly seeded
// 80-bit hash in place of each key: among 100 million keys, the chance of a collision is 4e-9.
type index struct {
	seeds [2]maphash.Seed
	slots []slot // the length is a power of two
	used  int
}

type slot struct {
	hash    uint64
	check   uint16
	branch  branch // of the account; here it costs no further cache miss
	account uint32 // 0: the slot is free
}

func newIndex() *index {
	return &index{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, slots: make([]slot, 64)}
}

// get returns the account with a key, or 0.
func (x *index) get(k key) uint32 { return x.find(x.entry(k, 0)).account }

// add adds a key that is not there yet.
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
	const odd = 0x9e3779b97f4a7c15 // so that one id has different hashes at all banks
	hash := maphash.String(x.seeds[0], k.id) + odd*uint64(k.bank)
	return slot{hash: hash, check: uint16(maphash.String(x.seeds[1], k.id)), account: account}
}

// find returns the slot that has the hash of an entry, or the free one where it belongs.
func (x *index) find(entry slot) *slot {
	for i := entry.hash; ; i++ {
		if s := x.at(i); s.account == 0 || (s.hash == entry.hash && s.check == entry.check) {
			return s
		}
	}
}

func (x *index) at(i uint64) *slot { return &x.slots[i&uint64(len(x.slots)-1)] }

// prefetch is like [accountTable.prefetch], for the slots of some accounts.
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
