package jet_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/long"
)

// newCluster starts three servers without creating a log. replacements are old, new string pairs
// applied to their configuration.
func newCluster(t *testing.T, replacements ...string) hosted {
	h := hosted{servertest.New(t, 3, false, "alice", "bob"), t}
	h.Edit = strings.NewReplacer(replacements...).Replace
	for i := range 3 {
		h.Start(t, i)
	}
	return h
}

func (h hosted) jetStream() jetstream.JetStream {
	js, err := jetstream.New(h.operator())
	h.must(err)
	return js
}

// wantLimit checks that err wraps ErrLimit and mentions setting.
func wantLimit(t *testing.T, err error, setting string) {
	t.Helper()
	if p, _ := errors.AsType[*jet.Problem](err); !errors.Is(err, jet.ErrLimit) || !strings.Contains(p.Error(), setting) {
		t.Errorf("got %v, want the limit %s", err, setting)
	}
}

// In an account without tiers, each replica of a stream counts towards the storage limit.
func TestStorageLimitCountsReplicas(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const perLog = 3 * 2 * (1e8 + 64<<20)
	h := newCluster(t, "jetstream: enabled", "jetstream: {max_file: 2500000000}")
	ctx, next := t.Context(), h.Log()
	next.Name, next.Quota = "NEXT", 1e8
	h.must(h.prepare(1e8))
	other := jetstream.StreamConfig{Name: "APP", MaxBytes: 2500000000 - 2*perLog}
	// Account usage comes from the cluster leader, which may apply a stream change after it was
	// acknowledged.
	js := h.jetStream()
	accounted := func() bool {
		info, err := js.AccountInfo(ctx)
		return err == nil && int64(info.ReservedStore) == perLog/3+other.MaxBytes
	}
	_, err := js.CreateStream(ctx, other)
	h.must(err)
	h.eventually(accounted)
	wantLimit(t, jet.Prepare(ctx, h.operator(), next), "max_file")
	if states, _ := jet.Check(ctx, h.operator(), next); len(states) > 0 {
		t.Errorf("half a log was made: %+v", states)
	}
	other.MaxBytes -= 3 // the server reserves one byte per replica for an unlimited stream
	_, err = js.UpdateStream(ctx, other)
	h.must(err)
	h.eventually(accounted)
	h.must(jet.Prepare(ctx, h.operator(), next))
}

// CheckAccount reports a storage limit that was lowered below the reserved amount, which blocks all
// stream updates.
func TestLoweredStorageLimit(t *testing.T) {
	t.Parallel()
	nc := jet.ConnectBare(t)
	respond(t, nc, "$JS.API.INFO", `{"tiers":{"R1":{"reserved_storage":12000000,"limits":{"max_storage":5000000}}}}`, 0)
	respond(t, nc, "$JS.API.STREAM.LIST", `{"total":1,"limit":256,"streams":[{"config":{"name":"R"}}]}`, 0)
	wantLimit(t, jet.CheckAccount(t.Context(), nc, jet.LogConfig{Name: "R"}), "max_file")
}

// Each replica counts once, whether or not the server includes replicas in the account's usage.
func TestReportedReplicasAreNotCountedTwice(t *testing.T) {
	t.Parallel()
	const streams = `{"total":1,"limit":256,"streams":[{"config":{"name":"R","num_replicas":3,"max_bytes":10000000}}]}`
	for _, reported := range []int{10e6, 30e6} {
		for limit, want := range map[int]error{30e6 - 1: jet.ErrLimit, 30e6: nil} {
			nc := jet.ConnectBare(t)
			info := fmt.Sprintf(`{"reserved_storage":%d,"limits":{"max_storage":%d}}`, reported, limit)
			respond(t, nc, "$JS.API.INFO", info, 0)
			respond(t, nc, "$JS.API.STREAM.LIST", streams, 0)
			if err := jet.CheckAccount(t.Context(), nc, jet.LogConfig{Name: "R"}); !errors.Is(err, want) {
				t.Errorf("%s: CheckAccount = %v, want %v", info, err, want)
			}
		}
	}
}

