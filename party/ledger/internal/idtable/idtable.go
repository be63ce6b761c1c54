// Package idtable implements a hash table for account ids. Cache misses in id lookups dominate the
// time to read a ledger. This table causes fewer misses than a map, and its entries contain no
// pointers for the garbage collector to scan.
package idtable

import (
	"encoding/binary"
	"hash/maphash"
)

// Table maps ids to positive numbers. The zero value is an empty table. Concurrent lookups are
// safe.
type Table struct {
	slots   []uint64 // top 24 bits: id hash; low 40 bits: record offset plus 1; 0 if empty
	records []byte   // concatenated records: 4-byte number, 2-byte id length, id
	used    int
	seed    maphash.Seed // random hash seed, to prevent hash flooding
}

const (
	offsetMask   = 1<<40 - 1
	recordHeader = 6
)

// Get returns the number stored for id, or 0 if there is none.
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

// Add maps id to number. The id must be new and shorter than 64 KiB.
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

// indexFrom assigns a slot to each record at or after offset.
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
