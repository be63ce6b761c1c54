package convert

import (
	"math/big"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/bank/store"
)

// Result summarizes a conversion's input and output.
type Result struct {
	Read, Kept        int    // number of transaction rows read and kept
	FirstDay, LastDay string // range of the included rows, each formatted as a date, "day 3" or "period 3"
	HasDays           bool   // the input specifies days, not just period numbers
	Periods           int    // number of periods, from period 0 through the last payment
	Accounts, Banks   int    // total counts, including banks with no output folder
	Dealt             bool   // accounts were distributed among synthetic banks
	AllDealt          bool   // all of them were, because the payments name no bank
	HasIBANs          bool   // AllDealt is set, and some id has the code of a bank
	Scored            bool   // some account in the folders has an initial score above 0
	Currency          string // output currency, or empty if unknown

	ScoreColumn string     // column of the customer lists that supplied initial scores, if any
	ScoreList   *ScoreList // nil without Job.Scores

	LeftOut       LeftOut
	Reversals     int     // number of reversal rows
	Mirrored      float64 // total amount found in both the payer's and the payee's statement
	ExportedTwice bool    // at least a quarter of the rows count twice, because two files list them
	Doubts        []Doubt // nil without Job.KeepDoubtful
	Notes         []Note

	Totals         []Total  // grand total, then one total per outcome ("kept", "netted" and so on)
	ControlSum     *big.Rat // sum of the signed input amounts, before currency conversion
	Sources        []Source // per-source totals; nil if the mapping defines no sources
	SourceWarnings []string

	Folders []Folder // output folders; never empty
}

// Suspects returns the number of suspects in all folders.
func (r *Result) Suspects() (n int) {
	for _, f := range r.Folders {
		n += len(f.Suspects)
	}
	return n
}

// ScoreList summarizes the file [Job.Scores].
type ScoreList struct {
	File      string `json:"file"`
	IDs       int    `json:"ids"`               // number of distinct accounts in the file
	Matched   int    `json:"matched"`           // number of those that are in an output folder
	AtZero    int    `json:"at_zero,omitempty"` // number of the matched accounts that the list leaves at 0
	HasBanks  bool   `json:"-"`                 // the file has a column of banks
	Column    string `json:"-"`                 // quoted name of the column with scores or flags, if there is one
	HasChoice bool   `json:"-"`                 // the user has chosen rows by their values
	// HasScores is false for a list of suspects, which get SuspectScore. If Column is set, it marks
	// them, and the other accounts in the list get 0.
	HasScores bool `json:"-"`
}

// LeftOut counts the rows excluded from scoring, by reason.
type LeftOut struct {
	Filtered    int // rows excluded by the "only" and "skip" filters
	Repeated    int // rows that repeat an earlier transaction id
	Early, Late int // rows before time.start and after time.end, respectively

	ToItself, ZeroAmount, CashOut, NoDestination, OtherBanks int
}

// Total is a row count and the sum of those rows' amounts.
type Total struct {
	Name  string
	Rows  int
	Money *big.Rat
}

// Source summarizes the input from one source system in the mapping.
type Source struct {
	Total
	Files    int
	InPeriod bool // at least one row passes the filters and lies between time.start and time.end
}

// Folder describes the folder that was written for a bank.
type Folder struct {
	Bank                   string
	Accounts, Transactions int
	Record                 *store.Totals
	Suspects               []string // ids of the bank's accounts in a list of suspects
}

// result builds the Result after the folders have been written.
func (n *network) result(banks []uint32, records []*store.Totals, sums *periodSums) *Result {
	j := n.journal
	outcomes := &j.totals.outcomes
	r := &Result{
		Read:          outcomes[outcomeRead].rows,
		Kept:          outcomes[outcomeKept].rows,
		FirstDay:      j.window.format(j.counted.First),
		LastDay:       j.window.format(j.counted.Last),
		HasDays:       j.window.hasDays(),
		Currency:      n.currencies.result(),
		LeftOut:       j.leftOut,
		Reversals:     j.reversals,
		Mirrored:      j.netter.mirrored,
		ExportedTwice: n.duplicates.exportedTwice(),
		Doubts:        n.doubts,
		Notes:         n.review(banks, sums),
		ControlSum:    j.totals.control.amount(),
	}
	if len(n.accounts.listed) > 0 {
		r.ScoreColumn = n.mapping.Accounts.Score
	}
	if n.scores != nil {
		r.ScoreList = new(n.scores.ScoreList)
	}
	if count := len(sums.payments); count > 0 {
		r.Periods = sums.periodOf(sums.payments[count-1]) + 1
	}
	r.LeftOut.Filtered = outcomes[outcomeFiltered].rows
	r.LeftOut.Repeated = outcomes[outcomeRepeated].rows
	for outcome, name := range j.totals.names() {
		r.Totals = append(r.Totals, Total{name, outcomes[outcome].rows, outcomes[outcome].amount()})
	}
	if n.mapping.Sources != nil {
		r.Sources = j.totals.sourceList(n.mapping.Sources)
		r.SourceWarnings = n.sourceWarnings()
	}
	used := make(map[uint32]bool)
	for i, bank := range banks {
		used[bank] = true
		r.Dealt = r.Dealt || int(bank) < n.banks.numSynthetic
		accounts, payments := n.accounts.count(bank, sums.payments)
		suspects := n.scores.suspectsAt(bank, n.accounts)
		r.Folders = append(r.Folders, Folder{n.banks.names[bank], accounts, payments, records[i], suspects})
	}
	r.AllDealt = len(n.banks.names) == n.banks.numSynthetic
	for _, a := range n.accounts.all {
		r.HasIBANs = r.HasIBANs || (r.AllDealt && cell.BankCodeOf(a.id) != cell.BankCode{})
		r.Accounts++
		used[a.bank] = true
	}
	r.Banks = len(used)
	return r
}
