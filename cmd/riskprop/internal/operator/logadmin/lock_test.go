package logadmin

import (
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"riskprop/bus/archive"
)

// File locks must be released immediately, even though a starting child process shares them between
// fork and exec.
func TestLocksAreReleasedWhileForking(t *testing.T) {
	var children sync.WaitGroup
	t.Cleanup(children.Wait)
	children.Go(func() {
		for t.Context().Err() == nil {
			if err := exec.Command("true").Run(); err != nil {
				t.Error(err)
				return
			}
		}
	})
	const calls = 300
	dir := t.TempDir()
	t.Run("backup", func(t *testing.T) {
		for range calls {
			_, release, err := beginBackup(dir, "RISK")
			if err != nil {
				t.Fatal(err)
			}
			release()
		}
	})
	t.Run("archive", func(t *testing.T) {
		for range calls {
			w, err := archive.Create(filepath.Join(dir, "file"), nil)
			if err != nil {
				t.Fatal(err)
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
