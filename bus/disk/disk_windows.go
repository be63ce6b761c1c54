package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// NoFollow is a flag of os.OpenFile: a symbolic link is not followed, if the system has such a flag.
const NoFollow = 0

// Lock takes an exclusive lock on a file, and reports whether nobody else has it. The lock ends
// with [UnlockAndClose], or when no process has the descriptor open any more.
func Lock(file *os.File) (bool, error) {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	far := &windows.Overlapped{OffsetHigh: 1 << 30} // beyond the end, since others cannot read what is locked
	err := windows.LockFileEx(windows.Handle(file.Fd()), flags, 0, 1, 0, far)
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, nil
	}
	return err == nil, err
}

// UnlockAndClose closes a file, which releases its lock: no child process inherits the handle.
func UnlockAndClose(file *os.File) error { return file.Close() }

// Names returns how many names a file has.
func Names(file *os.File) (int, error) {
	var info windows.ByHandleFileInformation
	err := windows.GetFileInformationByHandle(windows.Handle(file.Fd()), &info)
	return int(info.NumberOfLinks), err
}

// SyncFolder does nothing: Windows has no such call.
func SyncFolder(string) error { return nil }

// Free returns how many bytes this user can still write to the disk that has a file or folder.
func Free(path string) (int64, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return 0, err
	}
	var free uint64
	err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	return int64(free), err
}
