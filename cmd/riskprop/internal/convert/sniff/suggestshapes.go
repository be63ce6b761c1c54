package sniff

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/human"
)

// draftedColumns gives the column constant for each mapping key used in shape detection.
var draftedColumns = map[string]int{
	"source": columns.Source, "source_bank": columns.SourceBank,
	"destination": columns.Destination, "destination_bank": columns.DestinationBank,
	"account": columns.Account, "counterparty": columns.Counterparty, "counterparty_bank": columns.CounterpartyBank,
	"amount": columns.Amount, "debit": columns.Debit, "credit": columns.Credit, "direction": columns.Direction,
	"time": columns.Time, "kind": columns.Kind, "id": columns.ID,
}

// shapes adds a warning to the draft for each [Shape] detected in the sample using the drafted
// columns.
func (d *draft) shapes() {
	fields := slices.Repeat([]int{-1}, columns.FirstCondition)
	for field, c := range d.columns {
		if column, there := draftedColumns[c.key]; there {
			fields[column] = field
		}
	}
	var all Detectors
	detector := all.For(d.header, fields, func(text string) bool { return text == "" })
	for i, row := range d.places {
		for _, c := range d.columns {
			row.Cells = append(row.Cells, c.cells[i])
		}
		detector.interpret(&row)
		detector.Add(&row)
	}
	for _, f := range append(all.Findings(), d.twoCodes(fields)...) {
		d.addf("# UNSURE: this may be %s, which no mapping can describe.", descriptions[f.Shape].name)
		d.addf("#   %s: %s.", human.Printable(f.Place), f.Example)
		d.addf("#   If so, %s: %s; if not, add dismiss: [%s] to the mapping.",
			descriptions[f.Shape].effect, f.Remedy(), f.Shape)
	}
}

// interpret sets Booking, NoPayer and NoPayee on a sampled row, approximating the real conversion.
func (d *Detector) interpret(row *Row) {
	text := func(column int) string { return d.text(row, column) }
	if cell.IsCash(text(columns.Kind)) {
		return
	}
	size := func(column int) string { return strings.Trim(text(column), "+-()0., CDR") }
	row.Booking = xxhash.Sum64String(cmp.Or(size(columns.Amount), size(columns.Debit), size(columns.Credit)))
	isOther := func(column int) bool { return text(column) != "" && text(column) != text(columns.Account) }
	switch {
	case text(columns.Account) == "":
		row.NoPayer = text(columns.Source) == ""
		row.NoPayee = text(columns.Destination) == ""
	case !slices.ContainsFunc(columns.Accounts, isOther):
		direction, _ := cell.ParseDirection(strings.ToUpper(text(columns.Direction)))
		row.NoPayee = direction == cell.Debit || isNegative(text(columns.Amount)) || size(columns.Debit) != ""
		row.NoPayer = !row.NoPayee
	}
}
