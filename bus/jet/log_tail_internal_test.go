package jet

import (
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
)

// A party's processes share one consumer, whose sequence number restarts whenever one of them moves
// it. The reader must not take such a move, or a lost message, for damage.
func TestReaderClassifiesSequenceJumps(t *testing.T) {
	t.Parallel()
	type outcome struct {
		last           uint64
		reset, damaged bool
	}
	for name, c := range map[string]struct {
		deliveries [][2]uint64 // consumer and stream sequence numbers of each delivery
		want       outcome
	}{
		"moved forward":    {[][2]uint64{{1, 1}, {1, 5}, {2, 6}}, outcome{last: 1, reset: true}},
		"rewound":          {[][2]uint64{{1, 1}, {2, 2}, {1, 1}, {2, 2}, {3, 3}}, outcome{last: 3}},
		"lost":             {[][2]uint64{{1, 1}, {3, 3}}, outcome{last: 1, reset: true}},
		"rewound and lost": {[][2]uint64{{1, 1}, {1, 1}, {3, 3}}, outcome{last: 1, reset: true}},
		"skipped":          {[][2]uint64{{1, 1}, {2, 3}}, outcome{last: 1, reset: true, damaged: true}},
		"rewound and skipped": {
			[][2]uint64{{1, 1}, {1, 1}, {2, 3}}, outcome{last: 1, reset: true, damaged: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			log := &Log{cfg: Config{Stream: "LOG", RetryFor: time.Hour}}
			r := &reader{
				log: log, filter: bus.Heads, seen: map[string]bool{}, synced: true, verified: true,
				record: func(bus.Record) error { return nil },
			}
			for _, d := range c.deliveries {
				m := &nats.Msg{Subject: fmt.Sprintf("%sLOG.risk.s.p.%d.all.a.head", HeadsPrefix, d[1]), Data: []byte("x")}
				if err := r.handle(m, &nats.MsgMetadata{Sequence: nats.SequencePair{Consumer: d[0], Stream: d[1]}}); err != nil {
					t.Fatal(err)
				}
			}
			if got := (outcome{r.last, !r.synced, log.damage.Load() != nil}); got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// A heartbeat that predates a reset does not make the reader take the log for empty.
func TestAwaitEnd(t *testing.T) {
	t.Parallel()
	beat := func(last string) *nats.Msg { return &nats.Msg{Header: nats.Header{lastHeader: {last}}} }
	head := &nats.Msg{Sub: new(nats.Subscription), Reply: "$JS.ACK.LOG.a.1.1.1.0.2"} // the first of three
	for name, c := range map[string]struct {
		messages []*nats.Msg
		want     uint64
	}{
		"empty log":          {[]*nats.Msg{beat("0"), beat("0")}, 0},
		"outdated heartbeat": {[]*nats.Msg{beat("0"), head}, 3},
		"flow control":       {[]*nats.Msg{beat("0"), {}, head}, 3},
		"lost heads":         {[]*nats.Msg{beat("0"), beat("3")}, 3},
	} {
		r := &reader{log: new(Log), sub: &deliveries{messages: make(chan *nats.Msg, len(c.messages))}}
		for _, m := range c.messages {
			r.sub.messages <- m
		}
		if end, err := r.awaitEnd(t.Context()); err != nil || end != c.want {
			t.Errorf("%s: the end is %d, %v, want %d", name, end, err, c.want)
		}
	}
}
