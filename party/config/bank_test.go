package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestIgnoredFiles(t *testing.T) {
	for files, want := range map[string]int{
		"margin.csv.csv labels.xls": 2, "Labels.csv.txt": 1, "label.csv margins.csv": 2, "alice_LABELS(1).csv": 1,
		"labels.csv margin.csv totals.json scores.csv": 0, "labels.xlsx": 0, "labels.csv labels.xlsx": 1,
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(files) {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := IgnoredFiles(dir); len(got) != want {
			t.Errorf("%s: %q", files, got)
		}
	}
}

// TestLargeFile checks that an oversized file is rejected before it is read. The test file is
// sparse, so it uses no disk space.
func TestLargeFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "accounts.csv")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, maxBankFile+1); err != nil {
		t.Fatal(err)
	}
	if _, err := readBankFile(path); err == nil || !strings.HasSuffix(err.Error(), "too large: 68719476737 bytes, limit 68719476736") {
		t.Errorf("%v", err)
	}
}
