package bus

import (
	"context"
	"errors"
)

// errEnd is the sentinel error that ReadAll uses to stop Tail at the end of the log.
var errEnd = errors.New("the end of the log")

// ReadAll invokes the callback for every head that matches filter and has Seq > after. Unlike Tail,
// it returns when it reaches the end of the log.
func ReadAll(ctx context.Context, log Log, after uint64, filter string, each func(Record) error) error {
	err := log.Tail(ctx, after, filter, each, func() error { return errEnd })
	if errors.Is(err, errEnd) {
		return nil
	}
	return err
}
