//go:build linux

package disk

import (
	"errors"
	"syscall"
	"testing"
)

// Like a full disk, a limit of 0 on the size of files still lets empty ones be made.
func TestCheckNoticesAFullDisk(t *testing.T) {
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
