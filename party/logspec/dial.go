package logspec

import (
	"context"
	"errors"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
)

// dialPause is the time between two attempts to reach the servers.
const dialPause = 200 * time.Millisecond

// Dial connects to servers as the operator, retrying for up to timeout while they are unreachable.
func Dial(
	ctx context.Context, servers []string, c jet.Credentials, timeout time.Duration, logger zerolog.Logger,
) (*jet.Conn, error) {
	for begun := time.Now(); ; {
		connection, err := jet.Dial(ctx, servers, c, func(err error) { logger.Debug().Err(err).Msg("nats") })
		if !errors.Is(err, jet.ErrUnreachable) || time.Since(begun) >= timeout {
			return connection, err
		}
		select {
		case <-time.After(dialPause):
		case <-ctx.Done():
			return nil, err
		}
	}
}
