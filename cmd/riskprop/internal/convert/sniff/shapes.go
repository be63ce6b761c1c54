package sniff

import (
	"fmt"
	"slices"
)

// Shape is a table structure that no mapping can describe. Its value is the anchor of the section
// in docs/data.md that shows how to restructure such a table with SQL.
type Shape string

// Detectable shapes.
const (
	TwoCodes   Shape = "one-number-under-two-codes"
	TwoLegs    Shape = "double-entry-books"
	TwoColumns Shape = "accounts-in-two-columns"
	ChangeFeed Shape = "change-feeds"
)

var descriptions = map[Shape]struct{ name, effect string }{
	TwoCodes:   {"one account number under two codes of a member", "different customers count as one"},
	TwoLegs:    {"double-entry books, with opposite legs under one reference", "transfers within the bank are lost"},
	TwoColumns: {"accounts in either of two columns", "payments lose their payer or payee"},
	ChangeFeed: {"a change feed with deletions", "deleted and outdated payments can count"},
}

// Finding is evidence that a table has a [Shape].
type Finding struct {
	Shape   Shape
	Rows    int    // lower bound on the number of matching rows
	Place   string // file and line of the first matching row
	Example string // description of the first matching row; may name an account
}

// Add counts row as evidence of shape. It reports whether row is the first, in which case the
// caller sets Example.
func (f *Finding) Add(shape Shape, row *Row) (first bool) {
	f.Rows++
	if f.Rows == 1 {
		f.Shape = shape
		f.Place = fmt.Sprintf("%s:%d", row.File, row.Line)
	}
	return f.Rows == 1
}

// Summary describes the finding without any value from the table.
func (f Finding) Summary() string {
	return fmt.Sprintf("a table seems to have %s, so %s", descriptions[f.Shape].name, descriptions[f.Shape].effect)
}

// Remedy returns the advice for a finding that is true.
func (f Finding) Remedy() string {
	return "reshape the table with the SQL recipe in docs/data.md#" + string(f.Shape)
}

// Row is a transaction row and its interpretation under a mapping.
type Row struct {
	Cells []string
	File  string
	Line  int

	Filtered         bool   // excluded by the mapping's "only" or "skip" key
	Cash             bool   // classified as cash by its kind or by "cash: all"
	NoPayer, NoPayee bool   // the payer or payee is missing; false for kinds listed as cash
	Booking          uint64 // hash of the amount and day (amount only when drafting)
}

// Detector looks for shapes in tables that share a layout. It does not detect [TwoCodes], which
// depends on the members' bank codes.
type Detector struct {
	header  []string
	fields  []int // field index of each mapping column; -1 if unmapped
	isBlank func(string) bool

	legs         *legTable
	references   []int // fields that may link the legs of a transfer
	alternatives []*alternative
	markers      []*changeMarker
}

// Detectors holds the detectors for one source of a mapping. The zero value is ready for use.
type Detectors struct {
	PartlyFiltered bool // a filtered-out row shares its id with an included row

	list []*Detector
	legs legTable
}

// For returns the detector for header and its mapped fields, creating it if necessary. isBlank
// reports whether a value means "no account".
func (all *Detectors) For(header []string, fields []int, isBlank func(string) bool) *Detector {
	for _, d := range all.list {
		if slices.Equal(d.header, header) && slices.Equal(d.fields, fields) {
			return d
		}
	}
	d := &Detector{header: header, fields: fields, isBlank: isBlank, legs: &all.legs}
	d.references = referencesIn(header, fields)
	d.alternatives = alternativesIn(header, fields)
	d.markers = markersIn(header, fields)
	all.list = append(all.list, d)
	return d
}

// Add examines row for evidence of shapes.
func (d *Detector) Add(row *Row) {
	d.markers = slices.DeleteFunc(d.markers, func(m *changeMarker) bool { return !m.add(d, row) })
	d.alternatives = slices.DeleteFunc(d.alternatives, func(a *alternative) bool { return !a.add(d, row) })
	if row.NoPayer != row.NoPayee {
		d.addLeg(row)
	}
}

// text returns the value of a mapped column, or "" if it is blank.
func (d *Detector) text(row *Row, column int) string {
	if field := d.fields[column]; field >= 0 && !d.isBlank(row.Cells[field]) {
		return row.Cells[field]
	}
	return ""
}

// Findings returns the shapes detected so far.
func (all *Detectors) Findings() []Finding {
	list := []Finding{all.legs.finding()}
	for _, d := range all.list {
		for _, a := range d.alternatives {
			list = append(list, a.found)
		}
		for _, m := range d.markers {
			if m.isConclusive(all.PartlyFiltered) {
				list = append(list, m.found)
			}
		}
	}
	return slices.DeleteFunc(list, func(f Finding) bool { return f.Rows == 0 })
}
