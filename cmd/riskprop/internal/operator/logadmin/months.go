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

// monthsInterval is the refresh interval of the per-month metrics.
const monthsInterval = 30 * time.Second

// openMonths caches the month statuses that "log watch" exports as metrics. It keeps the last
// values while the log or invitation is unreadable.
type openMonths struct{ latest atomic.Pointer[[]month.View] }

func (o *openMonths) views() []month.View {
	if views := o.latest.Load(); views != nil {
		return *views
	}
	return nil
}

// follow refreshes the month statuses immediately and on every tick until ctx is done.
func (o *openMonths) follow(ctx context.Context, s *commandState, ticks <-chan time.Time) {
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

func (o *openMonths) update(ctx context.Context, s *commandState, boards *monitor.Boards) error {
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
