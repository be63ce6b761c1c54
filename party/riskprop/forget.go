package riskprop

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/outcomes"
)

// Erasure lists the files that [Forget] deletes and keeps at a bank. It contains no account ids.
type Erasure struct {
	Forgotten config.Forgotten `json:"forgotten"` // months forgotten now or earlier
	Deleted   []ErasedPath     `json:"deleted"`
	Rewritten []string         `json:"rewritten"` // files from which copies of old outcomes are removed
	Remaining []RemainingPath  `json:"remaining"`
	Training  []string         `json:"training,omitempty"` // newly forgotten months that are lost as training data
}

// ErasedPath is a file that [Forget] deletes, or a folder from which it deletes riskprop's files.
type ErasedPath struct {
	Month string `json:"month"`
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`
}

// RemainingPath is a file or folder that [Forget] leaves, although it may concern a forgotten
// month.
type RemainingPath struct {
	Path string `json:"path"`

	// Kind is one of:
	//
	//	export   the bank's export of a forgotten month
	//	labels   the bank's labels file; Lines lists the lines about forgotten months
	//	foreign  not written by riskprop, but stored with or named after a forgotten month
	//	undated  an entry in the results folder whose month is unknown
	//	margin   a kept month's input file with payments from adjacent months
	Kind  string `json:"kind"`
	Lines []int  `json:"lines,omitempty"`

	// For the labels file, Undated counts the labels whose month is unknown, and Problems
	// identifies the first 20 unreadable lines. Such lines may also concern forgotten months.
	Undated  int      `json:"undated,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// Forget deletes the files that riskprop wrote at a bank for the given months, or only lists them
// if dryRun is set. It skips months on hold, and fails if the bank has yet to finish one of the
// months. It marks the months as forgotten before deleting, so that they never run again and a
// later call can complete an interrupted deletion.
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
		remedy := "remove it from --except"
		if slices.Contains(holds, months.Except[at]) {
			remedy = "end its hold with --lift"
		}
		return nil, fmt.Errorf("%s is already forgotten and can only be recovered from a backup: %s",
			months.Except[at], remedy)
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

// trainingMonths returns the months that the bank's next model can train on: the recent months for
// which prepared data or an export exists.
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

// checkClosed returns an error if the bank has yet to finish one of the given months. It also fails
// if those months' data are needed by an unfinished session that cannot be retried.
func (m *Month) checkClosed(months config.Forgotten) error {
	if m.Config.Invitation == nil {
		return nil
	}
	var refused []string
	for _, name := range m.openBefore(store.Month(dates.Month(time.Now())), true) {
		month := store.Month(name)
		record, _ := store.ReadRecord(m.files().DataDir(month)) // "riskprop monthly" reports this error
		terms, _ := m.Config.Invitation.Terms(name)             // name is known to be a valid month
		losesData := func(month store.Month) bool {
			return months.Has(string(month)) && store.Exists(m.files().DataDir(month))
		}
		switch bound := terms.Version == 1 && record.Session != "" && !record.Finished(); {
		case months.Has(name):
			refused = append(refused, name)
		case bound && slices.ContainsFunc(month.History(), losesData):
			return fmt.Errorf("nothing was deleted: %s has started and needs the %d months before it: "+
				"let riskprop monthly finish it first", record.Session, store.HistoryMonths)
		}
	}
	if refused != nil {
		return fmt.Errorf("nothing was deleted: cannot forget an open month (%s): finish it with riskprop monthly, "+
			"keep it with --except, or wait for its deadline, which the operator can set", human.List(refused))
	}
	return nil
}

// markForgotten records the given months as forgotten. It first locks each month that has files to
// delete, to ensure that no other invocation is working on it. Later invocations refuse to run a
// forgotten month.
func (m *Month) markForgotten(months config.Forgotten, items []store.Item) error {
	locked := make(map[store.Month]bool)
	for _, item := range items {
		if item.Own == nil || item.Month == "" || locked[item.Month] {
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

// describeErasure classifies items as deleted or remaining. It also lists as remaining the margin
// files and exports that concern the given months.
func (m *Month) describeErasure(months config.Forgotten, items []store.Item) *Erasure {
	e := &Erasure{Forgotten: months, Deleted: []ErasedPath{}, Rewritten: []string{}, Remaining: []RemainingPath{}}
	leave := func(kind string, paths ...string) {
		for _, path := range paths {
			e.Remaining = append(e.Remaining, RemainingPath{Path: path, Kind: kind})
		}
	}
	for _, item := range items {
		if item.Month == "" && item.Own == nil {
			leave("undated", item.Path)
			continue
		}
		if item.Own != nil || item.Foreign == nil {
			e.Deleted = append(e.Deleted, ErasedPath{Month: string(item.Month), Path: item.Path, Bytes: item.Bytes})
		}
		leave("foreign", item.Foreign...)
	}
	slices.SortStableFunc(e.Deleted, func(a, b ErasedPath) int { return cmp.Compare(a.Month, b.Month) })
	leave("margin", m.marginFiles(months)...)
	if m.Config.Monthly != nil {
		exports, _ := os.ReadDir(m.Config.Monthly.Exports) // "riskprop monthly" reports this error
		for _, export := range exports {
			if months.Has(string(store.MonthOf(export.Name(), ""))) {
				leave("export", filepath.Join(m.Config.Monthly.Exports, export.Name()))
			}
		}
	}
	return e
}

// marginFiles returns the files of kept months that may contain payments from an adjacent forgotten
// month.
func (m *Month) marginFiles(forgotten config.Forgotten) (paths []string) {
	months, _ := m.files().Months() // Inventory would already have reported this error
	for _, month := range months {
		borders := forgotten.Has(string(month.Add(-1))) || slices.Contains(forgotten.Except, string(month))
		if forgotten.Has(string(month)) || !borders {
			continue
		}
		dirs, _ := m.files().DataFolders(month) // best effort: these files are only listed, not deleted
		for _, dir := range dirs {
			paths = append(paths, filepath.Join(dir, store.MarginFile), filepath.Join(dir, store.AdjacentFile))
		}
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !store.Exists(path) })
}
