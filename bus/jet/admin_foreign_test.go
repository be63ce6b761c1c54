package jet_test

import (
	"errors"
	"reflect"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/partytest/long"
)

// Administering a log does not modify another application's stream, even if it is named like one of
// the log's streams.
func TestForeignStreamsAreLeftAlone(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	source := &jetstream.StreamSource{Name: "ORDERS"}
	for name, c := range map[string]struct {
		stream   jetstream.StreamConfig
		collides bool // the name collides with one of the log's streams
	}{
		"common":      {jetstream.StreamConfig{Name: "APP", Subjects: []string{"risk.>"}}, true},
		"sourcing":    {jetstream.StreamConfig{Name: "APP", Sources: []*jetstream.StreamSource{source}}, true},
		"mirror":      {jetstream.StreamConfig{Name: "APP", Mirror: source}, true},
		"heads":       {jetstream.StreamConfig{Name: "APP-HEADS-a"}, true},
		"no member's": {jetstream.StreamConfig{Name: "APP-PARTS-2026"}, false},
		"copy":        {jetstream.StreamConfig{Name: "APP-COPY-of-orders-eu"}, false},
		"private":     {jetstream.StreamConfig{Name: "APP-PRIVATE"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s, ctx := newSite(t), t.Context()
			nc := s.connect(t, "operator")
			js, err := jetstream.New(nc)
			if err != nil {
				t.Fatal(err)
			}
			c.stream.MaxBytes = 1 << 30
			foreign, err := js.CreateStream(ctx, c.stream)
			if err != nil {
				t.Fatal(err)
			}
			before := *foreign.CachedInfo()
			log := jet.LogConfig{Name: "APP", Members: []string{"a"}, Quota: 1 << 20}
			err = jet.Prepare(ctx, nc, log)
			if _, explained := errors.AsType[*jet.Problem](err); explained != c.collides || (err != nil && !explained) {
				t.Errorf("Prepare = %v", err)
			}
			logs, err := s.handle(t, nc, jet.Config{Stream: "APP", Party: "operator", Operator: true}).Logs(ctx)
			if err != nil || (len(logs["APP"].Streams) == 3) == c.collides || logs[c.stream.Name].Members != nil {
				t.Errorf("Logs = %+v, %v", logs, err)
			}
			if names, err := jet.MemberStreams(ctx, nc, log); !c.collides && (err != nil || len(names) != 3) {
				t.Errorf("MemberStreams = %v, %v", names, err)
			}
			_ = jet.Shrink(ctx, nc, log, []jet.StreamState{{Name: c.stream.Name}})
			_ = jet.Retake(ctx, nc, log, "a")
			if _, err := jet.Delete(ctx, nc, "APP"); errors.Is(err, bus.ErrNone) != c.collides {
				t.Errorf("Delete = %v", err)
			}
			after, err := foreign.Info(ctx)
			if err != nil || !reflect.DeepEqual(after.Config, before.Config) || after.State.Consumers != 0 {
				t.Errorf("the stream has become %+v: %v", after, err)
			}
		})
	}
}
