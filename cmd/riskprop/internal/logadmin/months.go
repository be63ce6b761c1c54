package logadmin

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/monitor"
	"riskprop/party/client"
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
func (o *openMonths) follow(ctx context.Context, s *site, log *jet.Log, ticks <-chan time.Time) {
	board := monitor.NewBoard(client.Reader(log))
	defer board.Close()
	for failed := false; ; {
		err := o.update(ctx, s, board)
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

func (o *openMonths) update(ctx context.Context, s *site, board *monitor.Board) error {
	invitation, err := monitor.Invitation(s.file, s.log.Name)
	if errors.Is(err, monitor.ErrNoInvitation) {
		return nil
	}
	if err != nil {
		return err
	}
	months, err := board.Read(ctx, invitation, time.Now())
	if err == nil {
		o.latest.Store(new(monitor.Views(months)))
	}
	return err
}
