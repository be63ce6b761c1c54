package jet_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

const (
	roundTrip = 40 * time.Millisecond
	partSize  = 512 << 10
)

// partNumber identifies one part of a message broadcast by member "a".
type partNumber int

func (p partNumber) Subject() string { return fmt.Sprintf("risk.s.p.0.all.a.%d", p) }

func startConsortium(t testing.TB) *servertest.Site {
	s := servertest.New(t, 1, true, "a", "b", "c")
	s.StartAll(t)
	return s
}

// overLink returns a log handle for member "a" that connects over a simulated network link.
func overLink(t testing.TB, s *servertest.Site, mbit float64, retryFor time.Duration) (*jet.Log, *linktest.Link) {
	t.Helper()
	link := linktest.New(linktest.Shape{Mbit: mbit, RoundTrip: roundTrip})
	t.Cleanup(link.Close)
	address, err := link.To(strings.TrimPrefix(s.URLs()[0], "tls://"))
	if err != nil {
		t.Fatal(err)
	}
	nc, err := jet.Dial(t.Context(), []string{"tls://" + address}, s.Credentials("a"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	log, err := jet.New(t.Context(), nc, jet.Config{Stream: stream, Party: "a", APIPrefix: jet.MemberAPIPrefix, RetryFor: retryFor})
	if err != nil {
		t.Fatal(err)
	}
	return log, link
}

// writeSessions appends full-size heads of sessions s0, s1, … and returns their total size.
func writeSessions(t testing.TB, s *servertest.Site, sessions, heads int) int64 {
	t.Helper()
	log, data := s.Open(t, "b"), random(bus.MaxHead)
	for i := range sessions * heads {
		if err := log.Append(t.Context(), fmt.Sprintf("risk.s%d.p.%d.all.b.head", i/heads, i%heads), data); err != nil {
			t.Fatal(err)
		}
	}
	s.Settle(t)
	return int64(sessions * heads * len(data))
}

func countHeads(t testing.TB, log bus.Log, filter string) (n int) {
	t.Helper()
	if err := bus.ReadAll(t.Context(), log, 0, filter, func(bus.Record) error { n++; return nil }); err != nil {
		t.Fatal(err)
	}
	return n
}

// concurrently calls f in parallel for parts 0 to n-1 and waits for it to finish.
func concurrently(t *testing.T, n int, f func(partNumber) error) {
	var running sync.WaitGroup
	for p := range partNumber(n) {
		running.Go(func() {
			if err := f(p); err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
}

// On a link so slow that transfers outlast the timeouts, parts are not resent and Tail is not
// interrupted.
func TestSlowLink(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for mbit, parts := range map[float64]int{1: 1, 10: 10} {
		t.Run(fmt.Sprint(mbit), func(t *testing.T) {
			t.Parallel()
			log, link := overLink(t, startConsortium(t), mbit, 3*time.Second)
			<-tail(t, log).caughtUp
			data := random(partSize)
			concurrently(t, parts, func(p partNumber) error { return log.Append(t.Context(), p.Subject(), data) })
			concurrently(t, parts, func(p partNumber) error {
				got, err := log.Get(t.Context(), p.Subject())
				if err == nil && !bytes.Equal(got, data) {
					return errors.New("the part differs")
				}
				return err
			})
			up, down := link.Bytes()
			if once := int64(parts*partSize + partSize/2); up > once || down > once || log.Stats() != (jet.Stats{}) {
				t.Errorf("%d parts: %d bytes up, %d down, %+v", parts, up, down, log.Stats())
			}
		})
	}
}

// A silently stalled link is reported as an outage. Pending transfers complete once it recovers.
func TestCutLink(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	log, link := overLink(t, startConsortium(t), 0, jet.Forever)
	x := tail(t, log)
	<-x.caughtUp
	link.Set(linktest.Shape{Cut: true})
	var writing sync.WaitGroup
	writing.Go(func() {
		concurrently(t, 4, func(p partNumber) error { return log.Append(t.Context(), p.Subject(), random(bus.MaxRecord)) })
	})
	waitUntil(t, func() bool { return !log.Connected() })
	link.Set(linktest.Shape{})
	writing.Wait()
	write(t, log, 1, 1)
	x.expect(t, 1, 1)
}

// After a reconnect, a retried transfer does not time out while queued behind other parts.
func TestRetryBehindOtherParts(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	log, link := overLink(t, startConsortium(t), 8, 5*time.Second)
	data := random(partSize)
	var writing sync.WaitGroup
	defer writing.Wait()
	writing.Go(func() {
		concurrently(t, 16, func(p partNumber) error { return log.Append(t.Context(), p.Subject(), data) })
	})
	waitUntil(t, func() bool { up, _ := link.Bytes(); return up > partSize/4 })
	link.Reset()
}

// A slow reader downloads the log only once, even if a faster process of the same party answers
// their shared consumer's flow control requests.
func TestSlowReaderBesideAFastOne(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := startConsortium(t)
	size := writeSessions(t, s, 1, 400)
	<-tail(t, s.Open(t, "a")).caughtUp
	log, link := overLink(t, s, 200, 0)
	got := countHeads(t, log, bus.Heads)
	if _, down := link.Bytes(); got != 400 || down > size*11/10 {
		t.Errorf("%d heads, %d bytes for %d", got, down, size)
	}
}

// A log handle downloads each head only once across repeated reads, even if one stops early.
func TestHeadsAreDownloadedOnce(t *testing.T) {
	t.Parallel()
	s := startConsortium(t)
	size := writeSessions(t, s, 4, 25)
	log, link := overLink(t, s, 100, 0)
	stop := errors.New("stop")
	err := bus.ReadAll(t.Context(), log, 0, bus.Heads, func(r bus.Record) error {
		clear(r.Data) // the callback owns r.Data and may modify it
		return stop
	})
	if err != stop {
		t.Fatal(err)
	}
	for filter, want := range map[string]int{bus.Heads: 100, "risk.s3.p.*.all.*.head": 25, "risk.*.p.0.all.*.head": 4} {
		if got := countHeads(t, log, filter); got != want {
			t.Errorf("%s: %d heads, want %d", filter, got, want)
		}
	}
	if first := <-tail(t, log).records; bytes.Equal(first.Data, make([]byte, len(first.Data))) {
		t.Error("a receiver has changed the cache")
	}
	if _, down := link.Bytes(); down > size*115/100 {
		t.Errorf("downloaded %d bytes for %d bytes of heads", down, size)
	}
}

// After the log is replaced, a new Tail delivers the new heads instead of the cached ones.
func TestCacheOfAReplacedLog(t *testing.T) {
	t.Parallel()
	for _, heads := range []int{0, 2, 3, 4} {
		if long.Sampled() && heads != 3 {
			continue
		}
		s := newSite(t)
		log := s.open(t)
		write(t, log, 1, 3)
		settle := func() {
			nc := s.connect(t, "operator")
			if err := errors.Join(jet.Prepare(t.Context(), nc, testLogConfig), jet.Settle(t.Context(), nc, testLogConfig)); err != nil {
				t.Fatal(err)
			}
		}
		settle()
		countHeads(t, log, bus.Heads)
		s.stop()
		s.dir = t.TempDir()
		s.start(t)
		settle()
		write(t, log, 11, 10+heads)
		settle()
		x := tail(t, log)
		x.expect(t, 11, 10+heads)
		x.expectNoMore(t)
	}
}

// BenchmarkHistory reads the last of twelve sessions three times, as a command does. The x-download
// metric is the elapsed time relative to downloading all sessions' heads once at link speed.
func BenchmarkHistory(b *testing.B) {
	const heads = 80
	s := startConsortium(b)
	size := float64(writeSessions(b, s, 12, heads))
	for _, mbit := range []float64{100, 10} {
		b.Run(fmt.Sprint(mbit, "Mbit"), func(b *testing.B) {
			for b.Loop() {
				log, link := overLink(b, s, mbit, 0)
				begun := time.Now()
				for range 3 {
					if got := countHeads(b, log, "risk.s11.p.*.all.*.head"); got != heads {
						b.Fatalf("%d heads", got)
					}
				}
				_, down := link.Bytes()
				b.ReportMetric(time.Since(begun).Seconds()/(size*8/mbit/1e6), "x-download")
				b.ReportMetric(float64(down)/size, "x-bytes")
				link.Close()
			}
		})
	}
}

// Current is false while another process of the same party replays the log, because new heads queue
// behind the replay.
func TestNotCurrentDuringReplay(t *testing.T) {
	t.Parallel()
	s := startConsortium(t)
	const heads = 100
	twin := s.Open(t, "a")
	for i := range heads {
		if err := twin.Append(t.Context(), slot(i), make([]byte, 10_000)); err != nil {
			t.Fatal(err)
		}
	}
	log, link := overLink(t, s, 1000, time.Hour)
	tail(t, log)
	waitUntil(t, log.Current)

	link.Set(linktest.Shape{Mbit: 0.2}) // the replay would take 40 s
	// Make a round trip to complete the link's pending read, which is still sized for the old rate.
	if _, err := log.Now(t.Context()); err != nil {
		t.Fatal(err)
	}
	_, before := link.Bytes()
	tail(t, twin)
	waitUntil(t, func() bool { _, down := link.Bytes(); return down > before+50_000 })
	if log.Current() {
		t.Error("the reader is current during the replay")
	}
	link.Set(linktest.Shape{Mbit: 1000})
	waitUntil(t, log.Current)
}
