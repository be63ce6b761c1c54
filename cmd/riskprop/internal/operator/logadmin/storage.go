package logadmin

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"riskprop/cmd/riskprop/internal/engine/monitor"
)

// addStorageLimits adds each monitored server's storage limit to an error about a lack of storage.
// It skips servers whose monitoring does not answer, and returns other errors unchanged.
func (s *commandState) addStorageLimits(ctx context.Context, err error) error {
	if !errors.Is(err, syscall.ENOSPC) {
		return err
	}
	for _, address := range s.party.Monitor {
		limited, cancel := context.WithTimeout(ctx, 3*time.Second)
		storage, readErr := monitor.Read(limited, address)
		cancel()
		if readErr == nil {
			err = fmt.Errorf("%w; the server at %s has a storage limit of %d MB",
				err, address, storage.Config.Limit/1e6)
		}
	}
	return err
}
