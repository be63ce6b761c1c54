package jet_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
)

func TestConfigIsChecked(t *testing.T) {
	for name, cfg := range map[string]jet.Config{
		"no stream":      {Party: "a"},
		"stream of two":  {Stream: "a.b", Party: "a"},
		"no party":       {Stream: "S"},
		"wildcard party": {Stream: "S", Party: "*"},
		"RetryFor":       {Stream: "S", Party: "a", RetryFor: -1},
		"ReplicaLag":     {Stream: "S", Party: "a", ReplicaLag: -1},
	} {
		if _, err := jet.New(t.Context(), nil, cfg); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("%s: New = %v, want ErrInvalid", name, err)
		}
	}
}

func TestSubjectsOutsideTheStreamAreRefusedAtOnce(t *testing.T) {
	log := newSite(t).open(t)
	for _, s := range []string{"risk.s.p.1.all.a", "risk.s.p.1.all.a.0.0", "other.s.p.1.all.a.0"} {
		if err := log.Append(t.Context(), s, []byte("x")); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Append(%s) = %v, want ErrInvalid", s, err)
		}
		if _, err := log.Get(t.Context(), s); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Get(%s) = %v, want ErrInvalid", s, err)
		}
		if err := log.Tail(t.Context(), 0, s, nil, nil); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("Tail(%s) = %v, want ErrInvalid", s, err)
		}
	}
}

func TestClosedConnection(t *testing.T) {
	s := newSite(t)
	nc := s.connect(t, "a")
	log := s.handle(t, nc, jet.Config{Stream: stream, Party: "a"})
	x := tail(t, log)
	<-x.caughtUp
	nc.Close()
	_, get := log.Get(t.Context(), slot(1))
	_, open := jet.New(t.Context(), nc, jet.Config{Stream: stream, Party: "a"})
	for call, err := range map[string]error{
		"running Tail": <-x.done,
		"Tail":         log.Tail(t.Context(), 0, bus.Heads, nil, nil),
		"Append":       log.Append(t.Context(), slot(1), []byte("x")),
		"Get":          get,
		"New":          open,
	} {
		if !errors.Is(err, bus.ErrClosed) {
			t.Errorf("%s = %v, want ErrClosed", call, err)
		}
	}
}

// A missing stream is indistinguishable from a leaderless cluster, since neither responds. Calls
// therefore fail only after RetryFor.
func TestRetriesEnd(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	log := s.handle(t, s.connect(t, "a"), jet.Config{Stream: "NONE", Party: "a", RetryFor: time.Second})
	if _, err := log.Get(t.Context(), slot(1)); !errors.Is(err, nats.ErrNoResponders) {
		t.Errorf("Get = %v, want no responders", err)
	}
	if err := log.Tail(t.Context(), 0, bus.Heads, nil, nil); !errors.Is(err, nats.ErrNoResponders) {
		t.Errorf("Tail = %v, want no responders", err)
	}
	auditor := s.handle(t, s.connect(t, "x"), jet.Config{Stream: "NONE", Party: "x", Auditor: true, RetryFor: time.Second})
	if err := auditor.Tail(t.Context(), 0, bus.Heads, nil, nil); !errors.Is(err, context.DeadlineExceeded) ||
		!strings.Contains(err.Error(), "the log NONE does not respond") {
		t.Errorf("Tail of an auditor = %v", err)
	}
	s.stop()
	err := log.Append(t.Context(), slot(1), []byte("x"))
	if !errors.Is(err, nats.ErrReconnectBufExceeded) && !errors.Is(err, context.DeadlineExceeded) &&
		!errors.Is(err, nats.ErrDisconnected) {
		t.Errorf("Append to a server that is down = %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Millisecond)
	defer cancel()
	if err := log.Append(ctx, slot(1), []byte("x")); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Append = %v, want the context's error", err)
	}
}

// Append does not retry a record that the server rejects as too large.
func TestOversizedRecordIsNotRetried(t *testing.T) {
	s := newSite(t)
	setMaxHeadSize(t, s.connect(t, "operator"), 1000)
	err := s.open(t).Append(t.Context(), slot(1), make([]byte, 5000))
	if !errors.Is(err, jetstream.ErrStreamMessageExceedsMaximum) {
		t.Fatalf("Append = %v, want the server's refusal", err)
	}
}

// setMaxHeadSize sets the message size limit of member a's heads stream, and gives the stream a
// description.
func setMaxHeadSize(t *testing.T, operator *nats.Conn, size int32) {
	t.Helper()
	js, err := jetstream.New(operator)
	if err != nil {
		t.Fatal(err)
	}
	heads, err := js.Stream(t.Context(), jet.HeadsStream(stream, "a"))
	if err != nil {
		t.Fatal(err)
	}
	changed := heads.CachedInfo().Config
	changed.MaxMsgSize, changed.Description = size, "of a"
	if _, err := js.UpdateStream(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
}

// A member that exhausts its quota sees an ErrFull outage, and resumes writing once the quota is
// raised. Other members are unaffected.
func TestQuota(t *testing.T) {
	s := newSite(t)
	operator := s.connect(t, "operator")
	limited := testLogConfig
	limited.Quota = 1 << 20
	if err := jet.Prepare(t.Context(), operator, limited); err != nil {
		t.Fatal(err)
	}
	log := s.handle(t, s.connect(t, "a"), jet.Config{Stream: stream, Party: "a", RetryFor: jet.Forever})
	part := func(from string, i int) string { return fmt.Sprintf("risk.s.p.0.all.%s.%d", from, i) }
	for i := range 3 {
		if err := log.Append(t.Context(), part("a", i), random(300<<10)); err != nil {
			t.Fatal(err)
		}
	}
	full := make(chan error, 1)
	go func() { full <- log.Append(t.Context(), part("a", 3), random(300<<10)) }()
	waitUntil(t, func() bool {
		outage, out := log.Outage()
		return out && errors.Is(outage.Err, jet.ErrFull)
	})
	if err := s.open(t).Append(t.Context(), part("b", 0), random(300<<10)); err != nil {
		t.Error(err)
	}
	limited.Quota = 2 << 20
	if err := jet.Prepare(t.Context(), operator, limited); err != nil {
		t.Fatal(err)
	}
	if err := <-full; err != nil {
		t.Error(err)
	}
}

func TestWaitingAppendsEndWithTheirContext(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	log := s.open(t)
	s.stop()
	ctx, cancel := context.WithCancel(t.Context())
	const callers = 50
	done := make(chan error, callers)
	for i := range callers {
		go func() { done <- log.Append(ctx, slot(i), []byte("x")) }()
	}
	cancel()
	for range callers {
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Append = %v, want the context's error", err)
		}
	}
}
