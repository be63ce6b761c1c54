package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
)

// Exactly one concurrent rename succeeds, even without support for hard links or exclusive renames.
// The other source files remain.
func TestRenameNew(t *testing.T) {
	refuse := func(_, _ string) error { return fs.ErrPermission }
	for name, calls := range map[string][2]func(from, to string) error{
		"hard links": {os.Link, refuse}, "exclusive rename": {refuse, renameExclusive}, "neither": {refuse, refuse},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const writers = 16
			rename := func(from string) error {
				return errors.Join(os.WriteFile(from, []byte(from), 0o600), renameNew(from, "target", calls[0], calls[1]))
			}
			winners := make(chan string, writers)
			var all sync.WaitGroup
			for i := range writers {
				all.Go(func() {
					if from := strconv.Itoa(i); rename(from) == nil {
						winners <- from
					}
				})
			}
			all.Wait()
			if err := rename("late"); !errors.Is(err, fs.ErrExist) || len(winners) != 1 {
				t.Fatalf("%d winners, then %v", len(winners), err)
			}
			if text, err := os.ReadFile("target"); err != nil || string(text) != <-winners {
				t.Errorf("%q, %v", text, err)
			}
			if left, _ := filepath.Glob("*"); len(left) != writers+1 {
				t.Error(left)
			}
		})
	}
}

func TestRenameWithStaleLock(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, errors.Join(os.Mkdir(".target.lock", 0o700), os.WriteFile("new", []byte("x"), Secret)))
	synctest.Test(t, func(t *testing.T) { must(t, renameLocked("new", "target")) })
	wantTree(t, ".", "target=x")
}
