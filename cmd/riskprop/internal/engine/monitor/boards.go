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
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/logspec"
)

// idlePollInterval is the minimum time between polls of an old log with no open month, unless the
// invitation changes or the last poll failed.
const idlePollInterval = time.Minute

// maxReaders limits how many logs are read concurrently. Each needs a subscription, and a generated
// NATS account allows 16 per connection.
const maxReaders = 8

// Overview combines the months from all of a party's logs.
type Overview struct {
	Months []Month `json:"months"`
	// Missing lists the logs that do not exist but are needed for the previous month, the current
	// month or a repeated month that can still run.
	Missing []string `json:"missing_logs,omitempty"`
	// Retired lists the logs that would be in Missing, but are presumed deleted on purpose because
	// the party has saved their heads.
	Retired []string `json:"retired_logs,omitempty"`
}

// Boards tracks the open months on all of a party's logs. The caller must call Close.
type Boards struct {
	handle *jet.Log
	logs   map[string]*followedLog
}

// followedLog holds a log and the result of its last poll.
type followedLog struct {
	log      *jet.Log
	board    *board
	digest   string // invitation digest at the last poll
	polledAt time.Time
	exists   bool
	months   []Month
	err      error
}

// NewBoards returns a Boards that reads all logs over the same connection as handle. name
// identifies the log that handle refers to.
func NewBoards(handle *jet.Log, name string) *Boards {
	return &Boards{handle: handle, logs: map[string]*followedLog{name: newFollowed(handle)}}
}

func newFollowed(log *jet.Log) *followedLog {
	return &followedLog{log: log, board: newBoard(client.Reader(log))}
}

// Close stops all replays.
func (b *Boards) Close() {
	for _, f := range b.logs {
		f.board.close()
	}
}

// Log returns the named log's handle, which caches the heads already read.
func (b *Boards) Log(name string) *jet.Log { return b.follow(name).log }

func (b *Boards) follow(name string) *followedLog {
	if b.logs[name] == nil {
		b.logs[name] = newFollowed(b.handle.Sibling(name))
	}
	return b.logs[name]
}

// Read is like [board.Read], but reads each month from the log assigned to it.
func (b *Boards) Read(ctx context.Context, p *config.Party, v *config.Invitation, now time.Time) (Overview, error) {
	if !logspec.Several(p, now) {
		months, err := b.follow(p.Log).board.Read(ctx, v, now)
		return Overview{Months: months}, err
	}
	logs, needed := logspec.Readable(p, now)
	for name, f := range b.logs {
		if !slices.ContainsFunc(logs, func(log config.Log) bool { return log.Name == name }) {
			f.board.close()
			delete(b.logs, name)
		}
	}
	digest := v.Digest()
	var running errgroup.Group
	running.SetLimit(maxReaders)
	for _, log := range logs {
		f := b.follow(log.Name)
		idle := (f.digest == digest && now.Sub(f.polledAt) < idlePollInterval) || hasSavedHeads(p, log.Name)
		if !idle || needed[log.Name] || len(f.months) > 0 || f.err != nil {
			f.digest, f.polledAt = digest, now
			running.Go(func() error {
				f.err = f.poll(ctx, v, log, now)
				return nil
			})
		}
	}
	_ = running.Wait() // errors are stored in followedLog.err
	all := Overview{Months: []Month{}}
	var errs []error
	for _, log := range logs {
		switch f := b.logs[log.Name]; {
		case f.err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", log.Name, f.err))
		case f.exists || !needed[log.Name]:
			all.Months = append(all.Months, f.months...)
		case hasSavedHeads(p, log.Name):
			all.Retired = append(all.Retired, log.Name)
		default:
			all.Missing = append(all.Missing, log.Name)
		}
	}
	slices.SortFunc(all.Months, func(a, b Month) int { return cmp.Compare(a.Month, b.Month) })
	return all, errors.Join(errs...)
}

func (f *followedLog) poll(ctx context.Context, v *config.Invitation, log config.Log, now time.Time) (err error) {
	f.months = nil
	f.exists, err = f.log.Answers(ctx, log.Members)
	if !f.exists {
		f.board.close()
		return err
	}
	f.board.logName = log.Name
	f.months, err = f.board.Read(ctx, v, now)
	return err
}

// hasSavedHeads reports whether p has saved log's heads, which allows the log to be retired.
func hasSavedHeads(p *config.Party, log string) bool {
	saved, _ := p.HasHeads(log) // on error, assume the log is not retired
	return saved
}

// Absence returns an error explaining why p cannot find log on the servers.
func Absence(p *config.Party, log string) error {
	if hasSavedHeads(p, log) {
		return fmt.Errorf("the log %s is retired: riskprop audit sessions shows its months from %s",
			log, p.Store().HeadsFile(log))
	}
	return fmt.Errorf("the log %s is missing: unless it is retired or not needed yet, "+
		"the operator must run riskprop log create, or riskprop log restore if it was lost", log)
}
