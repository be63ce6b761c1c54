package jet

import (
	"fmt"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
)

// A party's processes share one consumer, whose sequence number restarts whenever one of them moves
// it. The reader must distinguish this from lost messages, since resetting the consumer would
// interrupt the other process.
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
		"parked":             {[][2]uint64{{1, 1}, {1, 5}, {2, 6}}, outcome{last: 1}},
		"parked and rewound": {[][2]uint64{{1, 1}, {1, 5}, {2, 6}, {1, 1}, {2, 2}}, outcome{last: 2}},
		"lost":               {[][2]uint64{{1, 1}, {3, 3}}, outcome{last: 1, reset: true}},
		"rewound and lost":   {[][2]uint64{{1, 1}, {1, 5}, {1, 1}, {3, 3}}, outcome{last: 1, reset: true}},
		"skipped":            {[][2]uint64{{1, 1}, {2, 3}}, outcome{last: 1, reset: true, damaged: true}},
		"rewound and skipped": {
			[][2]uint64{{1, 1}, {1, 5}, {1, 1}, {2, 3}}, outcome{last: 1, reset: true, damaged: true},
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
