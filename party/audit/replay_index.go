package audit

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/schema"
)

// index holds the digests of all records in a file, or of one session's signed records on a live
// log. Records are hashed in the background while reading continues.
type index struct {
	buffers chan []byte // pool of record buffers; limits concurrent hashing
	hashing sync.WaitGroup

	mu      sync.Mutex
	records map[string]record // keyed by subject; complete once wait returns
}

// record is the index entry for one log record.
type record struct {
	sequence uint64     // log sequence number of a head; 0 for a part
	stored   time.Time  // when the server stored a head
	ref      schema.Ref // digest and size; the recipient is unset
}

func newIndex() *index {
	x := &index{records: make(map[string]record), buffers: make(chan []byte, runtime.GOMAXPROCS(0))}
	for range cap(x.buffers) {
		x.buffers <- nil
	}
	return x
}

// indexingLog is a log that indexes parts as they are read, so that they need not be fetched twice.
type indexingLog struct {
	bus.Log
	index *index
}

// Window implements bus.Remote.
func (l indexingLog) Window() (reads, writes int) { return bus.Window(l.Log) }

// Get implements bus.Log.
func (l indexingLog) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && !bus.Match(bus.Heads, subject) {
		err = l.index.Add(bus.Record{Subject: subject, Data: data})
	}
	return data, err
}

// readRest indexes the heads of session and any broadcast parts they list that are not yet indexed.
func (x *index) readRest(ctx context.Context, log bus.Log, session party.Session, timeout time.Duration) error {
	x.wait()
	defer x.wait()
	r := evidence.Reader{Log: log, Timeout: timeout}
	return r.Read(ctx, []party.Session{session}, x)
}

// Has implements evidence.Store.
func (x *index) Has(subject string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	_, there := x.records[subject]
	return there
}

// Add implements evidence.Store. It does not keep the record's data.
func (x *index) Add(r bus.Record) error {
	data := append((<-x.buffers)[:0], r.Data...)
	subject := strings.Clone(r.Subject)
	entry := record{sequence: r.Seq, stored: r.Time}
	x.hashing.Go(func() {
		entry.ref = schema.NewRef("", data)
		x.buffers <- data
		x.mu.Lock()
		defer x.mu.Unlock()
		x.records[subject] = entry
	})
	return nil
}

// wait blocks until all added records have been hashed.
func (x *index) wait() { x.hashing.Wait() }

// inSession reports whether subject belongs to session.
func inSession(subject string, session party.Session) bool {
	return strings.HasPrefix(subject, schema.Prefix(session.ID, session.Proto))
}

// subjects returns the subjects of a session's records, sorted.
func (x *index) subjects(session party.Session) []string {
	var list []string
	for subject := range x.records {
		if inSession(subject, session) {
			list = append(list, subject)
		}
	}
	slices.Sort(list)
	return list
}

// foreignSubject returns an indexed subject that belongs to none of the given sessions, or "".
func (x *index) foreignSubject(sessions []party.Session) string {
	for subject := range x.records {
		known := false
		for _, s := range sessions {
			known = known || inSession(subject, s)
		}
		if !known {
			return subject
		}
	}
	return ""
}
