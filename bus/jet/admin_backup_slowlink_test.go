package jet_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// operatorOverLink starts a server with an empty log, and connects as the operator over a simulated
// link of mbit Mbit/s.
func operatorOverLink(t *testing.T, mbit float64) (*servertest.Site, *jet.Conn) {
	t.Helper()
	s := servertest.New(t, 1, false, "alice")
	s.StartAll(t)
	link := linktest.New(linktest.Shape{Mbit: mbit, RoundTrip: 40 * time.Millisecond})
	t.Cleanup(link.Close)
	address, err := link.To(strings.TrimPrefix(s.URLs()[0], "nats://"))
	if err != nil {
		t.Fatal(err)
	}
	nc, err := jet.Dial(t.Context(), []string{"nats://" + address}, s.Credentials(servertest.Operator))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return s, nc
}

// Save and Restore work over a slow link without starving the connection's pings.
func TestBackupOverASlowLink(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const parts, size = 5, 512 << 10 // 21 s at 1 Mbit/s
	data := make([]byte, parts*size)
	rand.NewChaCha8([32]byte{}).Read(data)
	part := func(i int) (string, []byte) {
		return fmt.Sprint("risk.s.p.0.all.alice.", i), data[i*size:][:size]
	}
	roundTrip := func(t *testing.T, down, up float64) {
		old, from := operatorOverLink(t, down)
		alice := old.Open(t, "alice")
		for i := range parts {
			subject, data := part(i)
			if err := alice.Append(t.Context(), subject, data); err != nil {
				t.Fatal(err)
			}
		}
		var streams []jet.Saved
		for _, name := range []string{"RISK", "RISK-HEADS-alice", "RISK-PARTS-alice"} {
			var file bytes.Buffer
			if _, _, err := jet.Save(t.Context(), from, old.Log(), name, &file, nil); err != nil {
				t.Fatal(err)
			}
			open := func() (io.ReadCloser, error) { return io.NopCloser(&file), nil }
			streams = append(streams, jet.Saved{Name: name, Open: open})
		}
		next, to := operatorOverLink(t, up)
		if err := jet.Restore(t.Context(), to, next.Log(), streams, ignoreProgress); err != nil {
			t.Fatal(err)
		}
		alice = next.Open(t, "alice")
		for i := range parts {
			subject, want := part(i)
			if got, err := alice.Get(t.Context(), subject); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s: %d bytes, %v", subject, len(got), err)
			}
		}
	}
	var cases sync.WaitGroup // the cases mostly wait, so run them all concurrently
	for down, up := range map[float64]float64{1: 100, 10: 10, 100: 1} {
		cases.Go(func() { t.Run(fmt.Sprint(down, " down, ", up, " up"), func(t *testing.T) { roundTrip(t, down, up) }) })
	}
	cases.Wait()
}
