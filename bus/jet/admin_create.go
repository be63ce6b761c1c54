package jet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// codeSubjectsOverlap is the server's error code for subjects that overlap with another stream's.
const codeSubjectsOverlap jetstream.ErrorCode = 10065

// errNotPlaced means that the cluster did not find enough servers for a stream before the
// operator.placeBy deadline.
var errNotPlaced = errors.New("too few servers for the replicas")

// createStream makes one attempt to create a stream.
func (o *operator) createStream(ctx context.Context, want jetstream.StreamConfig) (err error) {
	if want.Placement, err = o.placement(ctx); err != nil {
		return err
	}
	_, err = o.js.CreateStream(ctx, want)
	overdue := !o.placeBy.IsZero() && time.Now().After(o.placeBy)
	switch api := apiError(err); {
	case errors.Is(err, jetstream.ErrStreamNameAlreadyInUse): // not every server may know of a new stream yet
		return fmt.Errorf("%w: %w", errAgain, err)
	case o.cannotOpen(err): // do not retry: if the server has deleted the stream, that would create an empty one
		cause := "the server cannot open the stream's files"
		if MayForward(o.nc) || deletesUnreadable(o.nc.ConnectedServerVersion()) {
			cause += ", and has deleted any existing ones if it is older than 2.15.3 (2.14.10 in that series)"
		}
		return problem(cause, diskAdvice)
	case api.ErrorCode == codeSubjectsOverlap && len(want.Subjects) > 0:
		other := "another stream"
		if name, err := o.js.StreamNameBySubject(ctx, want.Subjects[0]); err == nil {
			other = fmt.Sprintf("the stream %q", name)
		}
		return problem(other+" already uses the subjects "+want.Subjects[0],
			"narrow that stream's subjects, or use another NATS account", err)
	case api.ErrorCode == codeNoPeers && overdue:
		return fmt.Errorf("%w: %w", errNotPlaced, err)
	}
	return err
}
