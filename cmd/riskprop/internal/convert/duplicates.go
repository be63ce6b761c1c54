package convert

import (
	"hash/maphash"
	"math"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/ledger"
)

// duplicates holds hashes and daily checksums from all files, to detect data that was exported
// twice.
type duplicates struct {
	versions versions           // rows with a transaction id
	repeats  repeats            // payments, whatever their ids
	origins  map[uint64]*origin // first file in which each daily checksum was seen
	copies   copies

	// Suspicious rows and files, which network.doubtDuplicates and notes.warnOfRows report.
	identical, overlaps, withoutID, inTwoSources, partlyFiltered tally
}

func newDuplicates() *duplicates {
	return &duplicates{
		versions: versions{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}},
		repeats:  repeats{seed: maphash.MakeSeed()},
		origins:  make(map[uint64]*origin),
		copies:   copies{files: make(map[uint64]string)},
	}
}

// finish counts the repeated payments and frees the hashes. It is called after the last file.
func (d *duplicates) finish() {
	d.versions = versions{}
	d.identical = d.repeats.finish()
}

// version is a compact record of a row that has a transaction id.
type version struct {
	key     uint64 // hash of the id and the source system, with the row's flags in legBits
	content uint32 // a hash of the payment
	line    uint32 // line number across all files, or 0 if the slot is free
}

// Several rows may legitimately share a transaction id: the debit and credit of a transfer, their
// reversals, and a filtered row. Each of these roles is called a leg.
const (
	bookedLegs  = debited | reverses
	filteredLeg = bookedLegs + 1
	legBits     = uint64(bookedLegs | filteredLeg)
)

// versions indexes rows by transaction id. Each id is represented by a randomly seeded 69-bit hash,
// so the chance of a collision among 100 million ids is 1e-5.
type versions struct {
	seeds  [2]maphash.Seed
	shards shards
	lines  lineCount
}

// place returns the location of v as "file:line".
func (x *versions) place(v version) string { return x.lines.place(int(v.line)) }

// identity is the hash of a row's transaction id.
type identity struct {
	hash      uint64
	shard     uint8
	hasID     bool
	isCorrupt bool // the id was rounded or replaced by a spreadsheet error
}

// rowHasher computes the identities of rows.
type rowHasher struct {
	idSeeds [2]maphash.Seed
}

// identify returns the identity of the current row.
func (h *rowHasher) identify(row *cursor) identity {
	if id := row.paymentID(); id != "" {
		part := row.text(columns.IDPart)
		return identity{
			hash:      maphash.Comparable(h.idSeeds[0], [2]string{cell.NormalPaymentID(part), id}) &^ legBits,
			shard:     uint8(maphash.String(h.idSeeds[1], id)),
			hasID:     true,
			isCorrupt: cell.IsLostID(row.text(columns.ID)) || cell.IsLostID(part),
		}
	}
	return identity{}
}

// duplicateChecker checks one file's rows and daily checksums against those already seen.
type duplicateChecker struct {
	row     *cursor
	layouts layouts
	seen    *duplicates
	hasDays bool // the payments have days, not just periods
	sums    daySums
	days    [len(daySums{})]fileDay
}

// addVersion records the current row under its transaction id and leg (see bookedLegs). It returns
// the new record and the first record with that key, which are equal if the key is new. It also
// counts two suspicious cases: another source has the same payment under this id, or the id occurs
// in both filtered and unfiltered rows.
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
	filtered := s.find(hash | uint64(filteredLeg))
	for booked := range filteredLeg {
		if filtered.line != 0 && (leg == booked || leg == filteredLeg) {
			if kept := s.find(hash | uint64(booked)); kept.line != 0 {
				c.seen.partlyFiltered.addAt(x.place(*kept) + ", filtered out in " + x.place(*filtered))
				c.layouts[c.row.layout.system].shapes.PartlyFiltered = true
			}
		}
	}
	return v, first
}

// isRepeat records r and reports whether an earlier row from the same source system has the same
// transaction id, direction and reversal flag. It records a problem if the two rows' payments or
// labels differ.
func (c *duplicateChecker) isRepeat(r *parsedRow) bool {
	if !r.identity.hasID {
		if c.row.has(columns.ID) {
			c.seen.withoutID.add(c.row)
		}
		return false
	}
	for _, column := range []int{columns.ID, columns.IDPart} {
		if r.identity.isCorrupt && cell.IsLostID(c.row.text(column)) {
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

// recordFiltered records the id of a filtered row, since the row may cancel a booked one with that
// id. Pending rows are ignored: they precede the booking and cancel nothing.
func (c *duplicateChecker) recordFiltered(r *parsedRow) {
	if r.identity.hasID && !c.row.isPending() {
		c.addVersion(r, filteredLeg, payment{})
	}
}
