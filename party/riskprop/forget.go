package riskprop

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/internal/store"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/outcomes"
)

// Erasure lists what [Forget] deletes at a bank, and what it leaves. It names no account.
// It is exported for riskprop's own commands.
type Erasure struct {
	Forgotten config.Forgotten `json:"forgotten"` // with the months of earlier calls
	Deleted   []ErasedPath     `json:"deleted"`
	Rewritten []string         `json:"rewritten"` // files that lose their copies of old outcomes
	Remaining []RemainingPath  `json:"remaining"`
	Training  []string         `json:"training,omitempty"` // newly forgotten months that the next model could train on
}

// ErasedPath is a file of an [Erasure], or a folder that loses riskprop's files.
type ErasedPath struct {
	Month string `json:"month"`
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
}

// RemainingPath is a file or folder that [Forget] leaves, although it may concern a forgotten month.
type RemainingPath struct {
	Path string `json:"path"`

	// Kind is one of:
	//
	//	export   the bank's export of a forgotten month
	//	labels   the bank's outcomes, of which Lines concern forgotten months
	//	foreign  it lies among a forgotten month's files or names it, and riskprop did not write it
	//	undated  an entry among the results that names no month
	//	margin   an input of a kept month, with payments from the days around that month
	Kind  string `json:"kind"`
	Lines []int  `json:"lines,omitempty"`

	// Further labels may be as old: the Undated ones, and those at the first 20 Problems.
	Undated  int      `json:"undated,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// Forget deletes what riskprop has written at a bank about some months, or with dryRun only lists
// it. It spares held months, and refuses open ones. It first records the months, so that they never
// run again, and so that any later call completes an interrupted one.
// It is exported for riskprop's own commands.
func Forget(c *config.Party, months config.Forgotten, dryRun bool) (*Erasure, error) {
	earlier, err := c.Forgotten()
	if err != nil {
		return nil, err
	}
	holds, err := c.Store().Holds()
	if err != nil {
		return nil, err
	}
	months.Except = slices.Concat(months.Except, holds)
	if at := slices.IndexFunc(months.Except, earlier.Has); at >= 0 {
		return nil, fmt.Errorf("%s is already forgotten and can only be recovered from a backup: "+
			"remove it from --except, or end its hold with --lift", months.Except[at])
	}
	m := &Month{Party: Party{Config: c, DryRun: dryRun}}
	months = earlier.Union(months)
	if err := m.checkClosed(months); err != nil {
		return nil, err
	}
	training := slices.DeleteFunc(m.trainingMonths(), func(month string) bool {
		return !months.Has(month) || earlier.Has(month)
	})
	covered := func(month store.Month) bool { return months.Has(string(month)) }
	items, err := m.files().Inventory(covered)
	if err != nil {
		return nil, fmt.Errorf("nothing was deleted: cannot list a folder: %w", err)
	}
	if !dryRun {
		if err := m.markForgotten(months, items); err != nil {
			return nil, fmt.Errorf("nothing was deleted: %w", err)
		}
		if items, err = m.files().Erase(covered); err != nil {
			return nil, fmt.Errorf("not everything was deleted: %w; fix this and run the command again", err)
		}
	}
	e := m.describeErasure(months, items)
	e.Training = training
	if c.Monthly == nil {
		return e, nil
	}
	erased, err := outcomes.Forget(c, months, dryRun)
	e.Rewritten = append(e.Rewritten, erased.Rewritten...)
	if old := erased.Labels; old != nil {
		e.Remaining = append(e.Remaining, RemainingPath{Path: c.Monthly.Labels, Kind: "labels",
			Lines: old.Lines, Undated: old.Undated, Problems: old.Problems})
	}
	return e, err
}

// trainingMonths returns those with data or an export on which the bank's next model can train.
func (m *Month) trainingMonths() (months []string) {
	if m.Config.Invitation == nil || m.Config.Monthly == nil || !m.Config.Monthly.Learn {
		return nil
	}
	now := dates.Month(time.Now())
	next := store.Month(append(m.openBefore(store.Month(now), true), now)[0])
	for _, month := range slices.Backward(next.History()) {
		if store.Exists(m.files().DataDir(month)) || store.Exists(inputs.ExportDir(m.Config, month)) {
			months = append(months, string(month))
		}
	}
	return months
}

// checkClosed returns an error if one of the months is open, or if a session that cannot start
// again has begun with their data as its history.
func (m *Month) checkClosed(months config.Forgotten) error {
	if m.Config.Invitation == nil {
		return nil
	}
	var refused []string
	for _, name := range m.openBefore(store.Month(dates.Month(time.Now())), true) {
		month := store.Month(name)
		record, _ := store.ReadRecord(m.files().DataDir(month)) // monthly reports the error
		terms, _ := m.Config.Invitation.Terms(name)             // the name is a month
		goes := func(month store.Month) bool {
			return months.Has(string(month)) && store.Exists(m.files().DataDir(month))
		}
		switch bound := terms.Version == 1 && record.Session != "" && !record.Finished(); {
		case months.Has(name):
			refused = append(refused, name)
		case bound && slices.ContainsFunc(month.History(), goes):
			return fmt.Errorf("nothing was deleted: %s has started and needs the %d months before it: "+
				"let riskprop monthly finish it first", record.Session, store.HistoryMonths)
		}
	}
	if refused != nil {
		return fmt.Errorf("nothing was deleted: cannot forget an open month (%s): finish it with riskprop monthly, "+
			"keep it with --hold, or wait for its deadline, which the operator can set", human.List(refused))
	}
	return nil
}

// markForgotten records the months while no call works on those with items. From then on, none
// begins to.
func (m *Month) markForgotten(months config.Forgotten, items []store.Item) error {
	locked := make(map[store.Month]bool)
	for _, item := range items {
		if item.Own == nil || locked[item.Month] {
			continue
		}
		unlock, err := m.files().Lock(item.Month)
		if err != nil {
			return fmt.Errorf("%s: %w", item.Month, err)
		}
		defer unlock()
		locked[item.Month] = true
	}
	return store.Write(m.files().ForgottenFile(), months.Marshal())
}

// describeErasure divides the items, and adds the other files that concern the months.
func (m *Month) describeErasure(months config.Forgotten, items []store.Item) *Erasure {
	e := &Erasure{Forgotten: months, Deleted: []ErasedPath{}, Rewritten: []string{}, Remaining: []RemainingPath{}}
	leave := func(kind string, paths ...string) {
		for _, path := range paths {
			e.Remaining = append(e.Remaining, RemainingPath{Path: path, Kind: kind})
		}
	}
	for _, item := range items {
		if item.Month == "" {
			leave("undated", item.Path)
			continue
		}
		if item.Own != nil || item.Foreign == nil {
			e.Deleted = append(e.Deleted, ErasedPath{Month: string(item.Month), Path: item.Path, Bytes: item.Bytes})
		}
		leave("foreign", item.Foreign...)
	}
	slices.SortStableFunc(e.Deleted, func(a, b ErasedPath) int { return cmp.Compare(a.Month, b.Month) })
	leave("margin", m.margins(months)...)
	if m.Config.Monthly != nil {
		exports, _ := os.ReadDir(m.Config.Monthly.Exports) // monthly reports the error
		for _, export := range exports {
			if months.Has(string(store.MonthOf(export.Name(), ""))) {
				leave("export", filepath.Join(m.Config.Monthly.Exports, export.Name()))
			}
		}
	}
	return e
}

// margins returns the files of kept months that can have payments of a forgotten neighbour.
func (m *Month) margins(forgotten config.Forgotten) (paths []string) {
	months, _ := m.files().Months() // the inventory has reported the error
	for _, month := range months {
		borders := forgotten.Has(string(month.Add(-1))) || slices.Contains(forgotten.Except, string(month))
		if forgotten.Has(string(month)) || !borders {
			continue
		}
		dirs, _ := m.files().DataFolders(month) // nothing is deleted there
		for _, dir := range dirs {
			paths = append(paths, filepath.Join(dir, config.MarginFile), filepath.Join(dir, config.AdjacentFile))
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !store.Exists(path) })
}
