package jet_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
)

// fakeStreamList connects to a fake server that lists names, one stream per page, and reports the
// streams in missing as unavailable.
func fakeStreamList(t *testing.T, names []string, missing ...string) *nats.Conn {
	t.Helper()
	nc := jet.ConnectBare(t)
	_, err := nc.Subscribe("$JS.API.STREAM.LIST", func(m *nats.Msg) {
		var request struct{ Offset int }
		err := json.Unmarshal(m.Data, &request)
		unavailable, _ := json.Marshal(missing)
		page := fmt.Appendf(nil, `{"total":%d,"limit":1,"missing":%s,"streams":[{"config":{"name":%q}}]}`,
			len(names), unavailable, names[request.Offset])
		if err := errors.Join(err, m.Respond(page)); err != nil {
			t.Error(err)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	return nc
}

// When all replicas of a stream are down, a cluster lists it as empty and includes it in the
// reply's "missing" field.
func TestUnavailableStreams(t *testing.T) {
	t.Parallel()
	names := []string{"RISK", "RISK-HEADS-a", "RISK-PARTS-a"}
	cfg := jet.LogConfig{Name: stream}
	if got, err := jet.SavedStreams(t.Context(), fakeStreamList(t, names, "OTHER"), cfg); err != nil || !slices.Equal(got, names) {
		t.Errorf("SavedStreams = %v, %v", got, err)
	}
	nc := fakeStreamList(t, names, "RISK-PARTS-a")
	cfg.RetryFor = 2 * time.Second
	if got, err := jet.SavedStreams(t.Context(), nc, cfg); err == nil {
		t.Errorf("SavedStreams = %v", got)
	}
	if err := jet.CheckUnused(t.Context(), nc, cfg); err == nil {
		t.Error("the log counts as unused, so Restore would delete it")
	}
}

// Lost streams are detected from the common stream's sources, even for a former member whose source
// Retake has replaced with a copy.
func TestLostStreams(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	write(t, s.open(t), 1, 3)
	ctx, nc := t.Context(), s.connect(t, "operator")
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	err = errors.Join(jet.Retake(ctx, nc, testLogConfig, "a"), jet.Settle(ctx, nc, testLogConfig),
		js.DeleteStream(ctx, jet.HeadsStream(stream, "a")), js.DeleteStream(ctx, jet.PartsStream(stream, "a")))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := jet.SavedStreams(ctx, nc, jet.LogConfig{Name: stream}); !errors.Is(err, jet.ErrIncomplete) {
		t.Errorf("SavedStreams = %v, %v", got, err)
	}
	if _, err := jet.Delete(ctx, nc, stream); !errors.Is(err, jet.ErrIncomplete) {
		t.Errorf("Delete = %v", err)
	}
	if err := jet.Prepare(ctx, nc, testLogConfig); err != nil {
		t.Fatal(err)
	}
	if err := jet.Settle(ctx, nc, testLogConfig); !errors.Is(err, jet.ErrIncomplete) {
		t.Errorf("Settle with an empty replacement = %v", err)
	}
}

// Retake must not delete an earlier copy of a member's heads stream if the original has lost heads.
func TestRetakeKeepsTheLastCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, nc := t.Context(), s.connect(t, "operator")
	js, err := jetstream.New(nc)
	if err = errors.Join(err, jet.Retake(ctx, nc, testLogConfig, "a")); err != nil {
		t.Fatal(err)
	}
	write(t, s.open(t), 1, 3)
	err = errors.Join(jet.Settle(ctx, nc, testLogConfig), js.DeleteStream(ctx, jet.HeadsStream(stream, "a")),
		jet.Prepare(ctx, nc, testLogConfig))
	if err != nil {
		t.Fatal(err)
	}
	if err := jet.Retake(ctx, nc, testLogConfig, "a"); !errors.Is(err, jet.ErrIncomplete) {
		t.Errorf("Retake = %v", err)
	}
	var kept uint64
	for info := range js.ListStreams(ctx).Info() {
		if strings.HasPrefix(info.Config.Name, jet.CopyStream(stream, "a", "")) {
			kept += info.State.Msgs
		}
	}
	if kept != 3 {
		t.Errorf("the copies have %d of 3 heads", kept)
	}
}
