//go:build !linux

package doctor

import (
	"errors"
	"os"

	"riskprop/cmd/riskprop/internal/cli/owner"
)

// runAs calls f if this process runs as o. Only Linux gives a single thread other credentials.
func runAs(o *owner.Owner, f func()) error {
	if os.Geteuid() != o.UID {
		return errors.ErrUnsupported
	}
	f()
	return nil
}
