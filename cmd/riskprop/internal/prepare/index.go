package prepare

import "hash/maphash"

// index finds accounts by key. With millions of them a lookup is bound by cache misses, of which a
// map with string keys takes several and this open-addressing table one. It holds a randomly seeded
// 96-bit hash in place of each key: among 100 million keys, the chance of a collision is 1e-13.
type index struct {
	seeds [2]maphash.Seed
	slots []slot // the length is a power of two
	used  int
}

type slot struct {
	hash    uint64
	check   uint32
	account uint32 // 0: the slot is free
}

func newIndex() *index {
	return &index{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, slots: make([]slot, 64)}
}

// get returns the account with a key, or 0.
func (x *index) get(k key) uint32 { return x.find(x.entry(k, 0)).account }

// add adds a key that is not there yet.
func (x *index) add(k key, account uint32) {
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
	s := x.entry(k, account)
	*x.find(s) = s
}

func (x *index) entry(k key, account uint32) slot {
	return slot{maphash.Comparable(x.seeds[0], k), uint32(maphash.Comparable(x.seeds[1], k)), account}
}

// find returns the slot that has the hash of an entry, or the free one where it belongs.
func (x *index) find(entry slot) *slot {
	for i := entry.hash; ; i++ {
		if s := &x.slots[i&uint64(len(x.slots)-1)]; s.account == 0 || s.hash == entry.hash && s.check == entry.check {
			return s
		}
	}
}
