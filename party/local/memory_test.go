package local

import (
	"context"
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/node"
	"riskprop/schema"
)

// owningLog returns a consortium that owns its log.
func owningLog(t *testing.T) *Consortium {
	t.Helper()
	c, err := Start(t.Context(), banks, client.Hooks{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// smallRun returns the manifest of a run on the result of [ledgers].
func smallRun(t *testing.T, alertShare float64) *schema.PropagateManifest {
	t.Helper()
	p := smallParams
	p.Delta, p.MaxUnmatched, p.AlertShare = []float64{0.5, 0.5}, 1, alertShare
	m, err := p.Propagate(1)
	if err != nil {
		t.Fatal(err)
	}
	return &m
}

// privateRounds returns the rounds of which store holds private parts, in order.
func privateRounds(store *mem.Store) (rounds []int) {
	for _, r := range store.Records() {
		if slot, _ := schema.ParseSubject(r.Subject); slot.To != schema.All && r.Data != nil {
			rounds = append(rounds, slot.Round)
		}
	}
	slices.Sort(rounds)
	return slices.Compact(rounds)
}

func TestDiscardPrivate(t *testing.T) {
	for _, test := range []struct {
		to   string
		err  error
		kept bool
	}{
		{"bob", nil, false},
		{"alice", nil, false},
		{"bob", errDisk, true}, // the recipient may read it again
		{schema.All, nil, true},
		{auditorName, nil, true}, // a bank may have the auditor's name
	} {
		c := owningLog(t)
		slot := schema.Slot{Session: "s", Proto: schema.Propagate, To: test.to, From: "alice"}
		log := c.store.Open(nil)
		if err := log.Append(t.Context(), slot.Subject(), []byte{1}); err != nil {
			t.Fatal(err)
		}
		c.discardPrivate(bus.Record{Subject: slot.Subject()}, schema.Event{Slot: slot}, test.err)
		if _, err := log.Get(t.Context(), slot.Subject()); (err == nil) != test.kept {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// While scores are sent, the log holds the private messages of at most two rounds, and at the end
// none. Discarding them changes neither the scores nor the audit's verdict.
func TestLogHoldsOnlyCurrentPrivateMessages(t *testing.T) {
	for _, alertShare := range []float64{0, 1} {
		c := owningLog(t)
		var mu sync.Mutex
		most := 0
		c.Observe = func(e node.Event) {
			mu.Lock()
			defer mu.Unlock()
			if e.Kind == node.Sent && strings.HasPrefix(e.Name, "scores.") {
				most = max(most, len(privateRounds(c.store)))
			}
		}
		got, err := c.Propagate(t.Context(), smallRun(t, alertShare), ledgers(t))
		if err != nil {
			t.Fatal(err)
		}
		if left := privateRounds(c.store); most < 1 || most > 2 || len(left) > 0 {
			t.Errorf("alert share %v: the log held up to %d rounds, and %v at the end", alertShare, most, left)
		}

		want, err := inMemory(t, nil).Propagate(t.Context(), smallRun(t, alertShare), ledgers(t))
		if err != nil {
			t.Fatal(err)
		}
		for i := range want {
			if len(want[i].Scores) == 0 || !reflect.DeepEqual(got[i].Scores, want[i].Scores) {
				t.Errorf("alert share %v: scores %v, want %v", alertShare, got[i].Scores, want[i].Scores)
			}
		}

		path := filepath.Join(t.TempDir(), "run.rplog")
		if err := c.WriteEvidence(t.Context(), path); err != nil {
			t.Fatal(err)
		}
		report, err := audit.Verify(t.Context(), audit.Options{Files: []string{path}})
		if err != nil || len(report.Sessions) != 1 || !report.Sessions[0].Holds {
			t.Errorf("alert share %v: audit: %+v, %v", alertShare, report, err)
		}
	}
}

func TestMembersTakeTurnsSendingScores(t *testing.T) {
	c := owningLog(t)
	var sending, sent atomic.Int32
	c.Observe = func(e node.Event) {
		if e.Kind == node.Sent && strings.HasPrefix(e.Name, "scores.") {
			if sending.Add(1) > 1 {
				t.Errorf("several members are sending in %s", e.Name)
			}
			time.Sleep(10 * time.Millisecond) // give the others time to overlap
			sending.Add(-1)
			sent.Add(1)
		}
	}
	if _, err := c.Propagate(t.Context(), smallRun(t, 0), ledgers(t)); err != nil || sent.Load() != 6 {
		t.Errorf("%d turns, want 6; %v", sent.Load(), err)
	}
}

// A session that is cancelled during a member's turn cannot be resumed, and must say why instead of
// waiting for its parts. A new session is not affected.
func TestSessionAfterCancellation(t *testing.T) {
	c := owningLog(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.Observe = func(e node.Event) {
		if e.Kind == node.Sent && e.Name == "scores.0.1" {
			cancel()
		}
	}
	m := smallRun(t, 0)
	if _, err := c.Propagate(ctx, m, ledgers(t)); !errors.Is(err, context.Canceled) {
		t.Fatalf("cancelled session: %v", err)
	}
	if _, err := c.Propagate(t.Context(), m, ledgers(t)); err == nil || !strings.Contains(err.Error(), "discarded") {
		t.Errorf("resumed session: %v", err)
	}
	m.Session = "second"
	if _, err := c.Propagate(t.Context(), m, ledgers(t)); err != nil {
		t.Errorf("new session: %v", err)
	}
}
