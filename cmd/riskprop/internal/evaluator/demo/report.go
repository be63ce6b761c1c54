package demo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/human"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/propagate/plain"
	"riskprop/party/riskprop"
)

// risesShown is the maximum number of accounts per bank in risesTable and topUnreportedTable.
const risesShown = 5

// casesShown is the maximum number of cases printed for each bank.
const casesShown = 3

// Report is the JSON output of the demo and plain commands. The plain command omits the
// measurements that apply only to encrypted runs.
type Report struct {
	KeyBits      uint32           `json:"key_bits"`
	Parties      int              `json:"parties"`
	Threshold    uint32           `json:"threshold"`
	Accounts     int              `json:"accounts"`
	Transactions int              `json:"transactions"` // distinct (source, destination, period) triples
	Periods      int              `json:"periods"`
	Iterations   int              `json:"iterations"` // iterations per period
	Seconds      Seconds          `json:"seconds"`
	MaxError     *float64         `json:"max_error,omitempty"`     // largest deviation from the plaintext scores
	BytesWritten map[string]int64 `json:"bytes_written,omitempty"` // bytes each bank wrote to the log
	Keygen       *keygen.Stats    `json:"keygen,omitempty"`

	Matching map[string][]analysis.Match `json:"matching"`
}

// Seconds holds the duration of each phase of a run.
type Seconds struct {
	Keygen    float64 `json:"keygen,omitzero"`
	Propagate float64 `json:"propagate,omitzero"`
	Open      float64 `json:"open,omitzero"`
	Total     float64 `json:"total"`
}

// showInput announces the computation. If plaintext is set, it also prints each bank's size.
func showInput(u *ui.UI, in *folders.Input, plaintext bool) {
	if !plaintext {
		u.Say("%d banks propagate risk through %s without pooling their data.", len(in.Ledgers), in.Name)
		return
	}
	u.Say("Propagating risk across %d banks in %s, pooled and unencrypted.\n", len(in.Ledgers), in.Name)
	t := new(human.Table)
	t.Add("bank", "accounts", "transactions")
	for _, l := range in.Ledgers {
		t.Add(l.Bank, fmt.Sprint(len(l.Accounts)), fmt.Sprint(l.Len()))
	}
	u.Text(t.String() + "\n")
}

// risesTable lists, for each bank, the accounts whose scores have risen most.
func risesTable(banks []string, outcome *riskprop.LocalOutcome) *human.Table {
	t := &human.Table{Left: []int{0, 1}}
	t.Add("bank", "largest rises", "before", "after", "rise")
	for _, bank := range banks {
		rises := largestRises(byID(outcome.Results[bank]))
		if outcome.Results[bank].Run.AlertShare > 0 { // ignore rises caused by rounding the released scores
			rises = slices.DeleteFunc(rises, func(s ledger.Score) bool { return s.Final-s.Initial < 0.00005 })
		}
		for _, s := range rises {
			t.Add(bank, human.Printable(s.ID),
				fmt.Sprintf("%.4f", s.Initial), fmt.Sprintf("%.4f", s.Final), fmt.Sprintf("%+.4f", s.Final-s.Initial))
			bank = ""
		}
		if len(rises) == 0 {
			t.Add(bank, "none")
		}
	}
	return t
}

// topUnreportedTable lists each bank's highest-ranked accounts that are not reported and do not
// start at 1. It replaces risesTable for the neighbourhood method, which ranks by
// [ledger.Priority]. A priority is a product involving the initial score, so its rise over that
// score means little.
func topUnreportedTable(banks []string, outcome *riskprop.LocalOutcome) *human.Table {
	t := &human.Table{Left: []int{0, 1}}
	t.Add("bank", "top unreported", "rank", "alone", "initial", "g", "priority")
	for _, bank := range banks {
		result, shown := outcome.Results[bank], 0
		for _, a := range result.Accounts {
			isKnown := a.Initial == 1 || outcome.Labels[bank].ByID[a.ID] == ledger.Reported
			if a.Rank > 0 && !isKnown && shown < risesShown {
				t.Add(bank, human.Printable(a.ID), fmt.Sprint(a.Rank), fmt.Sprint(a.RankAlone),
					fmt.Sprintf("%.4f", a.Initial), fmt.Sprintf("%.4f", a.G), fmt.Sprintf("%.6f", a.Priority()))
				bank, shown = "", shown+1
			}
		}
		if shown == 0 {
			t.Add(bank, "none")
		}
	}
	return t
}

