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

// ErrSnapshot means that the input is not a complete snapshot of one of a log's streams.
var ErrSnapshot = errors.New("incomplete or invalid snapshot")

// errFormat means that a snapshot is not in the format of nats-server 2.15 or newer.
var errFormat = errors.New("unsupported format: expected that of nats-server 2.15 or newer")

// Limits on the entries of a snapshot, in bytes.
const (
	maxSnapshotState   = 64 << 10
	maxSnapshotSubject = 64 << 10 // the most that a server stores, whatever its max_control_line
)

// Contents summarizes a snapshot.
type Contents struct {
	Taken    time.Time // when the snapshot was taken, by the server's clock
	Messages uint64
	Bytes    int64 // total size of the message payloads
}

// ReadSnapshot reads an entire snapshot of one of a log's streams. If the callback is not nil, it
// is called for every record that passes [bus.CheckRecord]. A record's Data is valid only until the
// callback returns. The error wraps [ErrSnapshot] if the snapshot is damaged, is missing a message,
// or belongs to another stream.
func ReadSnapshot(r io.Reader, log, stream string, each func(bus.Record) error) (Contents, error) {
	in := bufio.NewReader(s2.NewReader(r))
	s := &snapshotReader{in: in, entries: archive.NewReader(in), log: log, stream: stream}
	if err := s.readState(); err != nil {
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

// snapshotReader decodes a snapshot archive, which holds the stream's state, one entry per message,
// and an empty entry that marks the end.
type snapshotReader struct {
	Contents
	in          *bufio.Reader
	entries     *archive.Reader // decodes archive entries from the buffered input
	log, stream string
	last        uint64 // expected sequence number of the last message
	buffer      []byte
}

// readState reads and validates the first entry, which holds the stream's state.
func (s *snapshotReader) readState() error {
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
func (s *snapshotReader) next() (bus.Record, error) {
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
	subject, ok := recordSubject(s.log, s.stream, e.Name)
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

// read returns the header and payload of e in a buffer that the next call reuses. The caller must
// have checked their sizes.
func (s *snapshotReader) read(e *archive.Header) ([]byte, error) {
	n := int(e.HeaderSize + e.PayloadSize)
	s.buffer = slices.Grow(s.buffer[:0], n)[:n]
	if _, err := io.ReadFull(s.entries, s.buffer); err != nil {
		return nil, s.cause(err)
	}
	return s.buffer, nil
}

// cause returns the reason for err, a failure to read the archive. It prefers the underlying
// reader's error, if any, because package archive does not distinguish I/O errors from malformed
// data. It converts io.EOF to io.ErrUnexpectedEOF.
func (s *snapshotReader) cause(err error) error {
	_, failed := s.in.Peek(1)
	if err = cmp.Or(failed, err); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// recordSubject converts a message's NATS subject to a [bus.Record] subject by removing the prefix
// and the log name. It also reports whether the subject belongs in the given stream.
func recordSubject(log, stream, subject string) (record string, ok bool) {
	prefix, filter := HeadsPrefix, bus.Heads
	if member, ok := strings.CutPrefix(stream, HeadsStream(log, "")); ok {
		filter = "risk.*.*.*.all." + member + ".head"
	} else if member, ok := strings.CutPrefix(stream, PartsStream(log, "")); ok {
		prefix, filter = PartsPrefix, "risk.*.*.*.*."+member+".*"
	}
	record, ok = strings.CutPrefix(subject, prefix+log+".")
	return record, ok && bus.Match(filter, record)
}
