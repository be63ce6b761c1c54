package results

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// history collects the information that a bank has stored about one account, across all months.
type history struct {
	ID          string           `json:"id"`
	Rows        []historyRow     `json:"rows"`
	Labels      []labelLine      `json:"labels"`
	Files       []string         `json:"files"`
	Searched    []string         `json:"searched"`
	Forgotten   config.Forgotten `json:"forgotten,omitzero"`
	NotSearched []string         `json:"not_searched"`
	Unreadable  []problem        `json:"unreadable"`

	party   *config.Party
	search  search
	sources []string // absolute paths of the label files already read
}

// historyRow describes an account in one run, or in a data folder that no readable run has used.
type historyRow struct {
	Month        string `json:"month,omitempty"`
	Kind         string `json:"kind"` // source of the row: "joint" or "local" for a run, "data" for a folder
	Session      string `json:"session,omitempty"`
	SupersededBy string `json:"superseded_by,omitempty"`
	Data         string `json:"data"`
	Scores       string `json:"scores,omitempty"`

	Bank     string   `json:"bank"`
	In       float64  `json:"amount_in"`
	Out      float64  `json:"amount_out"`
	Currency string   `json:"currency,omitempty"`
	Outcomes []string `json:"outcomes,omitempty"`

	Account   map[string]any `json:"account,omitempty"`
	Reference string         `json:"reference,omitempty"`

	id, score, rank string
}

type labelLine struct {
	File  string `json:"file"`
	Line  int    `json:"line"`
	Label string `json:"label"`
	Date  string `json:"date,omitempty"`
}

type problem struct {
	Month string `json:"month,omitempty"`
	Error string `json:"error"`
}

// readHistory searches all stored months for an account. A file that cannot be read does not stop
// the search, and is listed under Unreadable.
func readHistory(ctx context.Context, u *ui.UI, p *config.Party, id string) (*history, error) {
	if p.Data == "" || p.Scores == "" {
		return nil, fmt.Errorf("the configuration of %s does not set both data and scores: "+
			"use a member bank's configuration", p.Name)
	}
	forgotten, err := p.Forgotten()
	h := &history{ID: id, Rows: []historyRow{}, Labels: []labelLine{}, Files: []string{}, Searched: []string{},
		Forgotten: forgotten, NotSearched: []string{}, Unreadable: []problem{}, party: p, search: newSearch(id)}
	stored, errs := listStored(p)
	h.addErrors("", append(errs, err)...)
	if p.Monthly != nil {
		h.NotSearched = append(h.NotSearched, p.Monthly.Exports)
		h.addLabels("", config.LabelSource{Path: p.Monthly.Labels, TrainOn: p.Monthly.TrainOn, Monthly: true,
			Saved: p.Store().OutcomesFile()})
	}
	for _, month := range slices.Sorted(maps.Keys(stored)) {
		if err := context.Cause(ctx); err != nil {
			return nil, err
		}
		u.Show("  searching %s …", month)
		h.addMonth(u, month, stored[month])
	}
	slices.Sort(h.Files)
	h.Files = slices.Compact(h.Files)
	return h, nil
}

// addErrors appends the non-nil errors to h.Unreadable.
func (h *history) addErrors(month string, errs ...error) {
	for _, err := range errs {
		if err != nil {
			h.Unreadable = append(h.Unreadable, problem{month, human.OneLine(err)})
		}
	}
}

func (h *history) addMonth(u *ui.UI, month string, stored []storedPath) {
	if month != "" {
		h.Searched = append(h.Searched, month)
	}
	var data []string
	for _, s := range stored {
		h.addFiles(month, s.path)
		if s.data == "" && containsAny(s.path, store.AccountsFile, store.TransactionsFile) {
			data = append(data, s.path)
			h.addLabels(month, config.LabelsOf(s.path))
		}
	}
	for _, s := range stored {
		if s.data != "" &&
			containsAny(s.path, store.RunFile, store.ScoresFile, store.LocalPrefix+store.ScoresFile) {
			used, err := h.addRun(u, month, s.data, s.path)
			h.addErrors(month, err)
			data = slices.DeleteFunc(data, func(dir string) bool { return dir == used })
			runtime.GC() // free this run's ledger before loading the next run
		}
	}
	for _, dir := range data {
		h.addErrors(month, h.addData(month, dir))
		runtime.GC()
	}
}

