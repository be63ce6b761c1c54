package convert

import (
	"math/big"
	"slices"

	"riskprop/party/parallel"
)

// Result says what a conversion read, left out and wrote.
type Result struct {
	Read, Kept        int    // rows of transactions
	FirstDay, LastDay string // of the rows that count: a date, "day 3" or "period 3"
	HasDays           bool   // the tables have days, not just periods
	Accounts, Banks   int    // including those without a folder
	Currency          string // of the written amounts; empty: unknown

	LeftOut       LeftOut
	Reversals     int     // rows that take back a payment
	Mirrored      float64 // money that is in the statements of both payer and payee
	ExportedTwice bool    // files overlap, and at least a quarter of the rows are repeats
	Notes         []Note

	Totals         []Total  // all rows, and then by what became of them
	ControlSum     *big.Rat // of the amounts as the tables have them: signed and not converted
	Sources        []Source // nil if the mapping has none
	SourceWarnings []string

	Folders []Folder // at least one
}

// LeftOut counts the rows that change no score, by reason.
type LeftOut struct {
	Filtered    int // by only and skip
	Repeated    int // with the id of an earlier row
	Early, Late int // before time.start, and after time.end

	ToItself, ZeroAmount, CashOut, NoDestination, OtherBanks int
}

// Total is a number of rows with their money.
type Total struct {
	Name  string
	Rows  int
	Money *big.Rat
}

// Source is what a source of the mapping delivered.
type Source struct {
	Total
	Files    int
	InPeriod bool // a row passes the filters, and is from time.start to time.end
}

// Folder describes the folder that was written for a bank.
type Folder struct {
	Bank                   string
	Accounts, Transactions int
	Record                 *Record
}

// result summarises a conversion that wrote the folders of some banks.
func (n *network) result(banks []uint32) *Result {
	fates := &n.totals.fates
	r := &Result{
		Read:          fates[fateRead].rows,
		Kept:          fates[fateKept].rows,
		FirstDay:      n.window.format(n.counted.First),
		LastDay:       n.window.format(n.counted.Last),
		HasDays:       n.window.hasDays(),
		Currency:      n.resultCurrency(),
		LeftOut:       n.leftOut,
		Reversals:     n.left.reversals,
		Mirrored:      n.left.mirrored,
		ExportedTwice: n.exportedTwice(fates[fateRead].rows),
		Notes:         n.review(banks),
		ControlSum:    n.totals.control.amount(),
	}
	r.LeftOut.Filtered = fates[fateFiltered].rows
	r.LeftOut.Repeated = fates[fateRepeated].rows
	for fate, name := range n.totals.names() {
		r.Totals = append(r.Totals, Total{name, fates[fate].rows, fates[fate].amount()})
	}
	if n.described.Sources != nil {
		r.Sources = n.totals.delivered(n.described.Sources)
		r.SourceWarnings = n.sourceWarnings()
	}
	used := make(map[uint32]bool)
	for _, bank := range banks {
		used[bank] = true
		accounts, payments := n.count(bank)
		r.Folders = append(r.Folders, Folder{n.banks[bank], accounts, payments, n.records[n.banks[bank]]})
	}
	for _, a := range n.all {
		r.Accounts++
		used[a.bank] = true
	}
	r.Banks = len(used)
	return r
}

// unlisted returns how many accounts of some banks are in no table of accounts, if there is one,
// and the index of the first.
func (n *network) unlisted(banks []uint32) (count int, first uint32) {
	for i, a := range n.all {
		if _, there := n.listed[i]; there || len(n.listed) == 0 || !slices.Contains(banks, a.bank) {
			continue
		}
		count++
		if count == 1 {
			first = i
		}
	}
	return count, first
}

// count returns the accounts and the added-up payments of a bank.
func (n *network) count(bank uint32) (accounts, payments int) {
	for _, a := range n.all {
		if a.bank == bank {
			accounts++
		}
	}
	for _, count := range parallel.Map(len(n.payments), rangeSize, func(from, to int) (count int) {
		for _, p := range n.payments[from:to] {
			if n.involves(p, bank) {
				count++
			}
		}
		return count
	}) {
		payments += count
	}
	return accounts, payments
}
