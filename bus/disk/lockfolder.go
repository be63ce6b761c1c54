package disk

import (
	"os"
	"time"
)

// LockFolder tries to lock the folder dir exclusively, and returns a function that releases it. It
// gives up silently if dir cannot be locked, and after five seconds, since another program may hold
// a lock on it.
func LockFolder(dir string) (unlock func()) {
	folder, err := os.Open(dir)
	if err != nil {
		return func() {}
	}
	for range 100 {
		if locked, err := Lock(folder); locked || err != nil {
			break
		}
		time.Sleep(50 * time.Millisecond)
	}
	return func() { _ = UnlockAndClose(folder) } // read-only, so a close error loses no data
}
