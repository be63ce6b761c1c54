//go:build linux

package disk

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

// A file size limit of 0 simulates a full disk: files can be created but not written.
func TestCheckNoticesAFullDisk(t *testing.T) {
	// Set the limit in a child process, because it would also apply to go test's own log file.
	if !slices.Contains(os.Args, "limited") {
		out, err := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "limited").CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	dir := t.TempDir()
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: usual.Max}); err != nil {
		t.Fatal(err)
	}
	full := Output{Dir: dir}.Check("run/scores.csv")
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &usual); err != nil {
		t.Fatal(err)
	}
	if !errors.Is(full, syscall.EFBIG) {
		t.Errorf("got %v", full)
	}
	wantTree(t, dir)
}
