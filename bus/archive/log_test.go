package archive_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
)

func open(t *testing.T, path string) *archive.Log {
	t.Helper()
	log, err := archive.Open(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	return log
}

func TestGet(t *testing.T) {
	log := open(t, write(t, sample()))
	for _, r := range sample().records {
		if data, err := log.Get(t.Context(), r.Subject); err != nil || !slices.Equal(data, r.Data) {
			t.Errorf("Get(%s) = %q, %v", r.Subject, data, err)
		}
	}
	if data, err := log.Get(t.Context(), "missing"); !errors.Is(err, bus.ErrNone) || data != nil {
		t.Errorf("Get of nothing = %q, %v", data, err)
	}
	if _, err := log.Get(t.Context(), "*"); !errors.Is(err, bus.ErrInvalid) {
		t.Errorf("Get of a filter = %v", err)
	}
	if log.Document("missing") != nil {
		t.Error("there is a document that nobody wrote")
	}
}

func TestAppend(t *testing.T) {
	path := write(t, sample())
	log := open(t, path)
	r := sample().records[0]
	if err := log.Append(t.Context(), r.Subject, r.Data); err != nil {
		t.Errorf("the same record: %v", err)
	}
	if err := log.Append(t.Context(), r.Subject, []byte("x")); !errors.Is(err, bus.ErrTaken) {
		t.Errorf("other data: %v", err)
	}
	if err := log.Append(t.Context(), r.Subject, nil); !errors.Is(err, bus.ErrInvalid) {
		t.Errorf("no data: %v", err)
	}
	if err := log.Append(t.Context(), "new", []byte("x")); err == nil || !strings.Contains(err.Error(), path+" is a read-only copy of a log") {
		t.Errorf("a new record: %v", err)
	}
}

// Tail delivers the matching heads, then blocks until its context is cancelled.
func TestTail(t *testing.T) {
	log := open(t, write(t, sample()))
	for _, c := range []struct {
		after  uint64
		filter string
		want   []uint64
	}{
		{0, bus.Heads, []uint64{3, 4, 1e12}}, {0, "risk.s.*.*.all.*.head", []uint64{3}}, {3, "risk.s.*.*.all.*.head", nil},
		{3, bus.Heads, []uint64{4, 1e12}}, {4, bus.Heads, []uint64{1e12}}, {5, bus.Heads, []uint64{1e12}}, {1e12, bus.Heads, nil},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		var got []uint64
		ends := 0
		record := func(r bus.Record) error {
			data, err := log.Get(ctx, r.Subject) // a callback may use the log
			if !slices.Equal(data, r.Data) {
				t.Errorf("Tail has %q for %s, and Get %q", r.Data, r.Subject, data)
			}
			got = append(got, r.Seq)
			return err
		}
		err := log.Tail(ctx, c.after, c.filter, record, func() error { ends++; cancel(); return nil })
		if err != context.Canceled || !slices.Equal(got, c.want) || ends != 1 {
			t.Errorf("Tail of %s after %d = %v after %v and %d ends, want %v", c.filter, c.after, err, got, ends, c.want)
		}
	}
}

func TestTailFails(t *testing.T) {
	log := open(t, write(t, sample()))
	failed := errors.New("failed")
	fail, pass := func(bus.Record) error { return failed }, func(bus.Record) error { return nil }
	end := func() error { return failed }
	if err := log.Tail(t.Context(), 0, bus.Heads, fail, nil); err != failed {
		t.Errorf("record fails: %v", err)
	}
	if err := log.Tail(t.Context(), 0, bus.Heads, pass, end); err != failed {
		t.Errorf("caughtUp fails: %v", err)
	}
	if err := log.Tail(t.Context(), 1e12+1, bus.Heads, pass, end); !errors.Is(err, bus.ErrRollback) {
		t.Errorf("after the end: %v", err)
	}
	for _, filter := range []string{"", "parts", "risk.*.*.*.all.*.*"} {
		if err := log.Tail(t.Context(), 0, filter, pass, end); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("the filter %q: %v", filter, err)
		}
	}
}

func TestClose(t *testing.T) {
	log := open(t, write(t, sample()))
	tail := log.Tail(t.Context(), 1e12, bus.Heads, nil, log.Close) // close the log once Tail has caught up
	_, get := log.Get(t.Context(), "parts")
	for call, err := range map[string]error{
		"running Tail": tail,
		"Tail":         log.Tail(t.Context(), 0, bus.Heads, nil, nil),
		"Get":          get,
		"Append":       log.Append(t.Context(), "parts", []byte("x")),
	} {
		if !errors.Is(err, bus.ErrClosed) {
			t.Errorf("%s = %v, want ErrClosed", call, err)
		}
	}
	if err := log.Close(); err != nil {
		t.Errorf("Close again = %v", err)
	}
}

// Open stops at the first error from its callback and returns it.
func TestOpenReturnsCallbackError(t *testing.T) {
	failed, calls := errors.New("failed"), 0
	_, err := archive.Open(write(t, sample()), func(bus.Record) error { calls++; return failed })
	if err != failed || calls != 1 {
		t.Errorf("Open = %v after %d calls", err, calls)
	}
}

// Get must report ErrDamaged if the file is overwritten while it is open.
func TestChangedFile(t *testing.T) {
	path := write(t, sample())
	log := open(t, path)
	if err := os.WriteFile(path, mustReadFile(t, write(t, contents{records: sample().records[1:]})), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, r := range sample().records {
		if data, err := log.Get(t.Context(), r.Subject); !errors.Is(err, archive.ErrDamaged) || data != nil {
			t.Errorf("Get(%s) = %q, %v", r.Subject, data, err)
		}
	}
}
