package ui

import (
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
func (u *UI) Table(t *human.Table) { u.Say("\n%s", t) }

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
	u.WarnEach(labels.Warnings)
}

// Cases prints a one-line summary of each case in list, stopping after limit cases.
func (u *UI) Cases(list []analysis.Case, limit int) {
	for _, c := range list[:min(limit, len(list))] {
		line := fmt.Sprintf("case %s: %s %s", c.Reference, c.Alerts[0].ID, c.Fact)
		switch first := c.Alerts[0]; {
		case first.ClearedEarlier != "":
			line += " (cleared earlier: " + first.ClearedEarlier + ")"
		case first.LocalOnly:
			line += " (only found alone)"
		}
		if len(c.Alerts) > 1 {
			line += " + " + human.Count(len(c.Alerts)-1, "linked alert")
		}
		u.Say("  %s; %.2f in, %.2f out", tabular.Escape(line), c.Money.In.Amount, c.Money.Out.Amount)
	}
}
