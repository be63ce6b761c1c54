package sniff

import (
	"fmt"
	"slices"
)

// Shape is a form of table that no mapping can describe. Its value is the anchor of the SQL recipe
// in the manual.
type Shape string

// The shapes.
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

// Finding is the evidence of a shape.
type Finding struct {
	Shape   Shape
	Rows    int    // that show it; a lower bound
	Place   string // the file and line of the first
	Example string // what that row has; it may name an account
}

// Add counts a row, and reports whether it is the first, whose Example the caller then sets.
func (f *Finding) Add(shape Shape, row *Row) (first bool) {
	f.Rows++
	if f.Rows == 1 {
		f.Shape = shape
		f.Place = fmt.Sprintf("%s:%d", row.File, row.Line)
	}
	return f.Rows == 1
}

// remedy says what to do if the suspicion is right, and if it is wrong.
func (f Finding) remedy() string {
	return fmt.Sprintf("if so, %s: reshape the table with the SQL recipe in docs/data.md#%s; "+
		"if not, add dismiss: [%[2]s] to the mapping", descriptions[f.Shape].effect, f.Shape)
}

// Warning describes the finding with its example.
func (f Finding) Warning() string {
	return fmt.Sprintf("%s: this may be %s: %s (rows like it: at least %d); %s",
		f.Place, descriptions[f.Shape].name, f.Example, f.Rows, f.remedy())
}

// Summary describes the finding without any value from the table.
func (f Finding) Summary() string {
	return fmt.Sprintf("%s may show %s; %s", f.Place, descriptions[f.Shape].name, f.remedy())
}

// Row is a row of transactions, and what a mapping makes of it.
type Row struct {
	Cells []string
	File  string
	Line  int

	Filtered         bool   // by only or skip
	Cash             bool   // by its kind, or by cash: all
	NoPayer, NoPayee bool   // both are false for a kind that is listed as cash
	Booking          uint64 // equal for rows with the same amount and day; a draft ignores the day
}

// Detector looks for shapes in the tables of one layout. It leaves out [TwoCodes], which depends on
// the members' codes.
type Detector struct {
	header  []string
	fields  []int // see columns.Binding
	isBlank func(string) bool

	legs         *legTable
	references   []int // see referencesIn
	alternatives []*alternative
	markers      []*changeMarker
}

// Detectors are those of one source. The zero value is ready for use.
type Detectors struct {
	PartlyFiltered bool // a filtered row shares its id with one that counts

	list []*Detector
	legs legTable
}

// For returns the detector for a header and the mapped fields in it. The parts of a table share
// one. isBlank recognises the values that stand for no account.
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

// Fields returns the fields whose names suggest a shape, so that they are worth decoding.
func (d *Detector) Fields() []int {
	fields := slices.Clone(d.references)
	for _, a := range d.alternatives {
		fields = append(fields, a.field)
	}
	for _, m := range d.markers {
		if m.name != otherName || d.header[m.field] == "type" { // as in Maxwell's feed
			fields = append(fields, m.field)
		}
	}
	return fields
}

// Add examines a row.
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

// Findings returns what the rows have shown.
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
