package jet_test

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
)

// hosted is a test deployment for the members alice and bob, who have separate NATS accounts.
type hosted struct {
	*servertest.Site
	t *testing.T
}

// newHosted starts servers without creating a log. limits sets the JetStream limits of the log's
// account.
func newHosted(t *testing.T, servers int, limits string) hosted {
	h := hosted{servertest.New(t, servers, false, "alice", "bob"), t}
	h.setLimits(limits)
	for i := range servers {
		h.Start(t, i)
	}
	return h
}

func (h hosted) setLimits(limits string) {
	h.Edit = strings.NewReplacer("jetstream: enabled", "jetstream: {"+limits+"}").Replace
	if h.Servers[0] != nil {
		h.must(h.Servers[0].Reload(h.Write(h.t, 0)))
	}
}

func (h hosted) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h hosted) operator() *jet.Conn {
	nc, err := jet.Dial(h.t.Context(), h.URLs(), h.Credentials(servertest.Operator))
	h.must(err)
	h.t.Cleanup(nc.Close)
	return nc
}

func (h hosted) prepare(quota int64) error {
	log := h.Log()
	log.Quota = quota
	return jet.Prepare(h.t.Context(), h.operator(), log)
}

// eventually polls until done reports true.
func (h hosted) eventually(done func() bool) {
	h.t.Helper()
	for ticks, end := time.Tick(50*time.Millisecond), time.Now().Add(time.Minute); !done(); <-ticks {
		if time.Now().After(end) {
			h.t.Fatal("timed out")
		}
	}
}

// Prepare reports an insufficient account limit before creating anything, and accepts the smallest
// sufficient value.
func TestAccountLimits(t *testing.T) {
	t.Parallel()
	for setting, values := range map[string][2]string{
		"max_streams":           {"4", "5"},
		"max_consumers":         {"2", "3"},
		"max_file":              {"334217728", "334217729"},
		"disk_max_stream_bytes": {"99999999", "100000000"},
	} {
		h := newHosted(t, 1, setting+": "+values[0])
		err := h.prepare(1e8)
		p, _ := errors.AsType[*jet.Problem](err)
		if !errors.Is(err, jet.ErrLimit) || !strings.Contains(p.Remedy, setting) || !strings.Contains(p.Cause, values[1]) {
			t.Errorf("%s: %v", setting, err)
		}
		if states, err := jet.Check(t.Context(), h.operator(), h.Log()); len(states) > 0 || !errors.Is(err, bus.ErrNone) {
			t.Errorf("%s: %v, %v", setting, states, err)
		}
		h.setLimits(setting + ": " + values[1])
		h.must(h.prepare(1e8))
		h.must(h.prepare(1e8))
	}
}

func TestWriterWaitsForTheAccount(t *testing.T) {
	t.Parallel()
	h := newHosted(t, 1, "max_file: 100000")
	h.must(h.prepare(0))
	alice, done := h.Open(t, "alice"), make(chan error, 1)
	h.must(alice.Append(t.Context(), "risk.s.keygen.0.all.alice.0", make([]byte, 60_000)))
	go func() { done <- alice.Append(t.Context(), "risk.s.keygen.0.all.alice.1", make([]byte, 60_000)) }()
	h.eventually(func() bool {
		outage, _ := alice.Outage()
		return errors.Is(outage.Err, jet.ErrLimit) || len(done) > 0
	})
	if p, ok := errors.AsType[*jet.Problem](jet.CheckAccount(t.Context(), h.operator(), h.Log())); !ok || p.Warning {
		t.Errorf("CheckAccount = %v", p)
	}
	h.setLimits("max_file: 10MB")
	h.must(<-done)
	h.must(jet.CheckAccount(t.Context(), h.operator(), h.Log()))
}

