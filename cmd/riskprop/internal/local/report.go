package local

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/matching"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/plain"
	"riskprop/party/propagate"
)

// risesShown is the number of accounts shown for each bank.
const risesShown = 5

// Report is the JSON object of the commands demo and plain. plain leaves out what it does not have.
type Report struct {
	KeyBits      uint32           `json:"key_bits"`
	Parties      int              `json:"parties"`
	Threshold    uint32           `json:"threshold"`
	Accounts     int              `json:"accounts"`
	Transactions int              `json:"transactions"` // with the same source, destination and period they count as one
	Periods      int              `json:"periods"`
	Iterations   int              `json:"iterations"` // in a period
	Seconds      Seconds          `json:"seconds"`
	MaxError     *float64         `json:"max_error,omitempty"`     // against the computation in the clear
	BytesWritten map[string]int64 `json:"bytes_written,omitempty"` // on the log, by bank
	Keygen       *keygen.Stats    `json:"keygen,omitempty"`

	Matching matching.Consortium `json:"matching"`
}

// Seconds are how long the phases of a run took.
type Seconds struct {
	Keygen    float64 `json:"keygen,omitzero"`
	Propagate float64 `json:"propagate,omitzero"`
	Open      float64 `json:"open,omitzero"`
	Total     float64 `json:"total"`
}

// newReport returns a report with what is known before the run.
func newReport(j *job) Report {
	return Report{
		KeyBits: j.terms.Keygen.KeyBits, Parties: len(j.in.Ledgers), Threshold: j.terms.Keygen.Threshold,
		Accounts: j.in.Accounts(), Transactions: j.in.Edges(), Periods: j.in.Periods(), Iterations: len(j.terms.Delta),
	}
}

// showInput shows how much data the banks have.
func showInput(u *ui.UI, in *folders.Input) {
	t := new(ui.Table)
	t.Add("bank", "accounts", "transactions")
	for _, l := range in.Ledgers {
		t.Add(l.Bank, fmt.Sprint(len(l.Accounts)), fmt.Sprint(len(l.Edges)))
	}
	u.Text(t.String() + "\n")
}

// showRises shows the accounts of every bank whose scores have risen most.
func showRises(u *ui.UI, results []plain.Result) {
	t := &ui.Table{Left: []int{0, 1}}
	t.Add("bank", "largest rises", "before", "after", "rise")
	for _, r := range results {
		bank, rises := r.Bank, largestRises(r.Scores)
		for _, s := range rises {
			t.Add(bank, ui.Printable(s.ID), fmt.Sprintf("%.4f", s.Initial), fmt.Sprintf("%.4f", s.Final), fmt.Sprintf("%+.4f", s.Final-s.Initial))
			bank = ""
		}
		if len(rises) == 0 {
			t.Add(bank, "none")
		}
	}
	u.Text(t.String() + "\n")
}

// largestRises returns up to risesShown accounts whose scores have risen, the largest rise first.
func largestRises(scores []ledger.Score) []ledger.Score {
	rise := func(s ledger.Score) float64 { return s.Final - s.Initial }
	sorted := slices.DeleteFunc(slices.Clone(scores), func(s ledger.Score) bool { return rise(s) <= 0 })
	slices.SortStableFunc(sorted, func(a, b ledger.Score) int { return cmp.Compare(rise(b), rise(a)) })
	return sorted[:min(len(sorted), risesShown)]
}

// showDisclosure shows how many scores of every bank may reveal one of another bank.
func showDisclosure(u *ui.UI, c *Consortium, done []*propagate.Done) {
	var counts []string
	for i, m := range c.Members {
		counts = append(counts, fmt.Sprintf("%s %d", m.Bank, done[i].Report.SingleSource))
	}
	u.Say("\nAccounts with a single payer at another bank, whose score theirs may reveal: %s", strings.Join(counts, ", "))
}

// LargestError returns the largest difference between the final scores of two runs on the same accounts.
func LargestError(a, b []plain.Result) float64 {
	largest := 0.0
	for i := range a {
		for k := range a[i].Scores {
			largest = max(largest, math.Abs(a[i].Scores[k].Final-b[i].Scores[k].Final))
		}
	}
	return largest
}
