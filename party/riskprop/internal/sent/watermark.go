package sent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/node"
	"riskprop/schema"
)

// Watermark detects that a session was begun on another log, or that a key generation was rolled
// back. A propagation of version 3 counts as a key generation up to its first output. The caller
// must read through [Watermark.Tail], and call [Watermark.Advance] before each write.
//
// What a member signs in a session also counts on another log that has a session of the same name.
// And if a party repeated rounds of a key generation with the same secrets, another member could
// change its messages in one of the two runs, and compute the key from the difference. So the party
// keeps a small file beside its identity. It holds the name of the log, and for a key generation
// the number of the last round in which the party has written, and the transcript before that
// round. The file is on the disk before anything of the round is on the log. A party without the
// file takes the log as it is.
type Watermark struct {
	log      bus.Log // not embedded: its Append would bypass the watermark
	member   *client.Client
	session  *config.Session
	patience time.Duration
	file     store.Watermark
	before   position // in the file when the party was started
	last     position // in the file now
}

// position is a round and the transcript before it. In a propagation before version 3 both are
// zero.
type position struct {
	round      int // -1: none
	transcript [32]byte
}

// OpenWatermark reads the watermark of a member's session. Tail waits for a log that seems rolled
// back for as long as patience says, or for a minute if that is 0.
func OpenWatermark(member *client.Client, s *config.Session, log bus.Log, patience time.Duration) (*Watermark, error) {
	w := &Watermark{log: log, member: member, session: s, patience: cmp.Or(patience, rollbackPatience),
		file: member.Config.Store().Watermark(s.Kind, s.ID)}
	var err error
	w.before, err = w.read()
	w.last = w.before
	return w, err
}

// StartRound returns the round that the file had when it was opened, or -1 if there was no file.
func (w *Watermark) StartRound() int { return w.before.round }

// rollbackPatience is how long the log may seem to be rolled back when a party begins to read it,
// and rollbackPause is the time between two reads. A server that has just come back may not have
// the end of the log yet.
const (
	rollbackPatience = time.Minute
	rollbackPause    = 500 * time.Millisecond
)

// errShortLog ends a Tail that finds the log shorter than the party has seen it.
var errShortLog = errors.New("the log ends too early")

// Tail reads the log, but delays caughtUp while a head is missing that the party must have seen. If
// the file records round n, the party has seen every member's head of round n-1.
func (w *Watermark) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error) error {
	senders := make(map[string]bool) // of heads in that round
	for begun, warned := time.Now(), false; ; warned = true {
		err := w.log.Tail(ctx, after, filter, func(r bus.Record) error {
			after = r.Seq
			slot, err := schema.ParseSubject(r.Subject)
			if err == nil && slot.Round == w.before.round-1 && slot.Page == 0 {
				senders[slot.From] = true
			}
			return record(r)
		}, func() error {
			if w.before.round > 0 && len(senders) < len(w.member.Consortium.Roster().Names()) &&
				time.Since(begun) < w.patience {
				return errShortLog
			}
			return caughtUp()
		})
		if !errors.Is(err, errShortLog) {
			return err
		}
		if !warned {
			w.member.Notify(client.Warning, "%s: waiting up to a minute for the servers to catch up", w.describeGap())
		}
		select {
		case <-time.After(rollbackPause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// describeGap says that the log ends before the round in the file.
func (w *Watermark) describeGap() string {
	return fmt.Sprintf("the log ends before round %d, which this party already reached (see %s), "+
		"so it may have been rolled back",
		w.before.round, w.file.Path)
}

// CheckWatermark returns an error if a party that started now would find another log, or would have
// to wait for one that seems rolled back.
func CheckWatermark(ctx context.Context, member *client.Client, s *config.Session, log bus.Log) error {
	w, err := OpenWatermark(member, s, log, 0)
	if err != nil || w.before.round <= 0 {
		return err
	}
	named := party.Session{Proto: s.Kind, ID: s.ID, Roster: member.Consortium.Roster()}
	for _, name := range named.Roster.Names() {
		head := named.HeadSlot(w.before.round-1, name)
		if _, err := node.ReadHead(ctx, log, named.Roster, head); errors.Is(err, bus.ErrNone) {
			return fmt.Errorf("%s: ask the operator to restore the log, or use a new session id", w.describeGap())
		} else if err != nil {
			return err
		}
	}
	return nil
}

// rollbackError says that the log is not the one to which the party wrote. It counts as a split
// log, which members see differently.
type rollbackError string

func (e rollbackError) Error() string { return string(e) }

// Is reports whether target is party.ErrSplit.
func (rollbackError) Is(target error) bool { return target == party.ErrSplit }

// Advance compares the machine's position with the file, and writes it there if it is a new one.
func (w *Watermark) Advance(m *party.Machine) error {
	var now position
	switch {
	case m.Session().Proto == schema.Propagate && !schema.VersionFeatures(w.session.Version).OwnKey:
	case !m.Majority() || m.Name() == "open" || m.Name() == "release":
		now.round, now.transcript = m.Position()
	case w.last.round >= 0: // later majority rounds only vote on what the first one fixed
		return nil
	}
	if now.round < w.before.round || (now.round == w.before.round && now.transcript != w.before.transcript) {
		return rollbackError(fmt.Sprintf(
			"%s already wrote in round %d, but the log now leads to a different round %d: "+
				"the log was lost or rolled back, and continuing could reveal the key; "+
				"use a new session id (this session is recorded in %s)",
			m.Self(), w.before.round, now.round, w.file.Path))
	}
	if now.round <= w.last.round {
		return nil
	}
	stored, err := w.read() // another copy of the party may be ahead
	if err != nil {
		return err
	}
	if stored.round < now.round {
		file := store.Watermark{Path: w.file.Path, Log: w.member.Config.Log,
			Round: now.round, Transcript: now.transcript}
		if err := file.Write(); err != nil {
			return err
		}
	}
	w.last = now
	return nil
}

// ErrOtherLog is wrapped by the error about a session that was begun on another log.
var ErrOtherLog = errors.New("resume on the original log, or use a new session id")

// read returns the position in the file. It returns an error if the session was begun on another
// log.
func (w *Watermark) read() (position, error) {
	found, err := w.file.Read()
	switch p := w.member.Config; {
	case errors.Is(err, fs.ErrNotExist):
		return position{round: -1}, nil
	case err != nil:
		return position{}, err
	case found.Log != p.Log:
		return position{}, fmt.Errorf("%s started %s on the log %s, but is now configured for the log %s: "+
			"%w (this session is recorded in %s)", p.Name, found.Session, found.Log, p.Log, ErrOtherLog, found.Path)
	}
	return position{found.Round, found.Transcript}, nil
}