// Logs tolerates the four seconds that a cluster takes to list streams when one is unresponsive.
func TestUnresponsiveForeignStream(t *testing.T) {
	t.Parallel()
	nc := jet.ConnectBare(t)
	respond(t, nc, "$JS.API.STREAM.LIST",
		`{"total":2,"limit":256,"streams":[{"config":{"name":"R"}}],"missing":["APP"]}`, 4*time.Second)
	log, err := jet.New(t.Context(), nc, jet.Config{Stream: "R", Party: "operator", RetryFor: 8 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if logs, err := log.Logs(t.Context()); err != nil || len(logs["R"].Streams) != 1 || logs["APP"].Err == nil {
		t.Errorf("Logs = %+v, %v", logs, err)
	}
}

// A two-member log needs five streams and three consumers. max_ha_assets can block the creation of
// either kind.
func TestMaxHAAssets(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newCluster(t, "jetstream: {", "jetstream: { limits {max_ha_assets: 7}")
	wantLimit(t, h.prepare(0), "max_ha_assets")
	next := h.Log()
	next.Name, next.RetryFor = "NEXT", time.Second
	wantLimit(t, jet.Prepare(t.Context(), h.operator(), next), "max_ha_assets")
}

// Streams for a new log or member inherit the placement of the existing common stream.
func TestPlacementIsInherited(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newCluster(t, "jetstream: {", "server_tags: [eu]\njetstream: {")
	ctx, nc, js := t.Context(), h.operator(), h.jetStream()
	h.must(h.prepare(0))
	common, err := js.Stream(ctx, servertest.Stream)
	h.must(err)
	placed := common.CachedInfo().Config
	placed.Placement = &jetstream.Placement{Tags: []string{"eu"}}
	_, err = js.UpdateStream(ctx, placed)
	h.must(err)
	log, err := jet.New(ctx, nc, jet.Config{Stream: servertest.Stream, Party: servertest.Operator, Operator: true})
	h.must(err)
	logs, err := log.Logs(ctx)
	h.must(err)
	h.must(jet.Prepare(ctx, nc, jet.LogConfig{Name: "NEXT", Members: []string{"a"}, Previous: logs[servertest.Stream]}))
	h.must(jet.Prepare(ctx, nc, jet.LogConfig{Name: "NEXT", Members: []string{"a", "b"}}))
	for _, name := range []string{"NEXT", "NEXT-PARTS-a", "NEXT-HEADS-b"} {
		s, err := js.Stream(ctx, name)
		h.must(err)
		if got := s.CachedInfo().Config.Placement; got == nil || len(got.Tags) != 1 {
			t.Errorf("%s has the placement %+v", name, got)
		}
	}
}

// Without JetStream, Prepare fails immediately, and a party that retries indefinitely sees the
// cause in Outage.
func TestNoJetStream(t *testing.T) {
	t.Parallel()
	nc := jet.ConnectWithoutJetStream(t)
	err := jet.Prepare(t.Context(), nc, jet.LogConfig{Name: "R", RetryFor: time.Hour})
	if p, ok := errors.AsType[*jet.Problem](err); !ok || !strings.Contains(p.Remedy, "-js") {
		t.Errorf("Prepare = %v", err)
	}
	log, err := jet.New(t.Context(), nc, jet.Config{Stream: "R", Party: "a", RetryFor: jet.Forever})
	if err != nil {
		t.Fatal(err)
	}
	go log.Get(t.Context(), "risk.s.keygen.0.all.a.head")
	hosted{t: t}.eventually(func() bool {
		outage, _ := log.Outage()
		return errors.As(outage.Err, new(*jet.Problem))
	})
}

// A leaf node uses its hub's JetStream, so a missing log must not be reported as missing JetStream.
// This applies to both separate and shared accounts.
func TestMissingLogBehindALeafNode(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{jet.MemberAPIPrefix, jet.DefaultAPIPrefix} {
		nc := jet.ConnectWithoutJetStream(t)
		if prefix == jet.DefaultAPIPrefix {
			respond(t, nc, "$JS.API.INFO", "{}", 0)
		}
		log, err := jet.New(t.Context(), nc, jet.Config{Stream: "R", Party: "a", APIPrefix: prefix})
		if err != nil {
			t.Fatal(err)
		}
		respond(t, nc, prefix+".DIRECT.GET.R-HEADS-a.>", "head", 0)
		if exists, err := log.Sibling("MISSING").Answers(t.Context(), []string{"a"}); exists || err != nil {
			t.Errorf("%s: %t, %v", prefix, exists, err)
		}
	}
}

// respond replies to each request on subject with answer, after delay.
func respond(t *testing.T, nc *jet.Conn, subject, answer string, delay time.Duration) {
	t.Helper()
	_, err := nc.Subscribe(subject, func(m *nats.Msg) {
		time.AfterFunc(delay, func() { _ = m.Respond([]byte(answer)) })
	})
	if err != nil {
		t.Fatal(err)
	}
}
