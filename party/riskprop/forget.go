package riskprop

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/human"
)

// Erasure lists what [Forget] deletes at a bank, and what it leaves. It names no account.
// It is exported for riskprop's own commands.
type Erasure struct {
	Forgotten config.Forgotten `json:"forgotten"` // with the months of earlier calls
	Deleted   []ErasedPath     `json:"deleted"`
	Rewritten []string         `json:"rewritten"` // files that lose their copies of old outcomes
	Remaining []RemainingPath  `json:"remaining"`
}

// ErasedPath is a file of an [Erasure], or a folder that loses riskprop's files.
type ErasedPath struct {
	Month string `json:"month"`
	Path  string `json:"path"`
	Bytes int64  `json:"bytes"`

	files []string // in the order of deletion
}

// RemainingPath is a file or folder that [Forget] leaves, although it may concern a forgotten month.
type RemainingPath struct {
	Path string `json:"path"`

	// Kind is one of:
	//
	//	export   the bank's export of a forgotten month
	//	labels   the bank's outcomes, of which Lines concern forgotten months
	//	foreign  it lies among a forgotten month's files, and monthly has not written it
	//	undated  the results of a session that names no month
	//	margin   an input of a kept month, with payments from the days around that month
	Kind  string `json:"kind"`
	Lines []int  `json:"lines,omitempty"`

	// Further labels may be as old: the Undated ones, and those at the first 20 Problems.
	Undated  int      `json:"undated,omitempty"`
	Problems []string `json:"problems,omitempty"`
}

// Forget deletes what riskprop has written at a bank about some months, or with dryRun only lists
// it. It refuses open months. It first records the months, so that they never run again, and so
// that any later call completes an interrupted one.
// It is exported for riskprop's own commands.
func Forget(c *config.Party, months config.Forgotten, dryRun bool) (*Erasure, error) {
	earlier, err := c.Forgotten()
	if err != nil {
		return nil, err
	}
	if at := slices.IndexFunc(months.Except, earlier.Has); at >= 0 {
		return nil, fmt.Errorf("%s is forgotten already, and cannot be excepted: only a backup can still have it",
			months.Except[at])
	}
	m := &Month{Party: Party{Config: c, DryRun: dryRun}}
	months = earlier.Union(months)
	if err := m.checkClosed(months); err != nil {
		return nil, err
	}
	e, err := m.survey(months)
	if err == nil && !dryRun {
		e, err = m.erase(e)
	}
	if err != nil {
		return nil, err
	}
	return e, m.forgetOutcomes(e)
}

// checkClosed returns an error if one of the months is open, or if a session that cannot start
// again has begun with their data as its history.
func (m *Month) checkClosed(months config.Forgotten) error {
	if m.Config.Invitation == nil {
		return nil
	}
	var refused []string
	for _, name := range m.openBefore(dates.Month(time.Now()), true) {
		record, _ := readMonthRecord(m.dataDir(name)) // monthly reports the error
		terms, _ := m.Config.Invitation.Terms(name)   // the name is a month
		goes := func(month string) bool { return months.Has(month) && exists(m.dataDir(month)) }
		switch bound := terms.Version == 1 && record.Session != "" && !record.Finished(); {
		case months.Has(name):
			refused = append(refused, name)
		case bound && slices.ContainsFunc(monthsBefore(name, historyMonths), goes):
			return fmt.Errorf("nothing was deleted: %s has begun, and builds on the %d months before it: "+
				"let riskprop monthly finish it first", record.Session, historyMonths)
		}
	}
	if refused != nil {
		return fmt.Errorf("nothing was deleted, since an open month cannot be forgotten: %s. Finish it with "+
			"riskprop monthly, keep it with --except, or wait for its deadline, which the operator can set",
			human.List(refused))
	}
	return nil
}

// markForgotten records the months of a survey while no call works on them. From then on, none
// begins to.
func (m *Month) markForgotten(plan *Erasure) error {
	for i, path := range plan.Deleted {
		if i > 0 && path.Month == plan.Deleted[i-1].Month {
			continue
		}
		lock, err := m.lock(path.Month)
		if err != nil {
			return fmt.Errorf("%s: %w", path.Month, err)
		}
		defer lock.Close()
	}
	state := disk.Output{Dir: m.Config.State, Private: true, Shared: true}
	return state.Write(disk.File{Path: filepath.Base(m.Config.ForgottenFile()), Data: plan.Forgotten.Marshal()})
}

// erase deletes what the months of a survey have once they are recorded.
func (m *Month) erase(plan *Erasure) (*Erasure, error) {
	if err := m.markForgotten(plan); err != nil {
		return nil, fmt.Errorf("nothing was deleted: %w", err)
	}
	e, err := m.survey(plan.Forgotten)
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, path := range e.Deleted {
		errs = append(errs, path.remove())
	}
	if err := errors.Join(append(errs, m.sweepForgotten(e.Forgotten))...); err != nil {
		return nil, fmt.Errorf("not everything was deleted: remove the cause, and run the command again: %w", err)
	}
	return e, nil
}

func (p ErasedPath) remove() error {
	for _, file := range p.files {
		if err := os.RemoveAll(file); err != nil {
			return err
		}
	}
	removeIfEmpty(p.Path)
	if exists(p.Path) {
		return disk.SyncFolder(p.Path)
	}
	return disk.SyncFolder(filepath.Dir(p.Path))
}

// sweepForgotten removes what killed calls have left beside the folders of the months.
func (m *Month) sweepForgotten(months config.Forgotten) error {
	errs := []error{disk.Sweep(m.Config.State)}
	if m.Config.Scores != "" {
		errs = append(errs, disk.Sweep(m.Config.Scores), disk.Sweep(m.Config.LocalFolder("")))
	}
	for _, month := range m.dataMonths() {
		if parent := filepath.Dir(m.dataDir(month)); months.Has(month) {
			errs = append(errs, disk.Sweep(parent))
			removeIfEmpty(parent)
		}
	}
	return errors.Join(errs...)
}

// removeIfEmpty removes an empty folder, or the link to one.
func removeIfEmpty(dir string) {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) == 0 {
		_ = os.Remove(dir) // a mount point stays
	}
}

var errForgotten = errors.New("was deleted with riskprop forget, and is neither rebuilt nor run again")

// checkKept returns an error that wraps errForgotten if the bank has forgotten a month.
func checkKept(c *config.Party, month string) error {
	forgotten, err := c.Forgotten()
	if forgotten.Has(month) {
		return fmt.Errorf("%s %w", month, errForgotten)
	}
	return err
}
