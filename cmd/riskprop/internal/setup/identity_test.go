package setup

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/ui"
)

// TestBothFilesOrNone: where the public file cannot be written the secret does not stay, since nothing
// would tell whose it is.
func TestBothFilesOrNone(t *testing.T) {
	t.Chdir(t.TempDir())
	u := ui.New(io.Discard, io.Discard, nil)
	c := IdentityOptions{Name: "alice", Dir: "new", Role: "member"}
	if err := os.MkdirAll("new/.alice.pub.yaml.1.tmp/x", 0o700); err != nil { // is in the way of the public file alone
		t.Fatal(err)
	}
	old := []string{"new/.alice.pub.yaml.1.tmp", "new/.alice.pub.yaml.1.tmp/x"}
	for _, path := range old {
		if err := os.Chtimes(path, time.Unix(0, 0), time.Unix(0, 0)); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Run(t.Context(), u); err == nil || !strings.Contains(err.Error(), "alice.pub.yaml") {
		t.Errorf("%v", err)
	}
	if left, err := filepath.Glob("new/[a-z]*"); err != nil || len(left) > 0 {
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
