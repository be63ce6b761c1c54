package jet_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
)

func TestLogConfigIsValidated(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	for name, cfg := range map[string]jet.LogConfig{
		"name":             {Name: "a.b"},
		"another's stream": {Name: "RISK-HEADS-2"},
		"an old stream":    {Name: "RISK-PRIVATE"},
		"member":           {Name: stream, Members: []string{"a.b"}},
		"auditor":          {Name: stream, Auditors: []string{"*"}},
		"quota":            {Name: stream, Quota: -1},
		"RetryFor":         {Name: stream, RetryFor: -1},
	} {
		if err := jet.Prepare(t.Context(), nc, cfg); !errors.Is(err, bus.ErrInvalid) {
			t.Errorf("%s: Prepare = %v, want ErrInvalid", name, err)
		}
	}
}

// Prepare fixes a misconfigured stream and recreates a deleted consumer, but preserves a custom
// stream description.
func TestPrepareCorrects(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	setMaxHeadSize(t, nc, 1000)
	if err := js.DeleteConsumer(t.Context(), stream, "twin"); err != nil {
		t.Fatal(err)
	}
	_, err = jet.Check(t.Context(), nc, testLogConfig)
	var wrong *jet.ConfigError
	if !errors.As(err, &wrong) || !strings.Contains(err.Error(), "MaxMsgSize is 1000, want 60000") || !errors.Is(err, bus.ErrNone) {
		t.Errorf("Check = %v", err)
	}
	if err := jet.Prepare(t.Context(), nc, testLogConfig); err != nil {
		t.Fatal(err)
	}
	states, err := jet.Check(t.Context(), nc, testLogConfig)
	if err != nil || len(states) != 2*len(testLogConfig.Members)+1 {
		t.Errorf("Check = %+v, %v", states, err)
	}
	if heads, err := js.Stream(t.Context(), jet.HeadsStream(stream, "a")); err != nil || heads.CachedInfo().Config.Description != "of a" {
		t.Errorf("%+v, %v", heads.CachedInfo().Config, err)
	}
}

// If the server rejects a stream update, Prepare's error lists every field that differs.
func TestPrepareNamesEveryField(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{
		Name: jet.HeadsStream("LOOSE", "a"), Subjects: []string{"loose.risk.*.*.*.>"}, Storage: jetstream.MemoryStorage,
		Retention:         jetstream.InterestPolicy,
		MaxMsgsPerSubject: 2, MaxMsgs: 10, MaxConsumers: 5, MaxAge: time.Hour,
		Duplicates: time.Minute,
		NoAck:      true, AllowRollup: true, AllowMsgTTL: true, AllowAtomicPublish: true,
		SubjectTransform: &jetstream.SubjectTransformConfig{Source: "loose.>", Destination: "l.>"},
		RePublish:        &jetstream.RePublish{Source: ">", Destination: "copy.>"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var wrong *jet.ConfigError
	err = jet.Prepare(t.Context(), nc, jet.LogConfig{Name: "LOOSE", Members: []string{"a"}})
	if !errors.As(err, &wrong) {
		t.Fatalf("Prepare = %v, want a ConfigError", err)
	}
	var got []string
	for _, d := range wrong.Differences {
		got = append(got, d.Field)
	}
	want := "Subjects Retention MaxConsumers MaxMsgs Discard DiscardNewPerSubject MaxAge MaxMsgsPerSubject" +
		" MaxMsgSize Storage NoAck Duplicates DenyDelete DenyPurge AllowRollup SubjectTransform RePublish" +
		" AllowDirect AllowMsgTTL AllowAtomicPublish"
	if s := strings.Join(got, " "); s != want {
		t.Errorf("differences are\n%s, want\n%s", s, want)
	}
}

// A common stream with its own subjects indicates an older, incompatible log layout.
func TestOldLogIsRefused(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "OLD", Subjects: []string{"risk.*.*.*.all.*.*"}}); err != nil {
		t.Fatal(err)
	}
	old := jet.LogConfig{Name: "OLD", Members: []string{"a"}}
	if err := jet.Prepare(t.Context(), nc, old); !errors.Is(err, jet.ErrOld) {
		t.Errorf("Prepare = %v", err)
	}
	if _, err := jet.Check(t.Context(), nc, old); !errors.Is(err, jet.ErrOld) {
		t.Errorf("Check = %v", err)
	}
}

// A member that joins an active log can read earlier heads, and existing readers receive its heads.
func TestAMemberJoins(t *testing.T) {
	s := newSite(t)
	x := tail(t, s.open(t))
	write(t, s.open(t), 1, 3)
	x.expect(t, 1, 3)
	joined := jet.LogConfig{Name: stream, Members: []string{"c"}} // existing members keep their streams
	if err := jet.Prepare(t.Context(), s.connect(t, "operator"), joined); err != nil {
		t.Fatal(err)
	}
	log := s.handle(t, s.connect(t, "c"), jet.Config{Stream: stream, Party: "c"})
	if err := log.Append(t.Context(), "risk.s.p.1.all.c.head", []byte("hello")); err != nil {
		t.Fatal(err)
	}
	if r := <-x.records; r.Subject != "risk.s.p.1.all.c.head" {
		t.Errorf("got %s", r.Subject)
	}
	tail(t, log).expect(t, 1, 3)
	write(t, s.open(t), 4, 4)
	x.expect(t, 4, 4)
}

