package natsserver

import (
	"errors"
	"os"

	"riskprop/bus/disk"
)

// lockFile opens or creates path and locks it exclusively. If another process or server holds the
// lock, the error wraps ErrLocked. Release the lock with [disk.UnlockAndClose].
func lockFile(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600) // NFS needs write access for the lock
	if err != nil {
		return nil, err
	}
	free, err := disk.Lock(f)
	if err == nil && !free {
		err = ErrLocked
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
