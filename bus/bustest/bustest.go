// Package bustest contains the conformance tests for implementations of bus.Log.
//
// An implementation's test calls [Run] with a function that starts an empty log. The tests never
// sleep: they wait for records and callbacks, and time out only if the log fails to deliver one.
//
// This package is exported for riskprop's own tests. Programs should use [riskprop/party/riskprop].
package bustest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"riskprop/bus"
)

// Members lists the member names that the tests use as senders.
var Members = []string{"a", "b", "c", "d"}

// testTimeout bounds how long a test waits for the log. A working log responds much sooner.
const testTimeout = 60 * time.Second

// Factory gives access to one log, which is initially empty.
type Factory struct {
	// Open returns a new, independent handle to the log, as if for another party. It must register
	// a cleanup with t that closes the handle.
	Open func(t *testing.T) bus.Log
	// Restart stops and restarts the log's backing store. The tests do not reuse handles opened
	// before the restart. Restart is nil if the store is not persistent.
	Restart func(t *testing.T)
}

// Run runs the conformance tests, calling start once per test. start must create an empty log and
// register cleanups for any resources that it allocates.
func Run(t *testing.T, start func(t *testing.T) Factory) {
	for _, c := range []struct {
		name string
		run  func(fixture)
	}{
		{"write once", writeOnce},
		{"an identical repeat succeeds and stores nothing", identicalRepeat},
		{"data is copied", dataIsCopied},
		{"one writer of a subject wins", oneWriterWins},
		{"identical writers of a subject all win", identicalWritersWin},
		{"many writers of many subjects", manyWriters},
		{"get", get},
		{"parts have no place in the order", parts},
		{"sizes", sizes},
		{"invalid arguments", invalidArguments},
		{"ended context", endedContext},
		{"tail: caught up at once on an empty log", tailEmpty},
		{"tail: order, exactly once, then caught up", tailOrder},
		{"tail: filter", tailFilter},
		{"tail: after", tailAfter},
		{"tail: after the end is a rollback", tailAfterEnd},
		{"tail: wakes on new records", tailWakes},
		{"tail: during concurrent appends", tailDuringAppends},
		{"tail: two filters on one handle", tailTwoFilters},
		{"tail: the same filter twice on one handle", tailSameFilter},
		{"tail: an error of record", tailRecordError},
		{"tail: an error of caughtUp", tailCaughtUpError},
		{"tail: ended context", tailEndedContext},
		{"tail: again after it ended", tailAgain},
		{"tail: slow reader", tailSlowReader},
		{"tail: callbacks may use the log", tailReentrant},
		{"tail: large records", tailLarge},
		{"restart", restart},
		{"model", model},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(fixture{t, start(t)}) })
	}
}

// fixture pairs a running test with the Factory for its log.
type fixture struct {
	*testing.T
	factory Factory
}

// open returns a new handle to the log.
func (t fixture) open() bus.Log { return t.factory.Open(t.T) }

// timeoutContext returns a context that is cancelled after testTimeout or when the test ends.
func timeoutContext(t fixture) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	return ctx
}

// slot returns the subject of the given sender's head in round i.
func slot(from string, i int) string {
	return fmt.Sprintf("risk.session.propagate.%d.all.%s.head", i, from)
}

// part returns the subject of part i of the given sender's broadcast in round 1.
func part(from string, i int) string {
	return fmt.Sprintf("risk.session.propagate.1.all.%s.%d", from, i)
}

// payload returns data that is different for each subject.
func payload(subject string) []byte { return []byte("data of " + subject) }

// blob returns size bytes of incompressible pseudorandom data derived from seed.
func blob(seed byte, size int) []byte {
	out := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(out) // ChaCha8.Read never fails
	return out
}

// mustAppend appends data, and fails the test on an error.
func mustAppend(t fixture, log bus.Log, subject string, data []byte) {
	t.Helper()
	if err := log.Append(timeoutContext(t), subject, data); err != nil {
		t.Fatalf("Append(%s) = %v", subject, err)
	}
}

// appendSlots appends the given sender's heads for rounds first to last, inclusive.
func appendSlots(t fixture, log bus.Log, from string, first, last int) {
	t.Helper()
	for i := first; i <= last; i++ {
		mustAppend(t, log, slot(from, i), payload(slot(from, i)))
	}
}

