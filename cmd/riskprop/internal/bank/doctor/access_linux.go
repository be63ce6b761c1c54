package doctor

import (
	"errors"
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"riskprop/cmd/riskprop/internal/cli/owner"
)

// runAs calls f on a thread that has o's file permissions, so that access lists apply as well as
// modes. The caller must be o or root.
func runAs(o *owner.Owner, f func()) error {
	if os.Geteuid() == o.UID {
		f()
		return nil
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so that no other goroutine gets these credentials
		err := errors.Join(unix.Setgroups(o.Groups), unix.Setfsgid(o.GID), unix.Setfsuid(o.UID))
		_ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) // new credentials reset this flag; 0 is always valid
		if err == nil {
			f()
		}
		done <- err
	}()
	return <-done
}
