// Package idtable is a hash table for account ids. Reading a ledger is bound by the cache misses of
// its lookups: this table takes fewer than a map, and has no pointers for the garbage collector.
package idtable

import (
	"encoding/binary"
	"hash/maphash"
)

// Table maps ids to numbers above 0. The zero value is empty, and lookups can be concurrent.
type Table struct {
	slots   []uint64 // 0, or the top of an id's hash and the offset of its record plus 1
	records []byte   // each has the number, the length of the id in 2 bytes, and the id
	used    int
	seed    maphash.Seed // random, against hash flooding
}

const (
	offsetMask   = 1<<40 - 1
	recordHeader = 6
)

// Get returns the number of an id, or 0.
func (t *Table) Get(id string) uint32 {
	if t.used == 0 {
		return 0
	}
	hash := maphash.String(t.seed, id)
	for i := hash; *t.slot(i) != 0; i++ {
		if slot := *t.slot(i); slot&^offsetMask == hash&^offsetMask {
			if number, stored := t.record(int(slot&offsetMask) - 1); string(stored) == id {
				return number
			}
		}
	}
	return 0
}

// Add adds a new id of less than 64 KiB.
func (t *Table) Add(id string, number uint32) {
	offset := len(t.records)
	t.records = binary.LittleEndian.AppendUint32(t.records, number)
	t.records = binary.LittleEndian.AppendUint16(t.records, uint16(len(id)))
	t.records = append(t.records, id...)
	t.used++
	if 4*t.used > 3*len(t.slots) {
		t.slots = make([]uint64, max(8, 2*len(t.slots)))
		t.seed = maphash.MakeSeed()
		offset = 0
	}
	t.indexFrom(offset)
}

// indexFrom gives the records from an offset on their slots.
func (t *Table) indexFrom(offset int) {
	for offset < len(t.records) {
		_, id := t.record(offset)
		hash := maphash.Bytes(t.seed, id)
		i := hash
		for *t.slot(i) != 0 {
			i++
		}
		*t.slot(i) = hash&^offsetMask | uint64(offset+1)
		offset += recordHeader + len(id)
	}
}

func (t *Table) slot(i uint64) *uint64 { return &t.slots[i&uint64(len(t.slots)-1)] }

func (t *Table) record(offset int) (number uint32, id []byte) {
	record := t.records[offset:]
	return binary.LittleEndian.Uint32(record), record[recordHeader:][:binary.LittleEndian.Uint16(record[4:])]
}
