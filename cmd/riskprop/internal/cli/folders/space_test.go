package folders

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckLogSpace(t *testing.T) {
	dir := t.TempDir()
	if err := CheckLogSpace(dir, "TMPDIR", 1000); err != nil {
		t.Error(err)
	}
	if err := CheckLogSpace(dir, "TMPDIR", 3e18); err == nil || !strings.Contains(err.Error(), " 4000000000.00 GB ") {
		t.Errorf("a log larger than any disk: %v", err)
	}
	if err := CheckLogSpace(filepath.Join(dir, "missing"), "TMPDIR", 3e18); err != nil {
		t.Errorf("unknown free space: %v", err)
	}
}
