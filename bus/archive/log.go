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
)

// Log is a file as a log that takes no records. It keeps an index in memory, of about 200 bytes for
// each record, and reads the records from the file. It is safe for concurrent use.
type Log struct {
	mu       sync.Mutex // for reading records
	contents *contents
	closed   chan struct{}
	once     sync.Once
}

var _ bus.Log = (*Log)(nil)

// Open reads a whole file and returns it as a log. On the way it calls each for every record, in
// the file's order, unless each is nil. The next record overwrites the data of the last, so each
// must copy what it wants to keep. If each fails, Open returns its error unchanged. Only when Open
// returns it is known that the file is sound to its end.
//
// If the file can be read but is not sound, the error wraps ErrDamaged. It names the first entry
// that is wrong, by its position in the list of tar tzf.
func Open(path string, each func(bus.Record) error) (*Log, error) {
	log, err := Salvage(path, each)
	if log != nil && err != nil {
		log.Close() // it was only read
		return nil, err
	}
	return log, err
}

// Salvage is [Open], except that with ErrDamaged it also returns a log, which has the entries before
// the damage.
func Salvage(path string, each func(bus.Record) error) (*Log, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	contents := newContents(file)
	err = contents.scan(each)
	if err != nil && !errors.Is(err, ErrDamaged) {
		file.Close() // it was only read
		return nil, err
	}
	return &Log{contents: contents, closed: make(chan struct{})}, err
}

// Close closes the file. Running Tails and all later calls return an error that wraps
// bus.ErrClosed.
func (l *Log) Close() (err error) {
	l.once.Do(func() {
		close(l.closed)
		l.mu.Lock()
		defer l.mu.Unlock()
		err = l.contents.file.Close()
	})
	return err
}

// Document returns a document, or nil if there is none with this name.
func (l *Log) Document(name string) []byte {
	for _, d := range l.contents.documents {
		if d.Name == name {
			return bytes.Clone(d.Data)
		}
	}
	return nil
}

// Append implements bus.Log. It succeeds if the file holds the same record already, and otherwise
// fails.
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
// and waits for ctx to end.
func (l *Log) Tail(ctx context.Context, after uint64, filter string,
	record func(bus.Record) error, caughtUp func() error,
) error {
	if err := bus.CheckFilter(filter); err != nil {
		return err
	}
	if last := l.contents.last(); after > last {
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
	if err := l.usable(ctx); err != nil {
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
	if err := l.usable(ctx); err != nil {
		return bus.Record{}, err
	}
	return l.contents.read(subject)
}

// usable returns ErrClosed after Close, and otherwise ctx's error.
func (l *Log) usable(ctx context.Context) error {
	select {
	case <-l.closed:
		return bus.ErrClosed
	default:
		return ctx.Err()
	}
}
