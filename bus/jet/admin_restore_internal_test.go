package jet

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
)

// sendSnapshot retries the first chunk until the subject has a subscriber, without reordering
// chunks.
func TestRestoreWaitsForTheSubscriber(t *testing.T) {
	nc := ConnectBare(t)
	snapshot := make([]byte, 3*chunkSize)
	rand.Read(snapshot) // never fails
	var chunks []byte
	received, refusals := make(chan []byte, 1), 2
	_, err := nc.Subscribe("chunks", func(m *nats.Msg) {
		reply := new(nats.Msg)
		switch refusals--; {
		case refusals >= 0:
			reply.Header = nats.Header{statusHeader: {"503"}} // NATS "no responders" status
		case len(m.Data) == 0:
			received <- chunks
			reply.Data = []byte("{}")
		default:
			chunks = append(chunks, m.Data...)
		}
		_ = m.RespondMsg(reply) // a lost reply makes sendSnapshot fail
	})
	if err != nil {
		t.Fatal(err)
	}
	o, err := newOperator(t.Context(), nc, LogConfig{Name: "RISK"})
	if err != nil {
		t.Fatal(err)
	}
	if err := o.sendSnapshot(t.Context(), "chunks", bytes.NewReader(snapshot), func(int64) {}); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(<-received, snapshot) {
		t.Error("the server received a different snapshot")
	}
}

// A restore is retried a limited number of times if the server cannot create the stream's
// directory.
func TestRestoreRacesWithCleanup(t *testing.T) {
	const refusal = `{"error":{"code":500,"err_code":10062,"description":"could not create storage directory"}}`
	for failures, ok := range map[int]bool{1: true, 100: false} {
		attempts := 0
		err := restoreAgainst(t, func(request bool) string {
			if request {
				attempts++
			} else if attempts <= failures {
				return refusal
			}
			return ""
		})
		if (err == nil) != ok {
			t.Errorf("after %d failures: %v", failures, err)
		}
	}
}

// A stream that the server created but could not purge is deleted before the next attempt.
func TestRestoreRacesWithListing(t *testing.T) {
	const refusal = `{"error":{"code":500,"err_code":10062,"description":"restore failed: error purging stream"}}`
	var calls []bool
	err := restoreAgainst(t, func(request bool) string {
		calls = append(calls, request)
		if len(calls) == 2 {
			return refusal
		}
		return ""
	})
	// The calls are a request, a chunk and the deletion, and then a request, a chunk and its end.
	if want := []bool{true, false, false, true, false, false}; err != nil || !slices.Equal(calls, want) {
		t.Errorf("calls %v, want %v: %v", calls, want, err)
	}
}

// A restore is retried while cluster peers are unknown or offline, but fails if storage is
// insufficient.
func TestRestoreWaitsForPeers(t *testing.T) {
	const refusal = `{"error":{"code":400,"err_code":10005,"description":"no suitable peers for placement%s"}}`
	for reason, waits := range map[string]bool{"": true, ", peer offline": true, ", insufficient storage": false} {
		refusals := 2
		err := restoreAgainst(t, func(request bool) string {
			if request && refusals > 0 {
				refusals--
				return fmt.Sprintf(refusal, reason)
			}
			return ""
		})
		if (err == nil) != waits {
			t.Errorf("%q: %v", reason, err)
		}
	}
}

// restoreAgainst restores a stream to a fake server. The server calls refuse for the initial
// request and each chunk; refuse returns an error reply, or "" to accept.
func restoreAgainst(t *testing.T, refuse func(request bool) string) error {
	t.Helper()
	nc := ConnectBare(t)
	_, err := nc.Subscribe(DefaultAPIPrefix+".STREAM.>", func(m *nats.Msg) {
		const accepted = `{"deliver_subject":"` + DefaultAPIPrefix + `.STREAM.chunks"}`
		reply := cmp.Or(refuse(strings.HasSuffix(m.Subject, ".RESTORE.RISK")), accepted)
		_ = m.Respond([]byte(reply)) // a lost reply shows up as an error in restore
	})
	if err != nil {
		t.Fatal(err)
	}
	o, err := newOperator(t.Context(), nc, LogConfig{Name: "RISK"})
	if err != nil {
		t.Fatal(err)
	}
	saved := Saved{Name: "RISK", Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader("x")), nil }}
	return o.restore(t.Context(), saved, func(int64) {})
}
