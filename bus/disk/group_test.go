//go:build linux

package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestGroupReadsOnlyBelowAMarkedFolder(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	for name, c := range map[string]struct {
		mode   fs.FileMode
		marked bool
		want   fs.FileMode
	}{
		"marked":              {fs.ModeSetgid | 0o750, true, 0o750},
		"not marked":          {fs.ModeSetgid | 0o750, false, 0o700},
		"group not inherited": {0o750, true, 0o700},
		"group can mark it":   {fs.ModeSetgid | 0o770, true, 0o700},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			err := os.Chmod(".", c.mode)
			if c.marked {
				err = errors.Join(err, os.WriteFile(".riskprop-group-readable", nil, Secret))
			}
			stage, remove, stageErr := Stage("data/month")
			if err := errors.Join(err, stageErr); err != nil {
				t.Fatal(err)
			}
			defer remove()
			err = errors.Join(
				Output{Dir: stage, Private: true}.Write(File{Path: "bank/accounts"}),
				os.Rename(filepath.Join(stage, "bank"), "data/month/bank"),
				Output{Dir: "scores", Private: true, Shared: true}.Write(File{Path: "report"}),
				Create("identity", nil, Secret),
				os.Mkdir("closed", 0o700),
				Output{Dir: "closed", Private: true}.Write(File{Path: "file"}),
			)
			if err != nil {
				t.Fatal(err)
			}
			for path, want := range map[string]fs.FileMode{
				"data": c.want, "data/month/bank": c.want, "data/month/bank/accounts": c.want &^ 0o111,
				"scores": c.want, "scores/report": c.want &^ 0o111,
				"identity": Secret, "closed/file": Secret,
			} {
				info, err := os.Stat(path)
				if err != nil {
					t.Fatal(err)
				}
				if got := info.Mode().Perm(); got != want {
					t.Errorf("%s has mode %o, want %o", path, got, want)
				}
			}
		})
	}
}