func (h *history) addFiles(month, path string) {
	found, errs := h.search.files(path)
	h.Files = append(h.Files, found...)
	h.addErrors(month, errs...)
}

func (h *history) addLabels(month string, source config.LabelSource) {
	path, _ := filepath.Abs(source.Path) // path is only used to avoid reading a file twice
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	if slices.Contains(h.sources, path) {
		return
	}
	h.sources = append(h.sources, path)
	journal, err := source.Load()
	h.addErrors(month, err)
	if journal == nil {
		return
	}
	// journal.Events omits lines without a label, so also search the label file directly. Load has
	// already reported any read error.
	found, _ := h.search.files(source.Path)
	h.Files = append(h.Files, found...)
	for _, e := range journal.Events {
		if !h.search.matches(e.ID) {
			continue
		}
		line := labelLine{File: source.Path, Line: e.Line, Label: e.Word}
		if e.NoDay {
			line.Date = ledger.Outcome{Date: e.Date}.Month()
		} else if e.Dated() {
			line.Date = e.Date.String()
		}
		h.Labels = append(h.Labels, line)
		h.Files = append(h.Files, source.Path)
	}
}

// addRun adds the account's rows for the run stored in dir, and returns the run's data folder.
func (h *history) addRun(u *ui.UI, month, data, dir string) (string, error) {
	r, err := analysis.Read(data, dir)
	if err != nil {
		return "", err
	}
	warnOfOriginals(u, r)
	run := historyRow{Month: month, Kind: "joint", Session: r.Run.Session, SupersededBy: r.Run.SupersededBy,
		Data: filepath.Clean(data), Scores: dir, Currency: r.Currency()}
	if r.Run.Session == "" {
		run.Kind = "local"
	}
	report := analysis.NewReport(r, analysis.Options{Warn: u.Warn})
	for _, row := range h.rows(run, r.Ledger().Payments) {
		if account, found := r.Find(row.id); found && row.Bank == r.Run.Bank {
			row.setAccount(account, len(r.Accounts))
			row.Reference, err = report.CaseOf(filepath.Join(dir, r.Run.FileName(store.CasesFile)), account.ID)
		}
		h.Rows = append(h.Rows, row)
	}
	return run.Data, err
}

// addData adds the account's rows for the data folder dir.
func (h *history) addData(month, dir string) error {
	files, err := config.ReadBank(dir)
	if err != nil {
		return err
	}
	rules := ledger.Rules{Reconcile: true}.Itemized().Compacted()
	l, err := files.Read(rules, h.party.Name, []string{h.party.Name})
	if err != nil {
		return err
	}
	row := historyRow{Month: month, Kind: "data", Data: dir,
		Currency: cmp.Or(l.Payments.Currency, store.ReadTotals(dir).Currency)}
	h.Rows = append(h.Rows, h.rows(row, l.Payments)...)
	return nil
}

// rows returns one row for each bank that has an account with the requested ID. Each is a copy of
// base with that account's amounts and outcomes filled in.
func (h *history) rows(base historyRow, payments *ledger.Payments) (rows []historyRow) {
	for number, account := range payments.Endpoints {
		if !h.search.matches(account.ID) {
			continue
		}
		row := base
		row.id = account.ID
		row.Bank = account.Bank
		row.In, row.Out = amounts(payments, uint32(number))
		if row.Bank == h.party.Name {
			row.Outcomes = h.outcomes(row)
		}
		rows = append(rows, row)
	}
	return rows
}

// outcomes returns the account's labels that apply to row. A label applies if it is dated in
// row.Month, or if it is undated and comes from the folder row.Data.
func (h *history) outcomes(row historyRow) (words []string) {
	for _, line := range h.Labels {
		inMonth := row.Month != "" && strings.HasPrefix(line.Date, row.Month)
		if inMonth || (line.Date == "" && filepath.Dir(line.File) == row.Data) {
			words = append(words, line.Label)
		}
	}
	return slices.Compact(words)
}

// amounts returns the total amounts that account received and paid.
func amounts(payments *ledger.Payments, account uint32) (in, out float64) {
	if account < payments.Nobody() {
		return payments.In[account].Float(), payments.Out[account].Float()
	}
	for _, payment := range payments.List {
		if payment.To == account {
			in += payment.Amount
		} else if payment.From == account {
			out += payment.Amount
		}
	}
	const scale = 1e6 // round to six decimals to hide floating-point error in the sums
	return math.Round(in*scale) / scale, math.Round(out*scale) / scale
}
