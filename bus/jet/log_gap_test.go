package jet_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/partytest/long"
)

// flipBitOfHead damages head i in the store of the common stream.
func flipBitOfHead(t *testing.T, store string, i int) {
	t.Helper()
	blocks, err := filepath.Glob(filepath.Join(store, "jetstream", "*", "streams", stream, "msgs", "1.blk"))
	if err != nil || len(blocks) != 1 {
		t.Fatalf("blocks %v, %v", blocks, err)
	}
	data, err := os.ReadFile(blocks[0])
	if err != nil {
		t.Fatal(err)
	}
	data[bytes.LastIndex(data, []byte(slot(i)))] ^= 1
	if err := os.WriteFile(blocks[0], data, 0o600); err != nil {
		t.Fatal(err)
	}
}

// If the server skips a damaged message, Tail reports its sequence number and delivers nothing
// after it.
func TestTailReportsDamagedMessage(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	var cases sync.WaitGroup
	defer cases.Wait()
	for _, damaged := range []int{1, 3, 5} {
		s := newSite(t)
		write(t, s.open(t), 1, 5)
		if err := jet.Settle(t.Context(), s.connect(t, "operator"), testLogConfig); err != nil {
			t.Fatal(err)
		}
		s.stop()
		flipBitOfHead(t, s.dir, damaged)
		s.start(t)
		log := s.handle(t, s.connect(t, "b"), jet.Config{Stream: stream, Party: "b", RetryFor: time.Second})
		cases.Go(func() {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			got := 0
			err := log.Tail(ctx, 0, bus.Heads, func(bus.Record) error { got++; return nil }, func() error {
				return errors.New("caught up with a partial log")
			})
			if !errors.Is(err, jet.ErrDamaged) || got != damaged-1 || !strings.Contains(err.Error(), fmt.Sprintf("message %d ", damaged)) {
				t.Errorf("message %d is damaged: %d heads, %v", damaged, got, err)
			}
			if outage, _ := log.Outage(); !errors.Is(outage.Err, jet.ErrDamaged) {
				t.Errorf("message %d is damaged: outage %v", damaged, outage.Err)
			}
		})
	}
}
