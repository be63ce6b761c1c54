package jet

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
)

// maxStall is how long a snapshot transfer waits for the next chunk or reply from the server.
const maxStall = 30 * time.Second

// restoringPrefix starts the placeholder subject that marks a common stream as being restored.
const restoringPrefix = "RESTORING."

// Errors related to restoring a log.
var (
	// ErrRestoring means that a restore of the log has started but not finished.
	ErrRestoring = errors.New("a restore of the log is in progress or was interrupted: if it is no longer running, " +
		"run riskprop log restore again")
	// ErrInUse means that the log already exists and contains records, so Restore will not
	// overwrite it.
	ErrInUse = errors.New("the log exists and has records")
)

// Saved is a stream in a backup.
type Saved struct {
	Name string
	Open func() (io.ReadCloser, error) // opens the stream's snapshot

	// Owner is the metadata that identified the log's owner at the time of the backup, if known
	// (see [Stored]). It is used only for the common stream.
	Owner map[string]string
}

// SavedStreams returns the names of a log's streams in the order in which they must be saved: the
// common stream, then the heads and parts streams of each current or former member. Records are
// written in the opposite order, so the backup is consistent despite concurrent writes: every head
// in the common stream is also in its member's stream, and the head's parts are present. The copies
// of heads streams that [Retake] creates are omitted, since a restored log uses the originals.
//
// The error wraps [ErrIncomplete] if the log has lost a stream.
func SavedStreams(ctx context.Context, nc *Conn, cfg LogConfig) ([]string, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	all, err := o.streams(ctx)
	if err != nil {
		return nil, err
	}
	common := find(all, cfg.Name)
	if common != nil && isRestoring(common.Config) {
		return nil, ErrRestoring
	}
	if err := checkComplete(cfg.Name, all); err != nil {
		return nil, err
	}
	if common == nil {
		return nil, fmt.Errorf("%w: there is no log %s", bus.ErrNone, cfg.Name)
	}
	names := []string{cfg.Name}
	for _, s := range all {
		if member, ok := strings.CutPrefix(s.Config.Name, HeadsStream(cfg.Name, "")); ok {
			if find(all, PartsStream(cfg.Name, member)) == nil {
				return nil, fmt.Errorf("%w: the parts stream of %s is missing", bus.ErrNone, member)
			}
			names = append(names, s.Config.Name, PartsStream(cfg.Name, member))
		}
	}
	return names, nil
}

// MemberStreams is like [SavedStreams], but for a log whose common stream is lost or unreadable.
// The common stream is still listed first; the caller writes an empty snapshot for it with
// [WriteCommon].
func MemberStreams(ctx context.Context, nc *Conn, cfg LogConfig) ([]string, error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return nil, err
	}
	var all []string
	err = o.persist(ctx, func(ctx context.Context) error {
		all = nil
		list := o.js.StreamNames(ctx) // unlike listing stream states, this works without stream leaders
		for name := range list.Name() {
			all = append(all, name)
		}
		return list.Err()
	}, o.api("STREAM.NAMES"))
	if err != nil {
		return nil, fmt.Errorf("list the streams: %w", err)
	}
	all = slices.DeleteFunc(all, func(name string) bool {
		return related(cfg.Name, name) != nil && o.checkNames(ctx, name) != nil
	})
	var needed []string
	for _, member := range cfg.Members {
		needed = append(needed, HeadsStream(cfg.Name, member))
	}
	names := []string{cfg.Name}
	for _, stream := range append(needed, all...) { // include the streams of former members
		for _, name := range related(cfg.Name, stream) {
			if slices.Contains(names, name) {
				continue
			}
			names = append(names, name)
			if !slices.Contains(all, name) {
				return nil, lostError{name}
			}
		}
	}
	return names, nil
}

// CheckSaved returns an error that wraps bus.ErrInvalid unless names is a valid list of streams for
// log, in the order of [SavedStreams].
func CheckSaved(log string, names []string) error {
	if len(names)%2 != 1 || names[0] != log {
		return fmt.Errorf("%w: invalid stream list of length %d: expected %s, then two streams per member",
			bus.ErrInvalid, len(names), log)
	}
	for i := 1; i < len(names); i += 2 {
		member, _ := strings.CutPrefix(names[i], HeadsStream(log, ""))
		if checkToken("party", member) != nil ||
			names[i] != HeadsStream(log, member) || names[i+1] != PartsStream(log, member) ||
			slices.Contains(names[:i], names[i]) {
			return fmt.Errorf("%w: %.100q and %.100q are not the streams of another member of the log %s",
				bus.ErrInvalid, names[i], names[i+1], log)
		}
	}
	return nil
}

// isRestoring reports whether c describes the common stream of a log whose restore has not
// finished.
func isRestoring(c jetstream.StreamConfig) bool {
	return slices.Equal(c.Subjects, []string{restoringPrefix + c.Name})
}

