package store

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"riskprop/bus/disk"
)

// A hold is a file NAME-MONTH.hold that protects a month from deletion. Its content is not parsed,
// so corruption cannot lift the hold.
const holdSuffix = ".hold"

// Holds returns the months that must not be deleted, oldest first.
func (b Bank) Holds() ([]string, error) {
	files, err := b.stateFiles(holdSuffix)
	if err != nil {
		return nil, fmt.Errorf("nothing was deleted: cannot read the holds: %w", err)
	}
	maps.DeleteFunc(files, func(key, _ string) bool { return !Month(key).Valid() })
	return slices.Sorted(maps.Keys(files)), nil
}

// Hold protects month from deletion. An existing hold is left unchanged.
func (b Bank) Hold(month string) error {
	path := b.stateFile(month, holdSuffix)
	if Exists(path) {
		return nil
	}
	return Write(path, fmt.Appendf(nil, "held since %s\n", time.Now().UTC().Format(time.RFC3339)))
}

// Lift removes the hold on month.
func (b Bank) Lift(month string) error {
	if err := os.Remove(b.stateFile(month, holdSuffix)); err != nil {
		return err
	}
	return disk.SyncFolder(b.State)
}

// LockHolds prevents other invocations from deleting months or changing holds until unlock is
// called.
func (b Bank) LockHolds() (unlock func(), err error) { return b.lock("holds") }
