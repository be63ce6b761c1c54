package datadir

import (
	"errors"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/month/step"
	_ "riskprop/party/partytest/hermetic"
)

const month = "2025-01"

func newBank(t *testing.T) *config.Party {
	dir := t.TempDir()
	return &config.Party{Name: "alice", State: dir, Data: filepath.Join(dir, "MONTH", "alice")}
}

func TestLockAdmitsOnlyDryRuns(t *testing.T) {
	bank := newBank(t)
	for dryRun, want := range map[bool]error{false: store.ErrLocked, true: nil} {
		first, second := Folders{Config: bank}, Folders{Config: bank, DryRun: dryRun}
		err := first.WithLock(month, func() error {
			return second.WithLock(month, func() error { return nil })
		})
		if !errors.Is(err, want) {
			t.Errorf("dry run is %t: %v", dryRun, err)
		}
	}
}

// Unlocking must take effect even while a child process is between fork and exec, when it shares
// its parent's locks.
func TestLockEndsWhileChildrenStart(t *testing.T) {
	var done atomic.Bool
	go func() {
		defer done.Store(true)
		for range 100 {
			if err := exec.Command("true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	f := Folders{Config: newBank(t)}
	var failure error
	for !done.Load() {
		if err := f.WithLock(month, func() error { return nil }); err != nil {
			failure = err
		}
	}
	if failure != nil {
		t.Error(failure)
	}
}

func TestDryRunReadsItsStagedFolder(t *testing.T) {
	f := Folders{Config: newBank(t), DryRun: true}
	stored, staged := f.Dir(month), t.TempDir()
	if err := store.WriteRecord(staged, step.Record{Export: "staged"}); err != nil {
		t.Fatal(err)
	}
	f.Stage(month, staged)
	if record, err := f.Record(month); err != nil || record.Export != "staged" || !f.Staged(month) {
		t.Errorf("%+v, %v", record, err)
	}
	if store.Exists(stored) || f.Cache(stored).Write {
		t.Error("the dry run writes to the month's folder")
	}
}
