package logadmin

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/human"
	"riskprop/party/month"
)

// monthsEvery is the time between two looks at the months.
const monthsEvery = 30 * time.Second

// openMonths has the months that a watch serves. They keep their last state while the log or the
// invitation cannot be read.
type openMonths struct{ latest atomic.Pointer[[]month.View] }

func (o *openMonths) views() []month.View {
	if views := o.latest.Load(); views != nil {
		return *views
	}
	return nil
}

// follow reads the months now and at every tick, until ctx ends.
func (o *openMonths) follow(ctx context.Context, s *site, ticks <-chan time.Time) {
	boards := monitor.NewBoards(s.handle, s.log.Name)
	defer boards.Close()
	for failed := false; ; {
		err := o.update(ctx, s, boards)
		if err != nil && !failed && ctx.Err() == nil {
			s.Warn("the metrics of the months are out of date: %s", human.OneLine(err))
		}
		failed = err != nil
		select {
		case <-ticks:
		case <-ctx.Done():
			return
		}
	}
}

func (o *openMonths) update(ctx context.Context, s *site, boards *monitor.Boards) error {
	p, invitation, err := monitor.Invitation(s.file)
	if errors.Is(err, monitor.ErrNoInvitation) {
		return nil
	}
	if err != nil {
		return err
	}
	all, err := boards.Read(ctx, p, invitation, time.Now())
	if err == nil {
		o.latest.Store(new(monitor.Views(all.Months)))
	}
	return err
}