// Save writes the server's snapshot of stream to w. The snapshot reflects the stream at the start
// of the transfer. Save parses it as it arrives, and passes records to the function each, as
// [ReadSnapshot] does. It returns a summary of the contents, and the quota that the stream had
// before any call to [Shrink].
func Save(
	ctx context.Context, nc *Conn, cfg LogConfig, stream string, w io.Writer, each func(bus.Record) error,
) (contents Contents, quota int64, err error) {
	o, err := newOperator(ctx, nc, cfg)
	if err != nil {
		return contents, 0, err
	}
	chunks, quota, err := o.startSnapshot(ctx, stream)
	if err != nil {
		return contents, 0, fmt.Errorf("save the stream %s: %w", stream, o.advise(stream, err))
	}
	defer chunks.Unsubscribe() // fails only on a closed connection, which has no subscriptions
	connection := o.reconnects()
	in, out := io.Pipe()
	read := make(chan error)
	go func() {
		var err error
		contents, err = ReadSnapshot(in, cfg.Name, stream, each)
		in.CloseWithError(err)
		read <- err
	}()
	err = receiveSnapshot(ctx, chunks, io.MultiWriter(w, out))
	out.CloseWithError(err)
	if readErr := <-read; errors.Is(readErr, errFormat) {
		err = errors.New("this needs nats-server 2.15 or newer")
	} else if err == nil {
		err = readErr
	}
	// A reconnect can drop chunks, so a damaged snapshot does not imply a damaged stream.
	if errors.Is(err, ErrSnapshot) && o.reconnects() != connection {
		err = errors.New("the connection was interrupted: try again")
	}
	if err != nil {
		return contents, 0, fmt.Errorf("save the stream %s: %w", stream, err)
	}
	return contents, quota, nil
}

// requestSnapshot asks the server to send a snapshot of stream, without retrying.
func (o *operator) requestSnapshot(ctx context.Context, stream string, window int) (
	chunks *nats.Subscription, quota int64, size uint64, err error,
) {
	if chunks, err = o.nc.SubscribeSync(o.nc.NewInbox()); err != nil {
		return nil, 0, 0, err
	}
	var answer struct {
		Config struct {
			MaxBytes int64             `json:"max_bytes"`
			Metadata map[string]string `json:"metadata"`
		} `json:"config"`
		State struct{ Bytes uint64 }
	}
	request := map[string]any{
		"deliver_subject": chunks.Subject,
		"no_consumers":    true,
		"chunk_size":      chunkSize,
		"window_size":     window * chunkSize,
	}
	if err := o.call(ctx, "STREAM.SNAPSHOT."+stream, request, &answer); err != nil {
		return nil, 0, 0, errors.Join(err, chunks.Unsubscribe())
	}
	return chunks, cmp.Or(formerQuota(answer.Config.Metadata), answer.Config.MaxBytes), answer.State.Bytes, nil
}

// receiveSnapshot copies snapshot chunks to w and acknowledges them, until the snapshot ends.
func receiveSnapshot(ctx context.Context, chunks *nats.Subscription, w io.Writer) error {
	for {
		chunk, err := receiveChunk(ctx, chunks)
		if err != nil {
			return err
		}
		if len(chunk.Data) == 0 {
			if status := chunk.Header.Get(statusHeader); status != "" && status != statusComplete {
				return fmt.Errorf("the server aborted the snapshot: %s %s", status, chunk.Header.Get("Description"))
			}
			return nil
		}
		if _, err := w.Write(chunk.Data); err != nil {
			return err
		}
		if chunk.Reply == "" {
			continue
		}
		if err := chunk.Respond(nil); err != nil {
			return translate(err)
		}
	}
}

// statusComplete is the status code of the empty message that ends a successful snapshot.
const statusComplete = "204"

// receiveChunk waits up to maxStall for the next chunk or acknowledgement of a snapshot transfer.
func receiveChunk(ctx context.Context, sub *nats.Subscription) (*nats.Msg, error) {
	wait, cancel := context.WithTimeout(ctx, maxStall)
	defer cancel()
	m, err := sub.NextMsgWithContext(wait)
	switch {
	case ctx.Err() != nil:
		return nil, contextError(ctx)
	case wait.Err() != nil:
		return nil, fmt.Errorf("no response from the server for %v: %w", maxStall, err)
	}
	return m, translate(err)
}

// call sends request to the JetStream API and decodes the response into answer.
func (l *Log) call(ctx context.Context, call string, request, answer any) error {
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	m, err := l.nc.RequestWithContext(ctx, l.api(call), text)
	if err != nil {
		return err
	}
	return readAnswer(m.Data, answer)
}

// readAnswer decodes a JetStream API response into answer, or returns the error that the response
// contains.
func readAnswer(data []byte, answer any) error {
	var failed struct {
		Error *jetstream.APIError `json:"error"`
	}
	if err := json.Unmarshal(data, &failed); err != nil {
		return fmt.Errorf("read the server's answer: %w", err)
	}
	if failed.Error != nil {
		return failed.Error
	}
	return json.Unmarshal(data, answer)
}
