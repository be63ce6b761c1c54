// Package bustest contains the conformance tests for implementations of bus.Log.
//
// An implementation's own test calls [Run] with a function that starts an empty log. The tests
// never sleep. They wait for records and calls, and reach their time limit only if the log loses
// one.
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

// Members are the members who write to the log in the tests.
var Members = []string{"a", "b", "c", "d"}

// hang is the time after which a waiting test fails. A working log comes nowhere near it.
const hang = 60 * time.Second

// Factory gives access to one log, which is initially empty.
type Factory struct {
	// Open returns a new handle, as for another party of the session. It must be closed by the
	// test's cleanup.
	Open func(t *testing.T) bus.Log
	// Restart stops the log's store and starts it again. The tests do not use handles that were
	// opened before. Restart is nil if the store does not outlive its process.
	Restart func(t *testing.T)
}

// Run runs all tests. It calls start once for each test. start returns an empty log, and must
// register a cleanup for what it starts.
func Run(t *testing.T, start func(t *testing.T) Factory) {
	for _, c := range []struct {
		name string
		run  func(trial)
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
		t.Run(c.name, func(t *testing.T) { c.run(trial{t, start(t)}) })
	}
}

// trial is one test, with the log that was started for it.
type trial struct {
	*testing.T
	factory Factory
}

// open returns a new handle of the log.
func (t trial) open() bus.Log { return t.factory.Open(t.T) }

// limited returns a context that ends after the time limit.
func limited(t trial) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), hang)
	t.Cleanup(cancel)
	return ctx
}

// slot returns the subject of from's head in round i.
func slot(from string, i int) string {
	return fmt.Sprintf("risk.session.propagate.%d.all.%s.head", i, from)
}

// part returns the subject of a part of from's, for all.
func part(from string, i int) string {
	return fmt.Sprintf("risk.session.propagate.1.all.%s.%d", from, i)
}

// payload returns data that is different for each subject.
func payload(subject string) []byte { return []byte("data of " + subject) }

// blob returns size bytes that depend on seed and do not compress.
func blob(seed byte, size int) []byte {
	out := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(out) // never fails
	return out
}

// mustAppend appends data, and fails the test on an error.
func mustAppend(t trial, log bus.Log, subject string, data []byte) {
	t.Helper()
	if err := log.Append(limited(t), subject, data); err != nil {
		t.Fatalf("Append(%s) = %v", subject, err)
	}
}

// appendSlots appends from's slots first to last.
func appendSlots(t trial, log bus.Log, from string, first, last int) {
	t.Helper()
	for i := first; i <= last; i++ {
		mustAppend(t, log, slot(from, i), payload(slot(from, i)))
	}
}

// appendInTurns appends the slots 1 to last of several members, round by round.
func appendInTurns(t trial, log bus.Log, last int, members ...string) {
	t.Helper()
	for i := 1; i <= last; i++ {
		for _, from := range members {
			appendSlots(t, log, from, i, i)
		}
	}
}

// appendAside appends from's first n slots. Unlike appendSlots, it can run in a goroutine.
func appendAside(t trial, log bus.Log, from string, n int) {
	ctx := limited(t)
	for i := range n {
		subject := slot(from, i)
		if err := log.Append(ctx, subject, payload(subject)); err != nil {
			t.Errorf("Append(%s) = %v", subject, err)
		}
	}
}

// follower runs a Tail in the background and collects the calls of its callbacks.
type follower struct {
	t      trial
	events chan *bus.Record // nil for a call of caughtUp
	done   chan error       // Tail's result
	cancel context.CancelFunc
}

// follow starts a Tail, which ends with the test. When the buffer of events is full, its callbacks
// block.
func follow(t trial, log bus.Log, after uint64, filter string) *follower {
	ctx, cancel := context.WithCancel(limited(t))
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

// followAll follows all heads from the beginning.
func followAll(t trial, log bus.Log) *follower { return follow(t, log, 0, bus.Heads) }

// next returns the next event.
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

// caughtUp waits for a call of caughtUp, and fails if a record comes first.
func (f *follower) caughtUp() {
	f.t.Helper()
	if r := f.next(); r != nil {
		f.t.Fatalf("got the record %d %s, want caughtUp", r.Seq, r.Subject)
	}
}

// until returns the next n records, once Tail has caught up. It fails if there are more than n.
func (f *follower) until(n int) []bus.Record {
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

// stop ends the Tail, which must return the context's error.
func (f *follower) stop() {
	f.t.Helper()
	f.cancel()
	if err := <-f.done; !errors.Is(err, context.Canceled) {
		f.t.Fatalf("Tail = %v, want the context's error", err)
	}
}

// checkSlots fails unless records are from's slots first to last, in order, with increasing
// sequence numbers.
func checkSlots(t trial, records []bus.Record, from string, first, last int) {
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
