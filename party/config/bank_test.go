package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestLargeFile: a file that is far too large is refused before it is read. This one takes no room:
// it is all hole.
func TestLargeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "accounts.csv")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, maxBankFile+1); err != nil {
		t.Fatal(err)
	}
	if _, err := readBankFile(path); err == nil || !strings.HasSuffix(err.Error(), "has 68719476737 bytes: at most 68719476736 are read") {
		t.Errorf("%v", err)
	}
}
