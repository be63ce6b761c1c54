package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/logspec"
	"riskprop/party/client"
	"riskprop/party/config"
)

// idleEvery is the time between two looks at an old log that has no open month.
const idleEvery = time.Minute

// maxReaders is the number of logs that are read at once. Each takes a subscription, of which a
// generated account allows 16.
const maxReaders = 8

// Overview has the months of all logs.
type Overview struct {
	Months  []Month  `json:"months"`
	Missing []string `json:"missing_logs,omitempty"` // those of last month, this month or an open repeat
	Retired []string `json:"retired_logs,omitempty"` // likewise
}

// Boards follows the open months on all logs of a party. The caller calls Close.
type Boards struct {
	handle *jet.Log
	logs   map[string]*followed
}

// followed is a log with the result of the last look at it.
type followed struct {
	log    *jet.Log
	board  *Board
	digest string // of the invitation
	looked time.Time
	exists bool
	months []Month
	err    error
}

// NewBoards returns boards that share the connection of a handle on the named log.
func NewBoards(handle *jet.Log, name string) *Boards {
	return &Boards{handle: handle, logs: map[string]*followed{name: newFollowed(handle)}}
}

func newFollowed(log *jet.Log) *followed {
	return &followed{log: log, board: NewBoard(client.Reader(log))}
}

// Close ends all replays.
func (b *Boards) Close() {
	for _, f := range b.logs {
		f.board.Close()
	}
}

// Log returns the handle on a log, which has cached the heads that were read.
func (b *Boards) Log(name string) *jet.Log { return b.follow(name).log }

func (b *Boards) follow(name string) *followed {
	if b.logs[name] == nil {
		b.logs[name] = newFollowed(b.handle.Sibling(name))
	}
	return b.logs[name]
}

// Read is [Board.Read] for each month on its own log.
func (b *Boards) Read(ctx context.Context, p *config.Party, v *config.Invitation, now time.Time) (Overview, error) {
	if !logspec.Several(p, now) {
		months, err := b.follow(p.Log).board.Read(ctx, v, now)
		return Overview{Months: months}, err
	}
	logs, needed := logspec.Readable(p, now)
	for name, f := range b.logs {
		if !slices.ContainsFunc(logs, func(log config.Log) bool { return log.Name == name }) {
			f.board.Close()
			delete(b.logs, name)
		}
	}
	digest := v.Digest()
	var running errgroup.Group
	running.SetLimit(maxReaders)
	for _, log := range logs {
		f := b.follow(log.Name)
		idle := (f.digest == digest && now.Sub(f.looked) < idleEvery) || released(p, log.Name)
		if !idle || needed[log.Name] || len(f.months) > 0 || f.err != nil {
			f.digest, f.looked = digest, now
			running.Go(func() error {
				f.err = f.look(ctx, v, log, now)
				return nil
			})
		}
	}
	_ = running.Wait() // each log keeps its own error
	all := Overview{Months: []Month{}}
	var errs []error
	for _, log := range logs {
		switch f := b.logs[log.Name]; {
		case f.err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", log.Name, f.err))
		case f.exists || !needed[log.Name]:
			all.Months = append(all.Months, f.months...)
		case released(p, log.Name):
			all.Retired = append(all.Retired, log.Name)
		default:
			all.Missing = append(all.Missing, log.Name)
		}
	}
	slices.SortFunc(all.Months, func(a, b Month) int { return cmp.Compare(a.Month, b.Month) })
	return all, errors.Join(errs...)
}

func (f *followed) look(ctx context.Context, v *config.Invitation, log config.Log, now time.Time) (err error) {
	f.months = nil
	f.exists, err = f.log.Answers(ctx, log.Members)
	if !f.exists {
		f.board.Close()
		return err
	}
	f.board.only = log.Name
	f.months, err = f.board.Read(ctx, v, now)
	return err
}

// released reports whether a party has saved the heads of a log, so that it can be retired.
func released(p *config.Party, log string) bool {
	saved, _ := p.HasHeads(log) // in case of doubt, the log is looked for
	return saved
}

// Absence explains why a party does not find a log on the servers.
func Absence(p *config.Party, log string) error {
	if released(p, log) {
		return fmt.Errorf("the log %s is retired: riskprop audit sessions shows its months from %s",
			log, p.HeadsFile(log))
	}
	return fmt.Errorf("the log %s is missing: unless it is retired or not needed yet, "+
		"the operator must run riskprop log create, or riskprop log restore if it was lost", log)
}
