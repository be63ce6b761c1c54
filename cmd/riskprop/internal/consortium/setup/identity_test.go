package setup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/ui"
)

// obstructingContext creates a folder at the public file's path when Err is called. The init
// command calls it between checking the file names and writing the files.
type obstructingContext struct{ context.Context }

func (obstructingContext) Err() error { return os.MkdirAll("new/alice.pub.yaml", 0o700) }

// If init cannot write the public file, it must not leave an orphaned secret identity file.
func TestBothFilesOrNone(t *testing.T) {
	t.Chdir(t.TempDir())
	u := ui.New(io.Discard, io.Discard, nil)
	c := IdentityOptions{Name: "alice", Dir: "new", Role: "member"}
	if err := c.Run(obstructingContext{t.Context()}, u); err == nil || !strings.Contains(err.Error(), "alice.pub.yaml") {
		t.Errorf("%v", err)
	}
	if left, err := filepath.Glob("new/[a-z]*"); err != nil || len(left) != 1 { // only the obstructing folder remains
		t.Errorf("left %v, %v", left, err)
	}
	if err := os.RemoveAll("new"); err != nil {
		t.Fatal(err)
	}
	if err := c.Run(t.Context(), u); err != nil {
		t.Error(err)
	}
	if left, err := filepath.Glob("new/*"); err != nil || len(left) != 3 {
		t.Errorf("left %v, %v", left, err)
	}
}
