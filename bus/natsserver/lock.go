package natsserver

import (
	"errors"
	"os"

	"riskprop/bus/disk"
)

// lockFile opens path, or creates it, and takes an exclusive lock on it. If another process or
// server has the lock, the error wraps ErrLocked. Release it with [disk.UnlockAndClose].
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
