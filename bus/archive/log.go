package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"sort"
	"sync"

	"riskprop/bus"
	"riskprop/bus/disk"
)

// Log is a read-only [bus.Log] backed by an archive file. It keeps an in-memory index of about 200
// bytes per record and reads record data on demand. It is safe for concurrent use.
type Log struct {
	mu       sync.Mutex // serializes reading from and closing the file
	contents *contents
	closed   chan struct{}
	once     sync.Once
}

var _ bus.Log = (*Log)(nil)

// Open validates the entire archive at path and returns it as a log. The callback, if non-nil, is
// called for every record in file order, before the rest of the file has been validated. The data
// buffer is reused, so the callback must copy any data that it retains. If the callback fails, Open
// returns its error unchanged.
//
// If the file is readable but invalid, the error wraps ErrDamaged. The message gives the position
// of the first corrupt entry, as listed by tar tzf. For a truncated file, it gives the last
// complete head instead.
func Open(path string, each func(bus.Record) error) (*Log, error) {
	log, err := Salvage(path, each)
	if log != nil && err != nil {
		log.Close() // read-only, so a close error loses no data
		return nil, err
	}
	return log, err
}

// Salvage is like [Open], but if the error wraps ErrDamaged, it also returns a log containing the
// entries that precede the damage.
func Salvage(path string, each func(bus.Record) error) (*Log, error) {
	if err := disk.CheckRegular(path); err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	contents := newContents(file)
	err = contents.scan(each)
	if err != nil && !errors.Is(err, ErrDamaged) {
		file.Close() // read-only, so a close error loses no data
		return nil, err
	}
	return &Log{contents: contents, closed: make(chan struct{})}, err
}

// Close closes the file. Active Tail calls, and later calls to Append, Get and Tail, return an
// error wrapping bus.ErrClosed.
func (l *Log) Close() (err error) {
	l.once.Do(func() {
		close(l.closed)
		l.mu.Lock()
		defer l.mu.Unlock()
		err = l.contents.file.Close()
	})
	return err
}

// Document returns a copy of the named document's data, or nil if there is no such document.
func (l *Log) Document(name string) []byte {
	for _, d := range l.contents.documents {
		if d.Name == name {
			return bytes.Clone(d.Data)
		}
	}
	return nil
}

// Append implements bus.Log. It writes nothing, and succeeds only if the archive already contains
// an identical record.
func (l *Log) Append(ctx context.Context, subject string, data []byte) error {
	if err := bus.CheckRecord(subject, data); err != nil {
		return err
	}
	r, err := l.read(ctx, subject)
	switch {
	case errors.Is(err, bus.ErrNone):
		return fmt.Errorf("append %s: %s is a read-only copy of a log", subject, l.contents.file.Name())
	case err != nil:
		return err
	case !bytes.Equal(r.Data, data):
		return fmt.Errorf("append %s: %w", subject, bus.ErrTaken)
	}
	return nil
}

// Get implements bus.Log.
func (l *Log) Get(ctx context.Context, subject string) ([]byte, error) {
	if err := bus.CheckSubject(subject); err != nil {
		return nil, err
	}
	r, err := l.read(ctx, subject)
	return r.Data, err
}

// Tail implements bus.Log. The file does not grow, so after the last head Tail calls caughtUp once
// and blocks until ctx is done or the log is closed.
func (l *Log) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	if err := bus.CheckFilter(filter); err != nil {
		return err
	}
	if last := l.contents.lastSeq(); after > last {
		return fmt.Errorf("tail %s after head %d, but the file ends at %d: %w", filter, after, last, bus.ErrRollback)
	}
	heads := l.contents.heads
	first := sort.Search(len(heads), func(i int) bool { return l.contents.records[heads[i]].seq > after })
	for _, subject := range heads[first:] {
		if !bus.Match(filter, subject) {
			continue
		}
		r, err := l.read(ctx, subject)
		if err != nil {
			return err
		}
		if err := record(r); err != nil {
			return err
		}
	}
	if err := l.checkUsable(ctx); err != nil {
		return err
	}
	if err := caughtUp(); err != nil {
		return err
	}
	select {
	case <-l.closed:
		return fmt.Errorf("tail %s: %w", filter, bus.ErrClosed)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// read returns the record under subject, or an error that wraps bus.ErrNone.
func (l *Log) read(ctx context.Context, subject string) (bus.Record, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.checkUsable(ctx); err != nil {
		return bus.Record{}, err
	}
	return l.contents.read(subject)
}

// checkUsable returns bus.ErrClosed if the log is closed, and ctx.Err() otherwise.
func (l *Log) checkUsable(ctx context.Context) error {
	select {
	case <-l.closed:
		return bus.ErrClosed
	default:
		return ctx.Err()
	}
}
