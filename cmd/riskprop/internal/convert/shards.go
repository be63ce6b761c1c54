package convert

import "riskprop/party/parallel"

// shards indexes rows by hash, using about 22 bytes per row. It is split into 256 open-addressing
// hash tables, so that the tables can grow in parallel and only a few are in memory twice at a
// time.
type shards [256]shard

type shard struct {
	slots []version
	used  int
}

// home returns the first slot to probe for key. Rows with the same transaction id share this slot,
// so finding related rows causes no extra cache miss.
func (s *shard) home(key uint64) int { return int((key >> 32) * uint64(len(s.slots)) >> 32) }

// touch prefetches the first slots to be probed for key into the CPU cache.
func (s *shard) touch(key uint64) uint32 {
	if len(s.slots) == 0 {
		return 0
	}
	at := s.home(key)
	return s.slots[at].line + s.slots[min(at+4, len(s.slots)-1)].line
}

// find returns the slot holding key, or the free slot where key belongs.
func (s *shard) find(key uint64) *version {
	for i := s.home(key); ; i++ {
		if i == len(s.slots) {
			i = 0
		}
		if v := &s.slots[i]; v.line == 0 || v.key == key {
			return v
		}
	}
}

// add inserts v into the given shard unless its key is already present. It returns the entry stored
// under that key.
func (x *shards) add(shard uint8, v version) version {
	s := &x[shard]
	if s.used >= len(s.slots)/5*4 {
		x.grow()
	}
	slot := s.find(v.key)
	if slot.line == 0 {
		*slot = v
		s.used++
	}
	return *slot
}

// grow enlarges the shards that are nearly full.
func (x *shards) grow() {
	parallel.For(len(x), func(i int) {
		old := x[i]
		if old.used < len(old.slots)/10*7 {
			return
		}
		next := shard{make([]version, 32+len(old.slots)/4*5), old.used}
		for _, v := range old.slots {
			if v.line != 0 {
				*next.find(v.key) = v
			}
		}
		x[i] = next
	})
}
