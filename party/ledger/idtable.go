package ledger

import "hash/maphash"

// idTable maps the ids of one bank to numbers above 0. Reading a ledger is bound by the cache misses
// of these lookups: open addressing takes half as many as a map, and gives the garbage collector no
// pointers to follow. The zero value is empty, and lookups can be concurrent.
type idTable struct {
	slots   []uint64 // 0, or the top of an id's hash and the offset of its record plus 1
	records []byte   // each has the number, the length of the id in 2 bytes, and the id
	used    int
}

const (
	offsetMask   = 1<<40 - 1
	recordHeader = 6
)

var idSeed = maphash.MakeSeed() // affects no result

// get returns the number of an id, or 0.
func (t *idTable) get(id string) uint32 {
	if t.used == 0 {
		return 0
	}
	hash := maphash.String(idSeed, id)
	for i := hash; *t.slot(i) != 0; i++ {
		if slot := *t.slot(i); slot&^offsetMask == hash&^offsetMask {
			if number, stored := t.record(int(slot&offsetMask) - 1); string(stored) == id {
				return number
			}
		}
	}
	return 0
}

// add adds a new id of at most [MaxID] characters.
func (t *idTable) add(id string, number uint32) {
	offset := len(t.records)
	t.records = little.AppendUint32(t.records, number)
	t.records = little.AppendUint16(t.records, uint16(len(id)))
	t.records = append(t.records, id...)
	t.used++
	if 4*t.used > 3*len(t.slots) {
		t.slots = make([]uint64, max(8, 2*len(t.slots)))
		offset = 0
	}
	t.indexFrom(offset)
}

// indexFrom gives the records from an offset on their slots.
func (t *idTable) indexFrom(offset int) {
	for offset < len(t.records) {
		_, id := t.record(offset)
		hash := maphash.Bytes(idSeed, id)
		i := hash
		for *t.slot(i) != 0 {
			i++
		}
		*t.slot(i) = hash&^offsetMask | uint64(offset+1)
		offset += recordHeader + len(id)
	}
}

func (t *idTable) slot(i uint64) *uint64 { return &t.slots[i&uint64(len(t.slots)-1)] }

func (t *idTable) record(offset int) (number uint32, id []byte) {
	record := t.records[offset:]
	return little.Uint32(record), record[recordHeader:][:little.Uint16(record[4:])]
}
