package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/store"
	"riskprop/party/node"
	"riskprop/schema"
)

// watermark is a log that refuses to write if the session was begun on another log, or if a key
// generation has been rolled back. A propagation of version 3 counts as one, up to its first output.
//
// What a member signs in a session also counts on another log that has a session of the same name.
// And if a party repeated rounds of a key generation with the same secrets, another member could
// change its messages in one of the two runs, and compute the key from the difference. So the party
// keeps a small file beside its identity. It holds the name of the log, and for a key generation
// the number of the last round in which the party has written, and the transcript before that
// round. The file is on the disk before anything of the round is on the log. A party without the
// file takes the log as it is.
type watermark struct {
	bus.Log
	mu      sync.Mutex // serializes the checks of concurrent appends
	member  *run
	machine *party.Machine
	gate    scoreGate
	file    store.Watermark
	before  position // in the file when the party was started
	last    position // in the file now
	refused error    // why the party does not go on
}

// position is a round and the transcript before it. In a propagation before version 3 both are zero.
type position struct {
	round      int // -1: none
	transcript [32]byte
}

// newWatermark returns the log for a member's session.
func (r *run) newWatermark(log bus.Log, machine *party.Machine) (*watermark, error) {
	w := &watermark{Log: log, member: r, machine: machine, file: r.watermarkFile()}
	w.gate = scoreGate{member: r, log: log, machine: machine}
	var err error
	w.before, err = w.read()
	w.last = w.before
	return w, err
}

// watermarkFile returns where the file of the member's session is.
func (r *run) watermarkFile() store.Watermark {
	return r.Config.Store().Watermark(r.session.Kind, r.session.ID)
}

// Window implements bus.Remote.
func (w *watermark) Window() (reads, writes int) { return bus.Window(w.Log) }

// Append writes a record, unless the session has been rolled back or the gate refuses. The node
// does not change its machine while it writes.
func (w *watermark) Append(ctx context.Context, subject string, data []byte) error {
	if err := w.admit(ctx, subject, data); err != nil {
		return err
	}
	return w.Log.Append(ctx, subject, data)
}

// admit returns an error if a record must not be written. After a refusal, none may.
func (w *watermark) admit(ctx context.Context, subject string, data []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := cmp.Or(w.refused, ctx.Err()); err != nil {
		return err
	}
	err := w.gate.pass(ctx, subject, data, w)
	if !errors.Is(err, ctx.Err()) { // an interruption is no refusal
		w.refused = err
	}
	return err
}

// rollbackPatience is how long the log may seem to be rolled back when a party begins to read it, and
// rollbackPause is the time between two looks. A server that has just come back may not have the end
// of the log yet.
const (
	rollbackPatience = time.Minute
	rollbackPause    = 500 * time.Millisecond
)

// errEarlier ends a Tail that has come to an earlier end of the log than the party has seen before.
var errEarlier = errors.New("the log ends too early")

// Tail reads on while the log does not have all heads of the round before the one in the file.
func (w *watermark) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	there := make(map[string]bool) // who has sent a head in that round
	for begun, warned := time.Now(), false; ; warned = true {
		err := w.Log.Tail(ctx, after, filter, func(r bus.Record) error {
			after = r.Seq
			slot, err := schema.ParseSubject(r.Subject)
			if err == nil && slot.Round == w.before.round-1 && slot.Page == 0 {
				there[slot.From] = true
			}
			return record(r)
		}, func() error {
			if w.before.round > 0 && len(there) < len(w.member.roster().Names()) &&
				time.Since(begun) < cmp.Or(w.member.patience, rollbackPatience) {
				return errEarlier
			}
			return caughtUp()
		})
		if !errors.Is(err, errEarlier) {
			return err
		}
		if !warned {
			w.member.Notify(Warning, "%s: waiting up to a minute for the servers to catch up", w.lacking())
		}
		select {
		case <-time.After(rollbackPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// lacking says that the log lacks what the file remembers.
func (w *watermark) lacking() string {
	return fmt.Sprintf("the log ends before round %d, in which this party has written (%s), "+
		"so it may have been rolled back",
		w.before.round, w.file.Path)
}

// checkWatermark returns an error if a party that started now would find another log, or would have
// to wait for one that seems rolled back.
func (r *run) checkWatermark(ctx context.Context, log bus.Log) error {
	w, err := r.newWatermark(log, nil)
	if err != nil || w.before.round <= 0 {
		return err
	}
	for _, name := range r.roster().Names() {
		head := r.named().HeadSlot(w.before.round-1, name)
		if _, err := node.ReadHead(ctx, log, r.roster(), head); errors.Is(err, bus.ErrNone) {
			return fmt.Errorf("%s: have the log restored, or begin a session with another name", w.lacking())
		} else if err != nil {
			return err
		}
	}
	return nil
}

// rollbackError says that the log is not the one that a party has written to. The party treats it like one that
// others see differently.
type rollbackError string

func (e rollbackError) Error() string { return string(e) }

// Is reports whether target is party.ErrSplit.
func (rollbackError) Is(target error) bool { return target == party.ErrSplit }

// advance compares the machine's position with the file, and writes it there if it is a new one.
func (w *watermark) advance() error {
	var now position
	switch m := w.machine; {
	case m.Session().Proto == schema.Propagate && !schema.VersionFeatures(w.member.session.Version).OwnKey:
	case !m.Majority() || m.Name() == "open" || m.Name() == "release":
		now.round, now.transcript = m.Position()
	case w.last.round >= 0: // votes decide, on what the first such round has fixed
		return nil
	}
	if now.round < w.before.round || now.round == w.before.round && now.transcript != w.before.transcript {
		return rollbackError(fmt.Sprintf(
			"%s has written in round %d before, and the log now leads to another round %d: "+
				"it was lost or rolled back, "+
				"and to go on could give the key away. Begin a new session, with another name (%s remembers this one)",
			w.machine.Self(), w.before.round, now.round, w.file.Path))
	}
	if now.round <= w.last.round {
		return nil
	}
	there, err := w.read() // another copy of the party may be ahead
	if err != nil {
		return err
	}
	if there.round < now.round {
		file := store.Watermark{Path: w.file.Path, Log: w.member.Config.Log,
			Round: now.round, Transcript: now.transcript}
		if err := file.Write(); err != nil {
			return err
		}
	}
	w.last = now
	return nil
}

// errOtherLog is wrapped by the error about a session that was begun on another log.
var errOtherLog = errors.New("go on there, or begin a new session, with another name")

// read returns the position in the file. It returns an error if the session was begun on another
// log.
func (w *watermark) read() (position, error) {
	found, err := w.file.Read()
	switch p := w.member.Config; {
	case errors.Is(err, fs.ErrNotExist):
		return position{round: -1}, nil
	case err != nil:
		return position{}, err
	case found.Log != p.Log:
		return position{}, fmt.Errorf("%s has begun %s on the log %s, and its configuration names the log %s: "+
			"%w (%s remembers this one)", p.Name, found.Session, found.Log, p.Log, errOtherLog, found.Path)
	}
	return position{found.Round, found.Transcript}, nil
}
