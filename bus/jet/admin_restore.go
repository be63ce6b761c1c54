package jet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Restore makes a log from streams that were saved, with the settings that [Prepare] gives a new one.
// The caller has checked their snapshots with [ReadSnapshot]. If the log exists and has records,
// Restore changes nothing, and its error wraps [ErrInUse]. The probes of riskprop doctor and of
// dry runs do not count as records. Restore also refuses another consortium's backup, with
// [ErrOtherOwner].
//
// Until all is there, the common stream takes no heads, and nobody can read it. If Restore is
// interrupted, the next call finds that out, and begins again.
func Restore(
	ctx context.Context, nc *Conn, cfg LogConfig, streams []Saved, progress func(stream string, bytes int64),
) error {
	var names []string
	for _, s := range streams {
		names = append(names, s.Name)
		member, ok := strings.CutPrefix(s.Name, HeadsStream(cfg.Name, ""))
		if ok && !slices.Contains(cfg.Members, member) {
			cfg.Members = append(slices.Clip(cfg.Members), member)
		}
	}
	if err := CheckSaved(cfg.Name, names); err != nil {
		return err
	}
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	switch err := o.rules().checkSavedOwner(streams); {
	case errors.Is(err, ErrTwoOwners):
		cfg.Owner, o.want.Owner = nil, nil
	case err != nil:
		return err
	}
	o.savedOwner = onlyMark(streams[0].Owner)
	if err := o.admitBackup(ctx, streams[0]); err != nil {
		return err
	}
	if err := o.checkNames(ctx, cfg.streamNames()...); err != nil {
		return err
	}
	if err := o.clear(ctx); err != nil {
		return err
	}
	for _, s := range streams {
		if err := o.restore(ctx, s, func(bytes int64) { progress(s.Name, bytes) }); err != nil {
			return fmt.Errorf("restore the stream %s: %w", s.Name, o.explainStorage(err, ""))
		}
	}
	err = o.each(ctx, cfg.Name, func(ctx context.Context) error {
		_, err := o.js.UpdateStream(ctx, o.common())
		return err
	})
	if err != nil {
		return err
	}
	return Prepare(ctx, nc, cfg)
}

// CheckUnused returns the error that wraps [ErrInUse] if [Restore] would.
func CheckUnused(ctx context.Context, nc *Conn, cfg LogConfig) error {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return err
	}
	all, err := o.streams(ctx)
	if err != nil {
		return err
	}
	return o.checkUnused(ctx, all)
}

// checkUnused returns an error if the streams of a log have records, and it was not being restored.
func (o *operator) checkUnused(ctx context.Context, all []*jetstream.StreamInfo) error {
	if slices.ContainsFunc(all, func(s *jetstream.StreamInfo) bool { return isParked(s.Config) }) {
		return nil
	}
	for _, s := range all {
		if s.State.LastSeq > 0 && !o.onlyProbes(ctx, s) {
			return fmt.Errorf("%w: the stream %s is not empty (messages: %d)", ErrInUse, s.Config.Name, s.State.Msgs)
		}
	}
	return nil
}

// probeSubject matches the head that riskprop doctor or a dry run writes, in a session of its own,
// and the part that doctor adds.
var probeSubject = regexp.MustCompile(`\.risk\.note-[0-9a-f]{12}\.keygen\.0\.(all\.[^.]+\.head|probe\.[^.]+\.0)$`)

// onlyProbes reports whether a stream is known to have never had anything but probes.
func (o *operator) onlyProbes(ctx context.Context, s *jetstream.StreamInfo) bool {
	const maxProbes = 5000 // bounds the size of the answer
	var info jetstream.StreamInfo
	if s.State.LastSeq > maxProbes || o.each(ctx, s.Config.Name, func(ctx context.Context) error {
		return o.call(ctx, "STREAM.INFO."+s.Config.Name, map[string]string{"subjects_filter": ">"}, &info)
	}) != nil {
		return false
	}
	var probes uint64
	for subject, n := range info.State.Subjects {
		if probeSubject.MatchString(subject) {
			probes += n
		}
	}
	return probes == max(info.State.LastSeq, s.State.LastSeq)
}

// clear deletes the log if it has no records, or was not restored to the end.
func (o *operator) clear(ctx context.Context) error {
	all, err := o.streams(ctx)
	if err != nil {
		return err
	}
	if err := o.checkUnused(ctx, all); err != nil {
		return err
	}
	// the common stream comes last: it says that the others may go
	slices.SortFunc(all, func(a, b *jetstream.StreamInfo) int {
		return len(b.Config.Name) - len(a.Config.Name)
	})
	_, err = o.deleteStreams(ctx, all)
	return err
}

