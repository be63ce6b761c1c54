package doctor

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/owner"
)

func TestLargeFolderHidesNoOtherFile(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.Chmod(".", 0o755))
	for path, mode := range map[string]os.FileMode{
		"a/exports/1/a": 0o644, "a/exports/1/b": 0o644, "a/exports/2/a": 0o644, "a/exports/2/b": 0,
		"a/labels.csv": 0, "a/scores/run/a": 0,
	} {
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, nil, mode))
	}
	user := &owner.Owner{UID: os.Geteuid()}
	if user.UID == 0 { // root can read every file
		user = &owner.Owner{UID: 65534, GID: 65534}
	}
	for _, c := range []struct{ roots, paths, unchecked []string }{
		{[]string{"", "a"}, []string{"a/labels.csv", "a/scores/run/a"}, []string{"a/exports"}},
		{[]string{"a/exports", "a"}, []string{"a/exports/2/b", "a/labels.csv", "a/scores/run/a"}, nil},
	} {
		var paths, unchecked []string
		if err := runAs(user, func() { paths, unchecked = unreadable(c.roots, 2) }); err != nil {
			t.Skip(err)
		}
		if !slices.Equal(paths, c.paths) || !slices.Equal(unchecked, c.unchecked) {
			t.Errorf("%q: got %q and %q, want %q and %q", c.roots, paths, unchecked, c.paths, c.unchecked)
		}
	}
}
