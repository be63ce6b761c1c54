package jet_test

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"regexp"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/partytest/long"
)

// hastyServer is a server whose replies to consumer resets all look as if the log were empty. A
// real server gives such a reply if it sends all heads to a listening process first, while further
// processes reset the consumer.
type hastyServer struct{ jet.InProcess }

func (s hastyServer) InProcessConn() (net.Conn, error) {
	conn, err := s.InProcess.InProcessConn()
	return hastyConn{conn}, err
}

type hastyConn struct{ net.Conn }

var (
	numPending = regexp.MustCompile(`"num_pending":(\d+)`)
	resetSeq   = regexp.MustCompile(`"reset_seq":(\d+)`)
)

func (c hastyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	for field, value := range map[*regexp.Regexp]int{numPending: 0, resetSeq: 1} {
		for _, at := range field.FindAllSubmatchIndex(p[:n], -1) {
			copy(p[at[2]:], fmt.Sprintf("%*d", at[3]-at[2], value))
		}
	}
	return copy(p, bytes.ReplaceAll(p[:n], []byte("last_active"), []byte("left_unread"))), err
}

// A reader finds the log's end although another process of its party takes the pending heads.
func TestEndIsFoundBesideAnotherReader(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for name, c := range map[string]struct {
		heads, after int
		want         error
	}{
		"empty log":            {},
		"one head":             {heads: 1},
		"many heads":           {heads: 30},
		"after the last head":  {heads: 3, after: 3},
		"after a missing head": {heads: 3, after: 4, want: bus.ErrRollback},
		"after all is lost":    {after: 1, want: bus.ErrRollback},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			cfg := jet.Config{Stream: stream, Party: "twin", Auditor: true, ReplicaLag: time.Nanosecond}
			other := tail(t, s.handle(t, s.connect(t, "twin"), cfg))
			write(t, s.open(t), 1, c.heads)
			other.expect(t, 1, c.heads)
			other.expectNoMore(t)
			nc, err := jet.ConnectInProcess(hastyServer{s}, "twin")
			if err != nil {
				t.Fatal(err)
			}
			defer nc.Close()
			log := s.handle(t, nc, cfg)
			for _, read := range []string{"first", "cached"} {
				got, want := 0, max(0, c.heads-c.after)
				err := bus.ReadAll(t.Context(), log, uint64(c.after), bus.Heads, func(bus.Record) error {
					got++
					return nil
				})
				if !errors.Is(err, c.want) || got != want {
					t.Errorf("%s read: %d heads and %v, want %d and %v", read, got, err, want, c.want)
				}
			}
		})
	}
}

// A command reads the log several times, so not every read of an empty log may wait for
// heartbeats, even if another process of the party listens.
func TestEmptyLogIsProvenOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	beats := heartbeats(t, s, "twin")
	log := s.handle(t, s.connect(t, "twin"), jet.Config{Stream: stream, Party: "twin", Auditor: true})
	const reads = 10
	for range reads {
		if n := countHeads(t, log, bus.Heads); n != 0 {
			t.Fatalf("read %d heads", n)
		}
	}
	if n := beats(); n >= reads {
		t.Errorf("%d reads took %d heartbeats", reads, n)
	}
	writer := s.open(t)
	write(t, writer, 1, 1)
	tail(t, writer).expect(t, 1, 1)
	if n := countHeads(t, log, bus.Heads); n != 1 {
		t.Errorf("read %d heads after the first was written", n)
	}
}