// appendInTurns appends one head per member for each of the rounds 1 to last, in round order.
func appendInTurns(t fixture, log bus.Log, last int, members ...string) {
	t.Helper()
	for i := 1; i <= last; i++ {
		for _, from := range members {
			appendSlots(t, log, from, i, i)
		}
	}
}

// appendNonFatal appends the given sender's heads for rounds 0 to n-1. Unlike appendSlots, it does
// not call t.Fatalf, so it may run on any goroutine.
func appendNonFatal(t fixture, log bus.Log, from string, n int) {
	ctx := timeoutContext(t)
	for i := range n {
		subject := slot(from, i)
		if err := log.Append(ctx, subject, payload(subject)); err != nil {
			t.Errorf("Append(%s) = %v", subject, err)
		}
	}
}

// follower runs Tail in the background and queues an event for each callback.
type follower struct {
	t      fixture
	events chan *bus.Record // delivered records; a nil element represents a call to caughtUp
	done   chan error       // receives the error returned by Tail
	cancel context.CancelFunc
}

// follow runs Tail in a goroutine that is stopped when the test ends. The callbacks block while the
// event buffer is full.
func follow(t fixture, log bus.Log, after uint64, filter string) *follower {
	ctx, cancel := context.WithCancel(timeoutContext(t))
	f := &follower{t: t, events: make(chan *bus.Record, 4096), done: make(chan error, 1), cancel: cancel}
	report := func(r *bus.Record) error {
		select {
		case f.events <- r:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		f.done <- log.Tail(ctx, after, filter,
			func(r bus.Record) error { return report(&r) },
			func() error { return report(nil) })
	}()
	t.Cleanup(func() {
		cancel()
		<-finished
	})
	return f
}

// followAll starts a follower that reads all heads from the beginning of the log.
func followAll(t fixture, log bus.Log) *follower { return follow(t, log, 0, bus.Heads) }

// next waits for the next Tail callback and returns its record, or nil if the callback was
// caughtUp.
func (f *follower) next() *bus.Record {
	f.t.Helper()
	select {
	case r := <-f.events:
		return r
	case err := <-f.done:
		f.t.Fatalf("Tail returned early: %v", err)
	}
	return nil
}

// expectCaughtUp waits for Tail to call caughtUp, and fails the test if a record arrives first.
func (f *follower) expectCaughtUp() {
	f.t.Helper()
	if r := f.next(); r != nil {
		f.t.Fatalf("got the record %d %s, want caughtUp", r.Seq, r.Subject)
	}
}

// collect waits for n records followed by a call to caughtUp, and returns the records. It fails the
// test if more than n arrive.
func (f *follower) collect(n int) []bus.Record {
	f.t.Helper()
	var out []bus.Record
	for {
		r := f.next()
		switch {
		case r != nil:
			out = append(out, *r)
		case len(out) == n:
			return out
		}
		if len(out) > n {
			f.t.Fatalf("got the record %s after %d records, want no more", out[n].Subject, n)
		}
	}
}

// stop cancels the Tail call and checks that it returns context.Canceled.
func (f *follower) stop() {
	f.t.Helper()
	f.cancel()
	if err := <-f.done; !errors.Is(err, context.Canceled) {
		f.t.Fatalf("Tail = %v, want the context's error", err)
	}
}

// checkSlots checks that records are the given sender's heads for rounds first to last, in order
// and with increasing sequence numbers.
func checkSlots(t fixture, records []bus.Record, from string, first, last int) {
	t.Helper()
	if len(records) != last-first+1 {
		t.Fatalf("got %d records, want %d", len(records), last-first+1)
	}
	for i, r := range records {
		want := slot(from, first+i)
		if r.Subject != want || string(r.Data) != string(payload(want)) {
			t.Fatalf("record %d is %s with %d bytes, want %s", i, r.Subject, len(r.Data), want)
		}
		if i > 0 && r.Seq <= records[i-1].Seq {
			t.Fatalf("sequence number %d follows %d", r.Seq, records[i-1].Seq)
		}
	}
}
