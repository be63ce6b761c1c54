package disk

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// Go opens files without FILE_SHARE_DELETE, as Excel does.
func TestWindowsOpenFileKeepsAllOldFiles(t *testing.T) {
	out := Output{Dir: t.TempDir()}
	if err := out.Write(bankFiles()...); err != nil {
		t.Fatal(err)
	}
	before, files := tree(t, out.Dir), bankFiles()
	for i := range files {
		files[i].Data = []byte("new")
	}
	held, err := os.Open(out.Path("bob/f"))
	if err != nil {
		t.Fatal(err)
	}
	for name, err := range map[string]error{
		"Check": out.Check("alice/f", "bob/f"), "Write": out.Write(files...), "CheckClosed": CheckClosed(out.Dir),
	} {
		if err == nil || !strings.Contains(err.Error(), filepath.Join("bob", "f")) {
			t.Errorf("%s does not name the open file: %v", name, err)
		}
	}
	if after := tree(t, out.Dir); !slices.Equal(after, before) {
		t.Errorf("the files are %q, want %q", after, before)
	}

	// A reader that closes the file soon only delays the write.
	time.AfterFunc(100*time.Millisecond, func() { _ = held.Close() })
	if err := out.Write(files...); err != nil {
		t.Fatal(err)
	}
	if data, err := os.ReadFile(out.Path("bob/f")); string(data) != "new" {
		t.Errorf("%q, %v", data, err)
	}
}
