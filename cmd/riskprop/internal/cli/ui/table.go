package ui

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"riskprop/party/analysis"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// Table prints t to the main output, surrounded by blank lines.
func (u *UI) Table(t *human.Table) { u.Say("\n%s", ownLines(t.String())) }

// Figure formats x for a table cell, with two decimals below 10, one below 100, and none otherwise.
// It returns [human.Unknown] for zero, NaN and infinities.
func Figure(x float64) string {
	switch {
	case x == 0 || math.IsNaN(x) || math.IsInf(x, 0):
		return human.Unknown
	case x < 10:
		return fmt.Sprintf("%.2f", x)
	case x < 100:
		return fmt.Sprintf("%.1f", x)
	}
	return fmt.Sprintf("%.0f", x)
}

// Matching prints a table of how well each bank's ledger matches the other banks' ledgers, or a
// single line if they all agree. If warn is set, it also warns of poor matches.
func (u *UI) Matching(byBank map[string][]analysis.Match, warn bool) {
	t, agree := &human.Table{Left: []int{0, 1}}, true
	t.Add("bank", "peer", "edges", "different amounts", "in margin", "unmatched edges", "unmatched money")
	for _, bank := range slices.Sorted(maps.Keys(byBank)) {
		for _, p := range byBank[bank] {
			if text := p.Warning(bank); warn && text != "" {
				u.Warn("%s", text)
			}
			agree = agree && p.Agreed == p.Edges
			t.Add(bank, p.Bank, strconv.Itoa(p.Edges), strconv.Itoa(p.AmountsDiffer), strconv.Itoa(p.InMargin),
				human.Percent(p.UnmatchedEdges), human.Percent(p.UnmatchedMoney))
		}
	}
	if agree {
		u.Say("The books agree: no payments between the banks are unmatched.\n")
		return
	}
	u.Text(t.String() + "\n")
}

// Labels prints how a bank's labels were interpreted, and any warnings. It does nothing if no
// labels were loaded.
func (u *UI) Labels(labels ledger.Labels) {
	if labels.ByID == nil {
		return
	}
	u.Note("%s", labels.Summary)
	u.WarnEach(labels.Warnings.Texts())
}

// leadsShown is the maximum number of accounts per bank that [UI.Leads] prints.
const leadsShown = 3

// Leads prints each bank's highest-ranked open alerts that do not start at 1, with their main
// reasons. It does nothing unless some account starts at 1, as a listed suspect does. Such accounts
// tend to head the ranking, but are no news. In either case, it warns of weak models.
func (u *UI) Leads(reports ...*analysis.Report) {
	for _, r := range reports {
		if warning := r.ModelWarning(); warning != "" {
			u.Warn("%s", warning)
		}
	}
	startsAtOne := func(a analysis.Account) bool { return a.Initial == 1 }
	hasSuspects := func(r *analysis.Report) bool { return slices.ContainsFunc(r.Accounts, startsAtOne) }
	if !slices.ContainsFunc(reports, hasSuspects) {
		return
	}
	u.Say("The best new leads, without the accounts that start at 1:")
	for _, r := range reports {
		var leads []analysis.Entry
		for _, c := range r.OpenCases() {
			leads = append(leads, c.Alerts...)
		}
		leads = slices.DeleteFunc(leads, func(e analysis.Entry) bool {
			return !e.Status.Open() || e.ClearedEarlier != "" || startsAtOne(e.Account)
		})
		slices.SortStableFunc(leads, func(a, b analysis.Entry) int {
			return cmp.Compare(cmp.Or(a.Rank, math.MaxInt), cmp.Or(b.Rank, math.MaxInt)) // a withheld score has no rank
		})
		for _, e := range leads[:min(len(leads), leadsShown)] {
			reason := r.MainReason(e.Account) // the report has the details
			u.Say("  %s", tabular.Escape(fmt.Sprintf("%s at %s: %s", e.ID, r.Run.Bank, reason)))
		}
		if len(leads) == 0 {
			u.Say("  none at %s", r.Run.Bank)
		}
	}
	u.Say("")
}

// Cases prints a one-line summary of each case in list, stopping after limit cases.
func (u *UI) Cases(list []analysis.Case, limit int) {
	for _, c := range list[:min(limit, len(list))] {
		line := fmt.Sprintf("case %s: %s %s", c.Reference, c.Alerts[0].ID, c.Fact)
		switch first := c.Alerts[0]; {
		case first.ClearedEarlier != "":
			line += " (cleared earlier: " + first.ClearedEarlier + ")"
		case first.Initial == 1:
			line += " (starts at 1)"
		case first.LocalOnly:
			line += " (only found alone)"
		}
		if len(c.Alerts) > 1 {
			line += " + " + human.Count(len(c.Alerts)-1, "linked alert")
		}
		u.Say("  %s; %.2f in, %.2f out", tabular.Escape(line), c.Money.In.Amount, c.Money.Out.Amount)
	}
}
