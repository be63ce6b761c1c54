package cli

import (
	"path/filepath"
	"slices"
	"testing"

	"riskprop/bus/disk"
)

func TestExpandWildcards(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, path := range []string{"a/a.pub.yaml", "b/b.pub.yaml", "x [1]/É1.CSV", "x [1]/é2.csv", "x 1/other.csv"} {
		if err := (disk.Output{}).Write(disk.File{Path: path}); err != nil {
			t.Fatal(err)
		}
	}
	got := expandWildcards([]string{"invite", "*/*.pub.yaml", "*/B.PUB.yaml", "", "X [1]/é?.csv", "*.xlsx",
		"nats://host?x"})
	want := []string{"invite", "a/a.pub.yaml", "b/b.pub.yaml", "b/b.pub.yaml", "", "x [1]/É1.CSV", "x [1]/é2.csv",
		"*.xlsx", "nats://host?x"}
	if !slices.EqualFunc(got, want, func(a, b string) bool { return filepath.ToSlash(a) == b }) {
		t.Errorf("got %q, want %q", got, want)
	}
}
