package jet

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server/archive"

	"github.com/klauspost/compress/s2"

	"riskprop/bus"
)

// ErrSnapshot means that data are not a complete snapshot of a log's stream.
var ErrSnapshot = errors.New("incomplete or invalid snapshot")

// errFormat means that an older server has made a snapshot.
var errFormat = errors.New("unsupported format: expected that of nats-server 2.15 or newer")

// Limits on the entries of a snapshot, in bytes.
const (
	maxSnapshotState   = 64 << 10
	maxSnapshotSubject = 4 << 10
)

// Contents is what a snapshot has.
type Contents struct {
	Taken    time.Time // by the clock of the server
	Messages uint64
	Bytes    int64 // of the messages' data
}

// ReadSnapshot reads a snapshot of one of a log's streams to its end. It calls each for every
// record that the stream has, unless each is nil. Data are valid until each returns. Ignored
// messages are left out. The error wraps [ErrSnapshot] if the snapshot is damaged, has a gap, or is
// of another stream.
func ReadSnapshot(r io.Reader, log, stream string, each func(bus.Record) error) (Contents, error) {
	in := bufio.NewReader(s2.NewReader(r))
	s := &snapshot{in: in, entries: archive.NewReader(in), log: log, stream: stream}
	if err := s.begin(); err != nil {
		return s.Contents, fmt.Errorf("%w of %s: %w", ErrSnapshot, stream, err)
	}
	for {
		record, err := s.next()
		switch {
		case errors.Is(err, io.EOF):
			return s.Contents, nil
		case err != nil:
			return s.Contents, fmt.Errorf("%w of %s: after message %d: %w", ErrSnapshot, stream, s.Messages, err)
		case each == nil || bus.CheckRecord(record.Subject, record.Data) != nil:
			continue
		}
		if err := each(record); err != nil {
			return s.Contents, err
		}
	}
}

// snapshot is one that is being read. Its entries are the state of the stream, its messages, and an
// empty one that marks the end.
type snapshot struct {
	Contents
	in          *bufio.Reader
	entries     *archive.Reader // of in
	log, stream string
	last        uint64 // sequence number of the last message that there must be
	buffer      []byte
}

// begin reads the state of the stream.
func (s *snapshot) begin() error {
	if magic, err := s.in.Peek(len(archive.MagicBytes)); err == nil && string(magic) != archive.MagicBytes {
		return errFormat
	}
	e, err := s.entries.Next()
	if err != nil {
		return s.cause(err)
	}
	if e.Name != "state.json" || e.HeaderSize != 0 || e.PayloadSize > maxSnapshotState {
		return fmt.Errorf("invalid first entry %.20q", e.Name)
	}
	text, err := s.read(e)
	if err != nil {
		return err
	}
	var state struct {
		First     uint64 `json:"first_seq"`
		Last      uint64 `json:"last_seq"`
		Consumers int    `json:"consumer_count"`
	}
	if err := json.Unmarshal(text, &state); err != nil {
		return err
	}
	if state.First > 1 || state.Consumers != 0 {
		return fmt.Errorf("it begins with message %d and has %d consumers, want 1 and none",
			state.First, state.Consumers)
	}
	s.last, s.Taken = state.Last, time.Unix(0, e.Timestamp)
	return nil
}

// next reads the next message. The error is io.EOF at the end.
func (s *snapshot) next() (bus.Record, error) {
	e, err := s.entries.Next()
	switch {
	case err != nil:
		return bus.Record{}, s.cause(err)
	case len(e.Name) > maxSnapshotSubject:
		return bus.Record{}, fmt.Errorf("entry name is too long (%d bytes)", len(e.Name))
	case *e == archive.Header{} && s.Messages == s.last:
		if _, err := s.entries.Next(); !errors.Is(err, io.EOF) {
			return bus.Record{}, errors.New("unexpected data after the end of the stream")
		}
		return bus.Record{}, io.EOF
	case e.Sequence != s.Messages+1 || e.Sequence > s.last:
		return bus.Record{}, fmt.Errorf("unexpected sequence number %d (the stream ends at %d)", e.Sequence, s.last)
	case e.HeaderSize > MaxPartMessage || e.PayloadSize > MaxPartMessage:
		return bus.Record{}, fmt.Errorf("the next message is too large (header %d bytes, payload %d bytes)",
			e.HeaderSize, e.PayloadSize)
	}
	subject, ok := recordIn(s.log, s.stream, e.Name)
	if !ok {
		return bus.Record{}, fmt.Errorf("subject %.100q does not belong to this stream", e.Name)
	}
	data, err := s.read(e)
	if err != nil {
		return bus.Record{}, err
	}
	s.Messages++
	s.Bytes += e.PayloadSize
	return bus.Record{
		Seq:     e.Sequence,
		Subject: subject,
		Data:    data[e.HeaderSize:],
		Time:    time.Unix(0, e.Timestamp),
	}, nil
}

// read reads the data of an entry, which are valid until the next call. The caller has checked
// their size.
func (s *snapshot) read(e *archive.Header) ([]byte, error) {
	n := int(e.HeaderSize + e.PayloadSize)
	s.buffer = slices.Grow(s.buffer[:0], n)[:n]
	if _, err := io.ReadFull(s.entries, s.buffer); err != nil {
		return nil, s.cause(err)
	}
	return s.buffer, nil
}

// cause returns the error of the input, if it has one: package archive reports all alike.
func (s *snapshot) cause(err error) error {
	_, failed := s.in.Peek(1)
	if err = cmp.Or(failed, err); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// recordIn returns the subject of the record that a stream has as a message under subject, and
// whether the stream can have that.
func recordIn(log, stream, subject string) (record string, ok bool) {
	prefix, filter := HeadsPrefix, bus.Heads
	if member, ok := strings.CutPrefix(stream, HeadsStream(log, "")); ok {
		filter = "risk.*.*.*.all." + member + ".head"
	} else if member, ok := strings.CutPrefix(stream, PartsStream(log, "")); ok {
		prefix, filter = PartsPrefix, "risk.*.*.*.*."+member+".*"
	}
	record, ok = strings.CutPrefix(subject, prefix+log+".")
	return record, ok && bus.Match(filter, record)
}
