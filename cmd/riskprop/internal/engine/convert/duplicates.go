package convert

import (
	"hash/maphash"
	"math"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
)

// duplicates remembers the rows and days of all files, to find those that were exported twice.
type duplicates struct {
	versions versions           // rows with a transaction id
	repeats  repeats            // rows without one
	origins  map[uint64]*origin // by the checksum of a day

	identical, overlaps, withoutID, inTwoSources, partlyFiltered tally // see notes.warnOfRows
}

func newDuplicates() *duplicates {
	return &duplicates{
		versions: versions{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}},
		repeats:  repeats{seed: maphash.MakeSeed()},
		origins:  make(map[uint64]*origin),
	}
}

// finish counts the identical rows after the last file, and frees the hashes.
func (d *duplicates) finish() {
	d.versions = versions{}
	d.identical = d.repeats.finish()
}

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

// identity is the hash by which a row is recognised if it comes again.
type identity struct {
	hash  uint64
	shard uint8
	named bool // the hash is of a transaction id, and not of the whole row
	lost  bool // see cell.IsLostID
}

// rowHasher computes the identities of rows.
type rowHasher struct {
	idSeeds [2]maphash.Seed
	rowSeed maphash.Seed
	joined  []byte // a buffer for the cells of a row
}

// identify returns the identity of the current row.
func (h *rowHasher) identify(row *cursor) identity {
	if id := row.paymentID(); id != "" {
		part := row.text(columns.IDPart)
		return identity{
			hash:  maphash.Comparable(h.idSeeds[0], [2]string{cell.NormalPaymentID(part), id}) &^ legBits,
			shard: uint8(maphash.String(h.idSeeds[1], id)),
			named: true,
			lost:  cell.IsLostID(row.text(columns.ID)) || cell.IsLostID(part),
		}
	}
	joined := h.joined[:0]
	for _, text := range row.Row {
		joined = append(append(joined, text...), 0)
	}
	h.joined = joined
	hash := maphash.Bytes(h.rowSeed, joined)
	return identity{hash: hash, shard: uint8(hash >> 24)} // neither the slot nor the sample uses these bits
}

// duplicateChecker compares the rows and days of one file with all earlier ones.
type duplicateChecker struct {
	row     *cursor
	layouts layouts
	seen    *duplicates
	sums    daySums
}

// addVersion records the current row, and returns it with the first row of the same id and leg. It
// also notes two suspicious cases: another source has the same payment with this id, or the id has
// both a filtered row and one that counts.
func (c *duplicateChecker) addVersion(r *parsedRow, leg entryFlags, p payment) (v, first version) {
	x := &c.seen.versions
	line := uint64(x.lines.of(c.row))
	if line > math.MaxUint32 {
		c.row.fail(columns.ID, "cannot compare ids across more than 4 billion lines (split the export by month)")
		return v, first
	}
	inSystem := func(system int) uint64 { return r.identity.hash ^ uint64(system)*(legBits+1) }
	hash := inSystem(c.row.layout.system)
	s := &x.shards[r.identity.shard]
	v = version{hash | uint64(leg), uint32(maphash.Comparable(x.seeds[1], p)), uint32(line)}
	if leg != filteredLeg && c.row.isPositive(columns.Label, r.label) {
		v.content++
	}
	first = x.shards.add(r.identity.shard, v)
	for _, l := range c.layouts {
		if !l.used || l.system == c.row.layout.system || first != v || leg == filteredLeg {
			continue
		}
		if twin := s.find(inSystem(l.system) | uint64(leg)); twin.line != 0 && twin.content == v.content {
			c.seen.inTwoSources.addAt(c.row.place() + ", also in " + x.place(*twin))
			break
		}
	}
	if first != v || (c.row.layout.Only == nil && c.row.layout.Skip == nil) {
		return v, first
	}
	left := s.find(hash | uint64(filteredLeg))
	for booked := range filteredLeg {
		if left.line != 0 && (leg == booked || leg == filteredLeg) {
			if kept := s.find(hash | uint64(booked)); kept.line != 0 {
				c.seen.partlyFiltered.addAt(x.place(*kept) + ", filtered out in " + x.place(*left))
				c.layouts[c.row.layout.system].shapes.PartlyFiltered = true
			}
		}
	}
	return v, first
}

// isRepeat reports whether an earlier row has the same id and leg. It is a problem if they differ.
func (c *duplicateChecker) isRepeat(r *parsedRow) bool {
	if !r.identity.named {
		if c.row.has(columns.ID) {
			c.seen.withoutID.add(c.row)
		}
		c.seen.repeats.add(c.row, r.identity)
		return false
	}
	for _, column := range []int{columns.ID, columns.IDPart} {
		if r.identity.lost && cell.IsLostID(c.row.text(column)) {
			c.row.fail(column, "a spreadsheet or data frame has rounded or lost this id (export the ids again as text)")
			return false
		}
	}
	v, first := c.addVersion(r, r.flags&bookedLegs, r.payment)
	if v.content != first.content {
		c.row.problems.Addf("%s: payment id %s is also in %s, with a different account, amount, day, kind, "+
			"count or label: remove or skip the outdated row; if these are two payments, "+
			"add a second column to transactions.id, or remove that key",
			c.row.place(), ledger.Quote(c.row.text(columns.ID)), c.seen.versions.place(first))
	}
	return v != first
}

// noteFiltered records the id of a filtered row, since the row may cancel a booked one with that
// id. Pending rows are ignored: they precede the booking and cancel nothing.
func (c *duplicateChecker) noteFiltered(r *parsedRow) {
	if r.identity.named && !c.row.isPending() {
		c.addVersion(r, filteredLeg, payment{})
	}
}
