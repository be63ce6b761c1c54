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

// Restore recreates a log from saved streams, with the settings that [Prepare] gives a new log. The
// caller must have validated the snapshots with [ReadSnapshot]. If the log exists and has records,
// Restore changes nothing and returns an error wrapping [ErrInUse]. Standalone notes, such as the
// test records of riskprop doctor and dry runs, do not prevent a restore and are deleted. In a
// shared account, Restore also rejects another consortium's backup with [ErrOtherOwner].
//
// Until all streams are restored, the common stream receives no heads and the parties cannot read
// it. If Restore is interrupted, the next call detects this and starts over. Records are restored
// without their message headers.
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
	o.savedOwner = ownerMetadata(streams[0].Owner)
	if err := o.checkRestoreLimits(ctx, streams[0]); err != nil {
		return err
	}
	if err := o.checkNames(ctx, cfg.streamNames()...); err != nil {
		return err
	}
	if err := o.clear(ctx); err != nil {
		return err
	}
	for _, s := range streams {
		if err := o.restore(ctx, withoutHeaders(s), func(bytes int64) { progress(s.Name, bytes) }); err != nil {
			return fmt.Errorf("restore the stream %s: %w", s.Name, o.explainStorage(err, ""))
		}
	}
	err = o.retryStream(ctx, cfg.Name, func(ctx context.Context) error {
		_, err := o.js.UpdateStream(ctx, o.commonConfig())
		return err
	})
	if err != nil {
		return err
	}
	return Prepare(ctx, nc, cfg)
}

// CheckUnused returns an error wrapping [ErrInUse] if [Restore] would refuse to overwrite the log.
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

// checkUnused returns an error wrapping ErrInUse if the log's streams hold records that do not
// match probeSubject. A partly restored log is considered unused.
func (o *operator) checkUnused(ctx context.Context, all []*jetstream.StreamInfo) error {
	if slices.ContainsFunc(all, func(s *jetstream.StreamInfo) bool { return isRestoring(s.Config) }) {
		return nil
	}
	for _, s := range all {
		if s.State.LastSeq > 0 && !o.onlyProbes(ctx, s) {
			return fmt.Errorf("%w: the stream %s is not empty (messages: %d)", ErrInUse, s.Config.Name, s.State.Msgs)
		}
	}
	return nil
}

// probeSubject matches the subjects of the test records that riskprop doctor and dry runs write. It
// also matches other standalone notes, such as a bank's announcement that it is ready for a month,
// because their subjects have the same form.
var probeSubject = regexp.MustCompile(`\.risk\.note-[0-9a-f]{12}\.keygen\.0\.(all\.[^.]+\.head|probe\.[^.]+\.0)$`)

// onlyProbes reports whether every message ever written to s has a subject that matches
// probeSubject. It returns false if it cannot tell.
func (o *operator) onlyProbes(ctx context.Context, s *jetstream.StreamInfo) bool {
	const maxProbes = 5000 // bounds the size of the server's response
	var info jetstream.StreamInfo
	if s.State.LastSeq > maxProbes || o.retryStream(ctx, s.Config.Name, func(ctx context.Context) error {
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

// clear deletes the log if it is unused or only partly restored, and returns an error otherwise.
func (o *operator) clear(ctx context.Context) error {
	all, err := o.streams(ctx)
	if err != nil {
		return err
	}
	if err := o.checkUnused(ctx, all); err != nil {
		return err
	}
	// Sort by decreasing name length, so that the common stream is deleted last. That stream marks
	// a log as partly restored, which lets the next Restore finish an interrupted deletion.
	slices.SortFunc(all, func(a, b *jetstream.StreamInfo) int {
		return len(b.Config.Name) - len(a.Config.Name)
	})
	_, err = o.deleteStreams(ctx, all)
	return err
}

// restore recreates a stream from its snapshot. It retries after two races within the server:
//
//   - After an account's last stream is deleted, the server removes the account's directories in
//     the background, while it may be recreating them.
//   - The server renames a new stream's directory, while it may be listing it in the background.
//     That fails on Windows, and leaves an unusable stream.
func (o *operator) restore(ctx context.Context, s Saved, progress func(int64)) error {
	for attempt, pauses := 1, new(backoff); ; attempt++ {
		err := o.restoreOnce(ctx, s, progress)
		switch cause := apiError(err).Description; {
		case strings.Contains(cause, "could not create storage directory") && attempt < 4:
			if !pauses.pause(ctx) {
				return err
			}
		case strings.Contains(cause, "error purging stream") && attempt < 50: // a busy server often loses this race
			if err := o.deleteStream(ctx, s.Name); err != nil {
				return err
			}
		default:
			return err
		}
	}
}

// restoreOnce makes one attempt to restore s. The common stream is created without sources and
// marked as being restored.
func (o *operator) restoreOnce(ctx context.Context, s Saved, progress func(int64)) error {
	config := o.commonConfig()
	if member, ok := strings.CutPrefix(s.Name, HeadsStream(o.want.Name, "")); ok {
		config = o.headsConfig(member)
	} else if member, ok := strings.CutPrefix(s.Name, PartsStream(o.want.Name, "")); ok {
		config = o.partsConfig(member)
	} else {
		config.Subjects, config.Sources = []string{restoringPrefix + s.Name}, nil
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
	// Retry only while the cluster is starting. After any other error, the stream may already have
	// been created.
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
	defer file.Close() // read-only, so a close error loses no data
	return o.sendSnapshot(ctx, answer.Chunks, file, progress)
}

// clusterStarting reports whether err is typical of a starting cluster, which has no leader yet or
// whose leader has not heard from all servers. A request rejected this way had no effect.
func clusterStarting(err error) bool {
	api := apiError(err)
	return errors.Is(err, nats.ErrNoResponders) || (api.ErrorCode == codeNoPeers && !isOutOfStorage(api))
}

// sendFirstChunk sends the first chunk of a snapshot, retrying while subject has no responders. In
// a cluster, the server that we are connected to may not yet know that the restoring server has
// subscribed to subject.
func (o *operator) sendFirstChunk(ctx context.Context, subject string, chunk []byte) error {
	wait, cancel := context.WithTimeout(ctx, maxStall)
	defer cancel()
	for pauses := new(backoff); ; {
		answer, err := o.nc.RequestWithContext(wait, subject, chunk)
		switch {
		case errors.Is(err, nats.ErrNoResponders) && pauses.pause(wait):
		case ctx.Err() != nil:
			return contextError(ctx)
		case err != nil || len(answer.Data) == 0:
			return translate(err)
		default:
			return readAnswer(answer.Data, &struct{}{})
		}
	}
}

// sendSnapshot uploads a snapshot in chunks, followed by an empty message. The server acknowledges
// each message.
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
	unacked, window := 0, narrowWindow
	for last := false; ; {
		for unacked < window && !last {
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
			unacked++
		}
		if unacked == 0 {
			break
		}
		answer, err := receiveChunk(ctx, answers)
		if err != nil {
			return err
		}
		if len(answer.Data) > 0 {
			return readAnswer(answer.Data, &struct{}{})
		}
		unacked--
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
