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

// obstructing puts a folder in the way of the public file when init consults its context, which is
// between checking the names and writing.
type obstructing struct{ context.Context }

func (obstructing) Err() error { return os.MkdirAll("new/alice.pub.yaml", 0o700) }

// TestBothFilesOrNone: where the public file cannot be written the secret does not stay, since nothing
// would tell whose it is.
func TestBothFilesOrNone(t *testing.T) {
	t.Chdir(t.TempDir())
	u := ui.New(io.Discard, io.Discard, nil)
	c := IdentityOptions{Name: "alice", Dir: "new", Role: "member"}
	if err := c.Run(obstructing{t.Context()}, u); err == nil || !strings.Contains(err.Error(), "alice.pub.yaml") {
		t.Errorf("%v", err)
	}
	if left, err := filepath.Glob("new/[a-z]*"); err != nil || len(left) != 1 { // the obstacle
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
