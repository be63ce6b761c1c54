package folders

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
)

// CheckLogSpace returns an error if dir has too little free space for a NATS server to store size
// bytes. It returns nil if the free space is unknown. The setting argument names the environment
// variable or flag that selects dir, for the error message.
func CheckLogSpace(dir, setting string, size int64) error {
	need := size + size/3 // the server uses at most 75 % of the free space
	free, err := disk.Free(dir)
	if err != nil || free >= need {
		return nil
	}
	return fmt.Errorf("the log needs up to %s of free space in %s, but only %s is available: "+
		"free some space, or choose a larger disk with %s", human.Size(need), dir, human.Size(free), setting)
}

// WarnOfLogSpace warns if the temporary directory may be too small for an embedded NATS server's
// log. The run may still succeed, since size is an upper estimate and the server reserves no space.
//
// If a warning was printed and an error suggests a full disk, explain returns the warning as the
// error. Otherwise explain returns its argument.
func WarnOfLogSpace(u *ui.UI, size int64) (explain func(error) error) {
	shortage := CheckLogSpace(os.TempDir(), "TMPDIR", size)
	if shortage != nil {
		u.Warn("%v", shortage)
	}
	return func(err error) error {
		// A server with a full disk either refuses writes or stops acknowledging them.
		full := errors.Is(err, syscall.ENOSPC) || errors.Is(err, context.DeadlineExceeded)
		if shortage != nil && full {
			return shortage
		}
		return err
	}
}
