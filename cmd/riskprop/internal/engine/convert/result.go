package convert

import "math/big"

// Result says what a conversion read, left out and wrote.
type Result struct {
	Read, Kept        int    // rows of transactions
	FirstDay, LastDay string // of the rows that count: a date, "day 3" or "period 3"
	HasDays           bool   // the tables have days, not just periods
	Periods           int    // from period 0 to that of the last payment
	Accounts, Banks   int    // including those without a folder
	Dealt             bool   // accounts were divided among made-up banks
	Scored            bool   // some account in the folders has an initial score above 0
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
func (n *network) result(banks []uint32, records []*Record, sums *periodSums) *Result {
	j := n.journal
	fates := &j.totals.fates
	r := &Result{
		Read:          fates[fateRead].rows,
		Kept:          fates[fateKept].rows,
		FirstDay:      j.window.format(j.counted.First),
		LastDay:       j.window.format(j.counted.Last),
		HasDays:       j.window.hasDays(),
		Currency:      n.currencies.result(),
		LeftOut:       j.leftOut,
		Reversals:     j.reversals,
		Mirrored:      j.netter.mirrored,
		ExportedTwice: n.duplicates.exportedTwice(fates[fateRead].rows),
		Notes:         n.review(banks, sums),
		ControlSum:    j.totals.control.amount(),
	}
	if count := len(sums.payments); count > 0 {
		r.Periods = sums.periodOf(sums.payments[count-1]) + 1
	}
	r.LeftOut.Filtered = fates[fateFiltered].rows
	r.LeftOut.Repeated = fates[fateRepeated].rows
	for fate, name := range j.totals.names() {
		r.Totals = append(r.Totals, Total{name, fates[fate].rows, fates[fate].amount()})
	}
	if n.mapping.Sources != nil {
		r.Sources = j.totals.delivered(n.mapping.Sources)
		r.SourceWarnings = n.sourceWarnings()
	}
	used := make(map[uint32]bool)
	for i, bank := range banks {
		used[bank] = true
		r.Dealt = r.Dealt || int(bank) < n.banks.dealt
		accounts, payments := n.accounts.count(bank, sums.payments)
		r.Folders = append(r.Folders, Folder{n.banks.names[bank], accounts, payments, records[i]})
	}
	for _, a := range n.accounts.all {
		r.Accounts++
		used[a.bank] = true
	}
	r.Banks = len(used)
	return r
}