// restore makes a stream from a snapshot. After an account's last stream is deleted, the server
// removes its directories in the background, which can race with creating them again.
func (o *operator) restore(ctx context.Context, s Saved, progress func(int64)) error {
	const maxAttempts = 4
	for attempt, pauses := 1, new(backoff); ; attempt++ {
		err := o.restoreOnce(ctx, s, progress)
		raced := strings.Contains(apiError(err).Description, "could not create storage directory")
		if !raced || attempt == maxAttempts || !pauses.pause(ctx) {
			return err
		}
	}
}

// restoreOnce makes one attempt. The common stream is parked.
func (o *operator) restoreOnce(ctx context.Context, s Saved, progress func(int64)) error {
	config := o.common()
	if member, ok := strings.CutPrefix(s.Name, HeadsStream(o.want.Name, "")); ok {
		config = o.heads(member)
	} else if member, ok := strings.CutPrefix(s.Name, PartsStream(o.want.Name, "")); ok {
		config = o.parts(member)
	} else {
		config.Subjects, config.Sources = []string{restoring + s.Name}, nil
	}
	var answer struct {
		Chunks string `json:"deliver_subject"`
	}
	wait, cancel := context.WithTimeout(ctx, maxStall)
	defer cancel()
	request := func() error {
		return o.call(wait, "STREAM.RESTORE."+s.Name, map[string]any{"config": config, "state": struct{}{}}, &answer)
	}
	err := request()
	// After any other error the stream can have been made, so there is no second attempt.
	for pauses := new(backoff); clusterStarting(err) && pauses.pause(wait); {
		err = request()
	}
	if err != nil {
		return translate(err)
	}
	file, err := s.Open()
	if err != nil {
		return err
	}
	defer file.Close() // it is only read
	return o.sendSnapshot(ctx, answer.Chunks, file, progress)
}

// clusterStarting reports whether a request was refused, without effect, as servers do that have
// just started: they have no leader yet, or it has not heard from all of them.
func clusterStarting(err error) bool {
	api := apiError(err)
	return errors.Is(err, nats.ErrNoResponders) || (api.ErrorCode == codeNoPeers && !noRoom(api))
}

// sendFirstChunk repeats a chunk while nobody receives it. In a cluster, the reply that names the
// subject can arrive before this server has learned of the subscription.
func (o *operator) sendFirstChunk(ctx context.Context, subject string, chunk []byte) error {
	wait, cancel := context.WithTimeout(ctx, maxStall)
	defer cancel()
	for pauses := new(backoff); ; {
		answer, err := o.nc.RequestWithContext(wait, subject, chunk)
		switch {
		case errors.Is(err, nats.ErrNoResponders) && pauses.pause(wait):
		case ctx.Err() != nil:
			return ended(ctx)
		case err != nil || len(answer.Data) == 0:
			return translate(err)
		default:
			return readAnswer(answer.Data, &struct{}{})
		}
	}
}

// sendSnapshot sends a snapshot in chunks, and after them an empty message. The server answers to
// each.
func (o *operator) sendSnapshot(ctx context.Context, subject string, r io.Reader, progress func(int64)) error {
	ctx, done := o.guard.watch(ctx, subject)
	defer done()
	answers, err := o.nc.SubscribeSync(o.nc.NewInbox())
	if err != nil {
		return translate(err)
	}
	defer answers.Unsubscribe() // fails only on a closed connection, which has no subscriptions
	chunk := make([]byte, min(chunkSize, o.nc.MaxPayload()))
	var sent int64
	var pace uploadPace
	open, window := 0, narrowWindow
	for last := false; ; {
		for open < window && !last {
			n, err := io.ReadFull(r, chunk)
			last = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
			if err != nil && !last {
				return err
			}
			if n == 0 {
				break
			}
			if sent == 0 {
				if err := o.sendFirstChunk(ctx, subject, chunk[:n]); err != nil {
					return err
				}
				sent = int64(n)
				progress(sent)
				continue
			}
			if err := o.nc.PublishRequest(subject, answers.Subject, chunk[:n]); err != nil {
				return translate(err)
			}
			sent += int64(n)
			open++
		}
		if open == 0 {
			break
		}
		answer, err := receiveChunk(ctx, answers)
		if err != nil {
			return err
		}
		if len(answer.Data) > 0 {
			return readAnswer(answer.Data, &struct{}{})
		}
		open--
		window = pace.acknowledged(time.Now())
		progress(sent)
	}
	if err := o.nc.PublishRequest(subject, answers.Subject, nil); err != nil {
		return translate(err)
	}
	answer, err := receiveChunk(ctx, answers)
	if err != nil {
		return err
	}
	return readAnswer(answer.Data, &struct{}{})
}
