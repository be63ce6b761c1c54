package convert

import (
	"context"
	"io"

	"riskprop/cmd/riskprop/internal/engine/convert/cell"
	"riskprop/cmd/riskprop/internal/engine/convert/columns"
	"riskprop/party/ledger"
)

const (
	// fewSuspects is the number of accounts up to which a list may name most of a network and still
	// hold only suspects, as in a small example.
	fewSuspects = 10
	// pipeRows is the number of rows that are counted in a list that cannot be read twice.
	pipeRows = 10_000
)

// listSize compares a list with the accounts that get a folder.
type listSize struct {
	listed, all int  // listed is exact unless isMost reports true
	unknown     bool // the list is a pipe, and too long to count
}

// isMost reports whether the list names more than half of the accounts. Up to fewSuspects of them
// are enough only if there are no others. A list of unknown size is assumed to name most.
func (s listSize) isMost() bool {
	return s.unknown || s.listed == s.all || s.listed > max(s.all/2, fewSuspects)
}

// measure counts the accounts in the whole list, which stays at its first row. fields locates the
// id and the bank.
func (r *scoreReader) measure(ctx context.Context, fields []int) (size listSize) {
	for account := range r.finder.accounts.all {
		if r.hasFolder(account) {
			size.all++
		}
	}
	listed := make(map[uint32]bool)
	add := func(cells []string) {
		if account := r.accountIn(cells, fields); r.hasFolder(account) {
			listed[account] = true
			size.listed = len(listed)
		}
	}
	table, err := r.row.Reread()
	if err != nil { // a pipe
		add(r.row.Row)
		rows, more := r.row.Peek(pipeRows)
		for _, cells := range rows {
			add(cells)
		}
		size.unknown = more && !size.isMost()
		return size
	}
	defer table.Close() // read-only, so a close error loses no data
	table.IsData = r.row.IsData
	table.Use(fields[columns.ListID], fields[columns.ListBank])
	table.Keys(fields[columns.ListID])
	for err != io.EOF && ctx.Err() == nil && !size.isMost() {
		if err = table.Next(); err == nil { // other errors are reported when the list is read
			add(table.Row)
		}
	}
	return size
}

// accountIn returns the index of the account that a row of the list names, or 0 if there is none.
// The row has not been validated.
func (r *scoreReader) accountIn(cells []string, fields []int) uint32 {
	text := func(column int) string {
		if field := fields[column]; field >= 0 && field < len(cells) {
			return cells[field]
		}
		return ""
	}
	name := ledger.Endpoint{ID: cell.CanonicalID(cell.NormalAccountID(text(columns.ListID)))}
	if bank := text(columns.ListBank); r.banks.numSynthetic == 0 && bank != "" && !isMissingMark(bank) {
		name.Bank = r.banks.nameOf(bank)
	}
	account, _ := r.finder.find(name)
	return account
}
