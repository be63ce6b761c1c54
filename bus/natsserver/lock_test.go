package natsserver

import (
	"path/filepath"
	"testing"
)

// NFS grants an exclusive lock only on a file that is open for writing.
func TestLockFileIsOpenForWriting(t *testing.T) {
	file, err := lockFile(filepath.Join(t.TempDir(), "lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Write([]byte{0}); err != nil {
		t.Error(err)
	}
}
