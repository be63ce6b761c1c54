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

// listsMostAccounts reports whether the list names more than half of the accounts that get a
// folder. Up to fewSuspects of them are enough only if there are no others. fields locates the id
// and the bank. The list stays at its first row.
func (r *scoreReader) listsMostAccounts(ctx context.Context, fields []int) bool {
	all := 0
	for account := range r.finder.accounts.all {
		if r.hasFolder(account) {
			all++
		}
	}
	enough := min(all, max(all/2, fewSuspects)+1)
	listed := make(map[uint32]bool)
	add := func(cells []string) {
		if account := r.accountIn(cells, fields); r.hasFolder(account) {
			listed[account] = true
		}
	}
	table, err := r.row.Reread()
	if err != nil { // a pipe, which counts as a table of all accounts unless its end is in sight
		add(r.row.Row)
		rows, more := r.row.Peek(pipeRows)
		for _, cells := range rows {
			add(cells)
		}
		return more || len(listed) >= enough
	}
	defer table.Close() // read-only, so a close error loses no data
	table.IsData = r.row.IsData
	table.Use(fields[columns.ListID], fields[columns.ListBank])
	table.Keys(fields[columns.ListID])
	for err != io.EOF && ctx.Err() == nil && len(listed) < enough {
		if err = table.Next(); err == nil { // other errors are reported when the list is read
			add(table.Row)
		}
	}
	return len(listed) >= enough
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
