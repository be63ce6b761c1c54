package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// A network share has its own clock, which may be ahead of the program's or behind it.
func TestStaleByTheFileSystemsClock(t *testing.T) {
	now := time.Now()
	for name, tidy := range map[string]func(path string) error{
		"Create":      func(path string) error { return Create(path, []byte("x"), Secret) },
		"RemoveStale": Output{}.RemoveStale,
	} {
		for _, skew := range []time.Duration{-time.Hour, time.Hour} {
			dir := t.TempDir()
			stale, live := filepath.Join(dir, ".file.1.tmp"), filepath.Join(dir, ".file.2.tmp")
			old := now.Add(-2 * staleAfter)
			err := errors.Join(os.WriteFile(stale, nil, Secret), os.Chtimes(stale, old, old),
				os.WriteFile(live, nil, Secret))
			if err != nil {
				t.Fatal(err)
			}
			synctest.Test(t, func(*testing.T) {
				time.Sleep(time.Until(now.Add(skew))) // sets the fake clock
				err = tidy(filepath.Join(dir, "file"))
			})
			left, _ := fs.Glob(os.DirFS(dir), "*.tmp")
			if err != nil || len(left) != 1 || left[0] != filepath.Base(live) {
				t.Errorf("%s with a skew of %v leaves %q: %v", name, skew, left, err)
			}
		}
	}
}
