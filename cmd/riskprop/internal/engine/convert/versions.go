package convert

import (
	"hash/maphash"
	"math"
	"slices"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
)

// version is what is kept of a row with a transaction id.
type version struct {
	key     uint64 // a hash of the id and the source, with the leg in its lowest bits
	content uint32 // a hash of the payment
	line    uint32 // counted through all files; 0: the slot is free
}

// A leg tells apart the rows that rightly share an id: the debit and the credit of a transfer,
// their reversals, and a row that is filtered.
const (
	bookedLegs  = debited | reverses
	filteredLeg = bookedLegs + 1
	legBits     = uint64(bookedLegs | filteredLeg)
)

// versions finds earlier rows by id. A randomly seeded 69-bit hash stands for an id: among 100
// million ids, the chance of a false conflict is 1e-5.
type versions struct {
	seeds  [2]maphash.Seed
	shards shards
	lines  lineCount
}

// place returns the file and line of a version.
func (x *versions) place(v version) string { return x.lines.place(int(v.line)) }

// paymentID returns the id of the current row, or "" if it has none. Leading zeros and the ending
// .0 do not count, since one of two extracts may have passed through a spreadsheet or a data frame.
func (t *table) paymentID() string {
	if !t.has(columns.ID) || t.blank(columns.ID) {
		return ""
	}
	return cell.NormalPaymentID(t.text(columns.ID))
}

// identity is the hash by which a row is recognised if it comes again.
type identity struct {
	hash  uint64
	shard uint8
	named bool // the hash is of a transaction id, and not of the whole row
	lost  bool // see cell.IsLostID
}

// identify returns the identity of the current row.
func (t *table) identify() identity {
	if id := t.paymentID(); id != "" {
		seeds := &t.versions.seeds
		return identity{
			hash:  maphash.Comparable(seeds[0], [2]string{cell.NormalPaymentID(t.text(columns.IDPart)), id}) &^ legBits,
			shard: uint8(maphash.String(seeds[1], id)),
			named: true,
			lost:  cell.IsLostID(t.text(columns.ID)) || cell.IsLostID(t.text(columns.IDPart)),
		}
	}
	joined := t.joined[:0]
	for _, text := range t.Row {
		joined = append(append(joined, text...), 0)
	}
	t.joined = joined
	hash := maphash.Bytes(t.repeats.seed, joined)
	return identity{hash: hash, shard: uint8(hash >> 24)} // neither the slot nor the sample uses these bits
}

// addVersion records the current row, and returns it with the first row of the same id and leg. It
// notes an id that has a row that counts and one that is filtered, or a twin in another source.
func (t *table) addVersion(r *row, leg entryFlags, p payment) (v, first version) {
	x := &t.versions
	line := uint64(x.lines.of(t))
	if line > math.MaxUint32 {
		t.fail(columns.ID, "ids are compared in at most 4 billion lines: split the export by month")
		return v, first
	}
	inSystem := func(system int) uint64 { return r.identity.hash ^ uint64(system)*(legBits+1) }
	hash := inSystem(t.layout.system)
	s := &x.shards[r.identity.shard]
	v = version{hash | uint64(leg), uint32(maphash.Comparable(x.seeds[1], p)), uint32(line)}
	if leg != filteredLeg && t.flag(columns.Label, r.label) {
		v.content++
	}
	first = x.shards.add(r.identity.shard, v)
	for _, l := range t.layouts {
		if !l.used || l.system == t.layout.system || first != v || leg == filteredLeg {
			continue
		}
		if twin := s.find(inSystem(l.system) | uint64(leg)); twin.line != 0 && twin.content == v.content {
			t.left.twins.addAt(t.place() + ", also in " + x.place(*twin))
			break
		}
	}
	if first != v || t.layout.Only == nil && t.layout.Skip == nil {
		return v, first
	}
	left := s.find(hash | uint64(filteredLeg))
	for booked := range filteredLeg {
		if left.line != 0 && (leg == booked || leg == filteredLeg) {
			if kept := s.find(hash | uint64(booked)); kept.line != 0 {
				t.left.overruled.addAt(x.place(*kept) + ", left out in " + x.place(*left))
			}
		}
	}
	return v, first
}

// isRepeat reports whether an earlier row has the same id and leg. It is a problem if they differ.
func (t *table) isRepeat(r *row) bool {
	if !r.identity.named {
		if t.has(columns.ID) {
			t.left.nameless.add(t)
		}
		t.repeats.add(t, r.identity)
		return false
	}
	for _, column := range []int{columns.ID, columns.IDPart} {
		if r.identity.lost && cell.IsLostID(t.text(column)) {
			t.fail(column, "a spreadsheet or data frame has rounded or lost this id: export the ids again, as text")
			return false
		}
	}
	v, first := t.addVersion(r, r.flags&bookedLegs, r.payment)
	if v.content != first.content {
		t.problems.Addf("%s: the payment with the id %s is also in %s, with another account, amount, day, kind, count "+
			"or label: remove the outdated row, or leave it out with skip; if these are two payments, give "+
			"transactions.id a second column that tells them apart, or remove it",
			t.place(), ledger.Quote(t.text(columns.ID)), t.versions.place(first))
	}
	return v != first
}

// noteFiltered records the id of a row that does not count, since it may cancel one that does. A
// pending row can only be the earlier one.
func (t *table) noteFiltered(r *row) {
	if r.identity.named && !slices.ContainsFunc(t.status, func(field int) bool { return cell.IsPending(t.Row[field]) }) {
		t.addVersion(r, filteredLeg, payment{})
	}
}
