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

// index has the digest of every record of a file, or of what members have signed of a session on a
// log. It computes them while the next records are read.
type index struct {
	buffers chan []byte // for the records that are being hashed
	hashing sync.WaitGroup

	mu      sync.Mutex
	records map[string]record // by subject; complete after wait
}

// record is what the index knows of a record.
type record struct {
	sequence uint64     // 0 for a part
	stored   time.Time  // of a head
	ref      schema.Ref // without the recipient
}

func newIndex() *index {
	x := &index{records: make(map[string]record), buffers: make(chan []byte, runtime.GOMAXPROCS(0))}
	for range cap(x.buffers) {
		x.buffers <- nil
	}
	return x
}

// indexed is a log that adds the parts that are read from it to an index, so that nobody has to
// read them again.
type indexed struct {
	bus.Log
	index *index
}

// Window implements bus.Remote.
func (l indexed) Window() (reads, writes int) { return bus.Window(l.Log) }

// Get implements bus.Log.
func (l indexed) Get(ctx context.Context, subject string) ([]byte, error) {
	data, err := l.Log.Get(ctx, subject)
	if err == nil && !bus.Match(bus.Heads, subject) {
		err = l.index.Add(bus.Record{Subject: subject, Data: data})
	}
	return data, err
}

// readRest reads the heads of a session, and those parts for all that they list and the index
// lacks.
func (x *index) readRest(ctx context.Context, log bus.Log, session party.Session, patience time.Duration) error {
	x.wait()
	defer x.wait()
	r := evidence.Reader{Log: log, Patience: patience}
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

// wait returns when all records are hashed.
func (x *index) wait() { x.hashing.Wait() }

// belongs reports whether a subject is that of a session.
func belongs(subject string, session party.Session) bool {
	return strings.HasPrefix(subject, schema.Prefix(session.ID, session.Proto))
}

// subjects returns the subjects of a session's records, sorted.
func (x *index) subjects(session party.Session) []string {
	var list []string
	for subject := range x.records {
		if belongs(subject, session) {
			list = append(list, subject)
		}
	}
	slices.Sort(list)
	return list
}

// foreign returns a subject that belongs to none of some sessions, or "".
func (x *index) foreign(sessions []party.Session) string {
	for subject := range x.records {
		known := false
		for _, s := range sessions {
			known = known || belongs(subject, s)
		}
		if !known {
			return subject
		}
	}
	return ""
}
