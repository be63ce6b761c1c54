package convert

import (
	"fmt"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/ledger/tabular"
)

// watch makes the cursor decode extra columns that the mapping does not use. They may reveal a
// payment's status, or a table structure that mappings cannot describe.
func (n *network) watch(row *cursor) {
	if row.IsList {
		row.Decode(row.watchCodes(columns.ListID)...)
		return
	}
	missing := row.layout.Missing
	row.shapes = n.layouts[row.layout.system].shapes.For(row.Header, row.Fields, func(text string) bool {
		return text == "" || containsValue(missing, text) || tabular.IsPlaceholder(text)
	})
	row.watchCodes(columns.Accounts...)
	var all []int
	for field := range row.Header {
		all = append(all, field)
	}
	row.Decode(all...)
}

// watchCodes finds the fields that hold branch codes for the given account columns. It stores them
// in c.codes and returns their indexes.
func (c *cursor) watchCodes(accounts ...int) (fields []int) {
	for _, column := range accounts {
		c.codes[column] = sniff.CodeFields(c.Header, c.Binding, column)
		for _, code := range c.codes[column] {
			fields = append(fields, code.Field)
		}
	}
	return fields
}

// examine checks the current row for signs of a table structure that mappings cannot describe.
// Invalid rows are checked too, since such a structure may be the reason they are invalid.
func (b *booker) examine(r *parsedRow) {
	row := sniff.Row{Cells: b.row.Row, File: b.row.Name, Line: b.row.Line, Filtered: r.filtered}
	k := &b.kinds.list[r.kind]
	row.Cash = k.cashIn || k.cashOut
	switch {
	case r.filtered, row.Cash && !b.row.layout.AllCash:
	case b.row.failed:
		row.NoPayer, row.NoPayee = true, true
	case (r.source == 0 || r.destination == 0) && r.amount > 0 && b.journal.window.covers(r.day):
		row.NoPayer, row.NoPayee = r.source == 0, r.destination == 0
		row.Booking = uint64(r.amount) ^ uint64(r.day)<<48
	}
	b.row.shapes.Add(&row)
}

// doubtShapes records a doubt for each unsupported table structure that was detected.
func (n *network) doubtShapes() {
	var found []sniff.Finding
	if n.branches.found.Rows > 0 && !n.branches.misattributed {
		found = append(found, n.branches.found)
	}
	for _, l := range n.layouts {
		found = append(found, l.shapes.Findings()...)
		l.shapes = sniff.Detectors{} // release the detectors' memory
	}
	for _, f := range found {
		detail := fmt.Sprintf("%s: %s (rows like it: at least %d); %s", f.Place, f.Example, f.Rows, f.Remedy())
		n.addDoubt(Doubt{Kind: string(f.Shape), Summary: f.Summary(), Detail: detail,
			caveat: f.Place + ": " + f.Summary() + "; " + f.Remedy()})
	}
}