// Delete removes all streams of a log, but leaves similarly named logs and unrelated streams.
func TestDelete(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"RISK-2", "RISK2"} {
		if err := jet.Prepare(t.Context(), nc, jet.LogConfig{Name: name, Members: []string{"a"}}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "OTHER"}); err != nil {
		t.Fatal(err)
	}
	if err := jet.Retake(t.Context(), nc, testLogConfig, "a"); err != nil {
		t.Fatal(err)
	}
	if _, err := jet.Delete(t.Context(), nc, stream); err != nil {
		t.Fatal(err)
	}
	var left []string
	for name := range js.StreamNames(t.Context()).Name() {
		left = append(left, name)
	}
	slices.Sort(left)
	want := "OTHER RISK-2 RISK-2-HEADS-a RISK-2-PARTS-a RISK2 RISK2-HEADS-a RISK2-PARTS-a"
	if got := strings.Join(left, " "); got != want {
		t.Errorf("left are %s", got)
	}
	if _, err := jet.Delete(t.Context(), nc, stream); !errors.Is(err, bus.ErrNone) {
		t.Errorf("Delete again = %v", err)
	}
}

// After Retake copies a member's heads into the common stream again, readers skip the duplicates
// and still receive new heads.
func TestRetake(t *testing.T) {
	s := newSite(t)
	nc := s.connect(t, "operator")
	x := tail(t, s.open(t))
	write(t, s.open(t), 1, 3)
	x.expect(t, 1, 3)
	for i := 4; i <= 6; i++ {
		if err := jet.Retake(t.Context(), nc, testLogConfig, "a"); err != nil {
			t.Fatal(err)
		}
		write(t, s.open(t), i, i)
		x.expect(t, i, i)
	}
	if err := jet.Prepare(t.Context(), nc, testLogConfig); err != nil {
		t.Fatal(err)
	}
	if _, err := jet.Check(t.Context(), nc, testLogConfig); err != nil {
		t.Error(err)
	}
	write(t, s.open(t), 7, 7)
	x.expect(t, 7, 7)
	tail(t, s.open(t)).expect(t, 1, 7)
}

// Retake derives its copy's quota from the original heads stream, even if LogConfig specifies no
// quota.
func TestCopiesHaveAQuota(t *testing.T) {
	nc := newSite(t).connect(t, "operator")
	limited := testLogConfig
	limited.Quota = 1 << 20
	if err := jet.Prepare(t.Context(), nc, limited); err != nil {
		t.Fatal(err)
	}
	if err := jet.Retake(t.Context(), nc, testLogConfig, "a"); err != nil {
		t.Fatal(err)
	}
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	quota := make(map[string]int64)
	for s := range js.ListStreams(t.Context()).Info() {
		kind, _, _ := strings.Cut(strings.TrimPrefix(s.Config.Name, stream+"-"), "-")
		quota[kind] = max(quota[kind], s.Config.MaxBytes)
	}
	if quota["COPY"] != 2*quota["HEADS"] || quota["HEADS"] <= 0 {
		t.Errorf("%v", quota)
	}
}

// Prepare retries if a stream exists in the cluster but the responding server does not know of it
// yet.
func TestPrepareWaitsForTheCluster(t *testing.T) {
	nc := jet.ConnectBare(t)
	var mu sync.Mutex
	asked, created := 0, false
	answer := func(subject string, reply func(*nats.Msg) any) {
		if _, err := nc.Subscribe(subject, func(m *nats.Msg) {
			mu.Lock()
			defer mu.Unlock()
			text, err := json.Marshal(reply(m))
			if err != nil {
				t.Error(err)
			}
			m.Respond(text)
		}); err != nil {
			t.Fatal(err)
		}
	}
	refused := func(code, number int) any {
		return map[string]any{"error": map[string]any{"code": code, "err_code": number}}
	}
	answer("$JS.API.INFO", func(*nats.Msg) any { return struct{}{} })
	answer("$JS.API.STREAM.CREATE.R", func(m *nats.Msg) any {
		created = true
		return refused(400, int(jetstream.JSErrCodeStreamNameInUse))
	})
	answer("$JS.API.STREAM.INFO.R", func(*nats.Msg) any {
		if asked++; asked < 4 {
			return refused(404, int(jetstream.JSErrCodeStreamNotFound))
		}
		return map[string]any{"config": map[string]any{"name": "R", "subjects": []string{"risk.*.*.*.all.*.*"}}}
	})
	if err := jet.Prepare(t.Context(), nc, jet.LogConfig{Name: "R"}); !errors.Is(err, jet.ErrOld) || !created {
		t.Errorf("Prepare = %v after %d questions", err, asked)
	}
}
