package results

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/human"
)

func (row *historyRow) setAccount(a analysis.Account, accounts int) {
	row.Account = accountFields(a)
	if a.Withheld {
		row.score = "withheld"
		return
	}
	row.score = fmt.Sprintf("%.4f", a.Final)
	if a.Local {
		row.score += " alone"
	}
	row.rank = fmt.Sprintf("%d of %d", a.Rank, accounts)
}

func (row *historyRow) cells() []string {
	run := cmp.Or(row.Session, "local report")
	if row.Scores == "" {
		run = "only " + row.Data
	} else if row.SupersededBy != "" {
		run += " (superseded)"
	}
	money := func(amount float64) string { return strings.TrimSpace(fmt.Sprintf("%.2f %s", amount, row.Currency)) }
	cells := []string{row.Month, run, row.Bank, row.score, row.rank, row.Reference, strings.Join(row.Outcomes, ", "),
		money(row.In), money(row.Out)}
	for i, cell := range cells {
		cells[i] = human.Uncut(cmp.Or(cell, human.Unknown))
	}
	return cells
}

func (h *history) show(u *ui.UI) {
	if len(h.Rows)+len(h.Files) == 0 {
		u.Say("%s was not found in any file searched.\n", human.Uncut(h.ID))
	} else {
		u.Say("%s in the files of %s. This output can reveal suspicions: do not give it to a customer unedited.",
			human.Uncut(h.ID), h.party.Name)
		h.showRows(u)
		h.showFiles(u)
	}
	u.Say("Months searched: %s.", cmp.Or(strings.Join(h.Searched, ", "), "none"))
	if f := h.Forgotten; len(f.Except) > 0 {
		u.Say("Forgotten: the months before %s, except %s.", f.Before, human.List(f.Except))
	} else if f.Before != "" {
		u.Say("Forgotten: the months before %s.", f.Before)
	}
	for _, dir := range h.NotSearched {
		u.Say("Not searched: the bank's own files in %s.", human.Uncut(dir))
	}
	for _, month := range h.Searched {
		if h.Forgotten.Has(month) {
			u.Warn("%s is forgotten, but still has files: run riskprop forget again", month)
		}
	}
	for _, p := range h.Unreadable {
		u.Warn("%s", strings.TrimPrefix(p.Month+": "+human.Uncut(p.Error), ": "))
	}
}

func (h *history) showRows(u *ui.UI) {
	if len(h.Rows) > 0 {
		t := &human.Table{Left: []int{0, 1, 2, 3, 5, 6}}
		t.Add("month", "run", "bank", "score", "rank", "alert in case", "outcome", "in", "out")
		for _, row := range h.Rows {
			t.Add(row.cells()...)
		}
		u.Text("\n" + t.String())
	}
	if len(h.Labels) > 0 {
		t := &human.Table{Left: []int{0, 1, 2}}
		t.Add("label", "date", "line")
		for _, l := range h.Labels {
			t.Add(human.Uncut(l.Label), cmp.Or(l.Date, human.Unknown),
				fmt.Sprintf("%s:%d", human.Uncut(l.File), l.Line))
		}
		u.Text("\n" + t.String())
	}
}

func (h *history) showFiles(u *ui.UI) {
	names := make(map[string][]string)
	for _, path := range h.Files {
		dir := filepath.Dir(path)
		names[dir] = append(names[dir], human.Uncut(filepath.Base(path)))
	}
	t := &human.Table{Left: []int{0, 1}}
	t.Add("stored in", "files")
	for _, dir := range slices.Sorted(maps.Keys(names)) {
		t.Add(human.Uncut(dir), strings.Join(names[dir], ", "))
	}
	u.Table(t)
}