// largestRises returns up to risesShown accounts whose scores have risen, the largest rise first.
func largestRises(scores []ledger.Score) []ledger.Score {
	rise := func(s ledger.Score) float64 { return s.Final - s.Initial }
	sorted := slices.DeleteFunc(slices.Clone(scores), func(s ledger.Score) bool { return rise(s) <= 0 })
	slices.SortStableFunc(sorted, func(a, b ledger.Score) int { return cmp.Compare(rise(b), rise(a)) })
	return sorted[:min(len(sorted), risesShown)]
}

// showFindings prints examples of alerts that joint scoring ranks higher, or each bank's summary if
// there are none. It also reports payments on which the ledgers disagree, since the run may have
// excluded them.
func showFindings(u *ui.UI, reports []*analysis.Report, report *Report) {
	u.Say("")
	matches := slices.Concat(slices.Collect(maps.Values(report.Matching))...)
	if slices.ContainsFunc(matches, func(m analysis.Match) bool { return m.Agreed != m.Edges }) {
		u.Matching(report.Matching, false)
	}
	u.Leads(reports...)
	if showStories(u, reports) {
		return
	}
	for _, r := range reports {
		u.Say("%s", r.Summary())
	}
}

// showStories prints up to one alert per bank that ranks higher with joint scores than with the
// bank's own data alone. It reports whether it printed any.
func showStories(u *ui.UI, reports []*analysis.Report) bool {
	var stories []string
	for _, r := range reports {
		if story := r.Story(); story != "" {
			stories = append(stories, story)
		}
	}
	if stories != nil {
		u.Text("What the banks see only together:\n  " + strings.Join(stories, "\n  ") + "\n\n")
	}
	return stories != nil
}

// showResults prints the results of riskprop plain.
func showResults(u *ui.UI, banks []string, outcome *riskprop.LocalOutcome, reports []*analysis.Report, report *Report) {
	var opened []string
	for _, bank := range banks {
		r := outcome.Results[bank]
		if r.Run.OpenShare+r.Run.AlertShare > 0 {
			opened = append(opened,
				fmt.Sprintf("%s %d of %d", bank, len(r.Accounts)-r.Run.NotOpened(), len(r.Accounts)))
		}
	}
	run := outcome.Results[banks[0]].Run
	table := risesTable
	if run.Rules.Neighbourhood {
		table = topUnreportedTable
	}
	if opened != nil {
		u.Say("Joint scores released: %s. Other accounts are ranked by their score alone.\n",
			strings.Join(opened, ", "))
	}
	if run.Noise > 0 {
		u.Say("Scores that left a bank were blurred with noise of σ = %v, which differs in every run.\n", run.Noise)
	}
	u.Matching(report.Matching, false)
	u.Text(table(banks, outcome).String() + "\n")
	u.Leads(reports...)
	showStories(u, reports)
	for _, r := range reports {
		u.Say("%s", r.Summary())
		u.Cases(r.OpenCases(), casesShown)
	}
}

// byID returns the scores of a result, sorted by account.
func byID(r *analysis.Result) []ledger.Score {
	scores := make([]ledger.Score, len(r.Accounts))
	for i, a := range r.Accounts {
		scores[i] = a.Score
	}
	slices.SortFunc(scores, func(a, b ledger.Score) int { return strings.Compare(a.ID, b.ID) })
	return scores
}

// scoresOf returns the scores of all banks, in the order of their ledgers.
func scoresOf(in *folders.Input, outcome *riskprop.LocalOutcome) []plain.Result {
	var results []plain.Result
	for _, bank := range in.Banks() {
		results = append(results, plain.Result{Bank: bank, Scores: byID(outcome.Results[bank])})
	}
	return results
}