func TestSizeOfTheCommonStream(t *testing.T) {
	t.Parallel()
	const share = 256 << 20
	h := newHosted(t, 1, "")
	js, err := jetstream.New(h.operator())
	h.must(err)
	common := func() jetstream.StreamConfig {
		s, err := js.Stream(t.Context(), servertest.Stream)
		h.must(err)
		return s.CachedInfo().Config
	}
	prepare := func(want int64) {
		t.Helper()
		if h.must(h.prepare(1e6)); common().MaxBytes != want {
			t.Fatalf("size %d, want %d", common().MaxBytes, want)
		}
	}
	prepare(-1)
	h.setLimits("max_bytes_required: true, disk_max_stream_bytes: 100MB")
	prepare(100 << 20)
	h.setLimits("max_bytes_required: true")
	prepare(2 * share)
	h.Join(t, "charlie")
	prepare(3 * share)

	// After alice fills the common stream, Watch enlarges it so that bob's head fits.
	small := common()
	small.MaxBytes = 55_000
	_, err = js.UpdateStream(t.Context(), small)
	h.must(err)
	h.must(h.Open(t, "alice").Append(t.Context(), "risk.s.keygen.0.all.alice.head", make([]byte, 50_000)))
	h.Settle(t)
	h.must(h.Open(t, "bob").Append(t.Context(), "risk.s.keygen.0.all.bob.head", make([]byte, 50_000)))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err = jet.Watch(ctx, h.operator(), h.Log(), func(all map[string]jet.Progress, _ bool, _ error) {
		if all["bob"].Taken == 1 {
			cancel()
		}
	})
	if !errors.Is(err, context.Canceled) || common().MaxBytes != 3*share {
		t.Errorf("size %d: %v", common().MaxBytes, err)
	}
}

// A small max_payload causes only a warning, but appending a record that exceeds it fails.
func TestMaxPayload(t *testing.T) {
	t.Parallel()
	// Test the server's limit, then the account's.
	for _, setting := range []string{`(?m)(^max_payload:) \d+`, `(, max_payload:) \d+`} {
		h := hosted{servertest.New(t, 1, false, "alice", "bob"), t}
		h.Edit = func(text string) string { return regexp.MustCompile(setting).ReplaceAllString(text, "$1 10064") }
		h.StartAll(t)
		alice := h.Open(t, "alice")
		if p := alice.CheckServer(10_001); len(p) != 1 || !p[0].Warning || len(alice.CheckServer(10_000)) > 0 {
			t.Errorf("%s: %v", setting, p)
		}
		h.must(alice.Append(t.Context(), "risk.s.keygen.0.all.alice.0", make([]byte, 10_000)))
		if err := alice.Append(t.Context(), "risk.s.keygen.0.all.alice.1", make([]byte, 10_064)); !errors.Is(err, jet.ErrLimit) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}

// After max_connections is lowered, both disconnected and newly connecting clients get ErrCrowded.
func TestConnectionLimits(t *testing.T) {
	t.Parallel()
	// Test the server's limit, then the account's.
	for _, setting := range []string{`(?m)(^max_connections:) \d+`, `(\{max_connections:) \d+`} {
		h := hosted{servertest.New(t, 1, true, "alice", "bob"), t}
		h.Start(t, 0)
		logs := []*jet.Log{h.Open(t, "alice"), h.Open(t, "alice")}
		h.Edit = func(text string) string { return regexp.MustCompile(setting).ReplaceAllString(text, "$1 1") }
		h.must(h.Servers[0].Reload(h.Write(t, 0)))
		h.eventually(func() bool {
			return slices.ContainsFunc(logs, func(l *jet.Log) bool {
				outage, _ := l.Outage()
				return errors.Is(outage.Err, jet.ErrCrowded)
			})
		})
		h.eventually(func() bool { // the server's refusal can get lost when it closes the connection
			nc, err := jet.Dial(t.Context(), h.URLs(), h.Credentials("alice"))
			nc.Close()
			return errors.Is(err, jet.ErrCrowded)
		})
	}
}

// When Prepare rejects a quota as too large, the quota suggested in its error works.
func TestSuggestedQuotaFits(t *testing.T) {
	t.Parallel()
	h := newHosted(t, 1, "max_file: 500000000")
	cfg := jet.LogConfig{Name: "R", Members: []string{"alice", "bob"}, Quota: 1e9}
	err := jet.Prepare(t.Context(), h.operator(), cfg)
	if err == nil || !strings.Contains(err.Error(), "--quota 0.18)") {
		t.Fatal(err)
	}
	cfg.Quota = 0.19e9
	wantLimit(t, jet.Prepare(t.Context(), h.operator(), cfg), "max_file")
	cfg.Quota = 0.18e9
	if err := jet.Prepare(t.Context(), h.operator(), cfg); err != nil {
		t.Error(err)
	}
}
