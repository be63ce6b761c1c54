package jet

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
)

// stalledCluster imitates the API of a cluster whose log R has stopped copying all members' heads.
// It has a simulated clock.
type stalledCluster struct {
	nc *nats.Conn

	mu        sync.Mutex
	second    int
	common    jetstream.StreamInfo
	heads     jetstream.StreamInfo // info of every member's heads stream
	refusal   *jetstream.APIError  // answer to a step-down request; nil to accept it
	startup   int                  // seconds until a new leader resumes copying; 0 means never
	isLate    bool                 // a step-down request takes effect, but gets a transient error
	isMute    bool                 // no request is answered
	requests  int
	stepDowns []int // seconds at which a step-down was requested
}

var stalledMembers = []string{"a", "b", "c"}

func newStalledCluster(t *testing.T) *stalledCluster {
	replicated := func(name string) jetstream.StreamInfo {
		followers := []*jetstream.PeerInfo{{Active: time.Millisecond}, {Active: time.Minute}}
		return jetstream.StreamInfo{
			Config:  jetstream.StreamConfig{Name: name, Replicas: 3},
			Cluster: &jetstream.ClusterInfo{Leader: "n", Replicas: followers},
		}
	}
	c := &stalledCluster{nc: ConnectBare(t), common: replicated("R"), heads: replicated("heads")}
	for _, member := range stalledMembers {
		name := HeadsStream("R", member)
		c.common.Config.Sources = append(c.common.Config.Sources, &jetstream.StreamSource{Name: name})
		c.common.Sources = append(c.common.Sources, &jetstream.StreamSourceInfo{Name: name, Active: -1})
	}
	if _, err := c.nc.Subscribe("*.API.>", c.answer); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *stalledCluster) answer(m *nats.Msg) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests++
	var text []byte
	switch {
	case c.isMute:
		return
	case strings.HasSuffix(m.Subject, ".STEPDOWN.R"):
		c.stepDowns = append(c.stepDowns, c.second)
		if c.refusal == nil || c.isLate {
			c.common.Cluster.Leader += "'"
		}
		text, _ = json.Marshal(map[string]*jetstream.APIError{"error": c.refusal})
	case strings.HasSuffix(m.Subject, ".INFO.R"):
		if c.startup > 0 && len(c.stepDowns) > 0 && c.second >= slices.Max(c.stepDowns)+c.startup {
			c.setActive(time.Second)
		}
		text, _ = json.Marshal(c.common)
	default:
		text, _ = json.Marshal(c.heads)
	}
	_ = m.Respond(text) // a lost reply fails the test's assertions
}

func (c *stalledCluster) setActive(active time.Duration) {
	for _, source := range c.common.Sources {
		source.Active = active
	}
}

// reader returns a reader of the log for party.
func (c *stalledCluster) reader(t *testing.T, party, prefix string) *reader {
	l, err := New(t.Context(), c.nc, Config{Stream: "R", Party: party, APIPrefix: prefix, Borrowed: true})
	if err != nil {
		t.Fatal(err)
	}
	l.clustered.Store(true)
	sub, err := l.subscribeDeliveries()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sub.close)
	return &reader{log: l, sub: sub}
}

// run gives each reader a heartbeat every second, while a head that it wrote at second 0 is
// missing. It returns the seconds of the step-down requests, and the number of all requests.
func (c *stalledCluster) run(t *testing.T, seconds int, readers ...*reader) (stepDowns []int, requests int) {
	written := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	for second := range seconds {
		c.change(func() { c.second = second })
		for _, r := range readers {
			r.repairStall(t.Context(), written, written.Add(time.Duration(second)*time.Second))
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.stepDowns, c.requests
}

func (c *stalledCluster) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

// Each case differs from a stalled cluster in one respect.
func TestPartyRepairsOnlyAStall(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change func(*stalledCluster)
		want   []int
	}{
		"never heard from":      {func(*stalledCluster) {}, []int{3, 8}},
		"no longer heard from":  {func(c *stalledCluster) { c.setActive(4 * time.Second) }, []int{3, 8}},
		"copying lags":          {func(c *stalledCluster) { c.setActive(time.Second) }, nil},
		"only others are stuck": {func(c *stalledCluster) { c.common.Sources[0].Active = time.Second }, nil},
		"the source is down":    {func(c *stalledCluster) { c.heads.Cluster.Leader = "" }, nil},
		"an election":           {func(c *stalledCluster) { c.common.Cluster.Leader = "" }, nil},
		"one replica":           {func(c *stalledCluster) { c.common.Config.Replicas = 1 }, nil},
		"another application":   {func(c *stalledCluster) { c.common.Config.Subjects = []string{"orders.>"} }, nil},
		"a refusal":             {func(c *stalledCluster) { c.refusal = &jetstream.APIError{Code: 400} }, []int{3, 8}},
		"no metadata leader": {
			func(c *stalledCluster) { c.refusal = &jetstream.APIError{Code: 503, ErrorCode: codeNoQuorum} },
			[]int{3, 8},
		},
	} {
		c := newStalledCluster(t)
		c.change(func() { test.change(c) })
		if got, _ := c.run(t, 10, c.reader(t, "a", DefaultAPIPrefix)); !slices.Equal(got, test.want) {
			t.Errorf("%s: step-downs at %v, want %v", name, got, test.want)
		}
	}
}

// All parties together cause as few leader changes as one would.
func TestPartiesGiveEachLeaderLonger(t *testing.T) {
	t.Parallel()
	for startup, want := range map[int][]int{
		1:  {3},
		4:  {3},
		10: {3, 7, 15},
		0:  {3, 7, 15, 32, 64, 128, 257, 513},
	} {
		c := newStalledCluster(t)
		c.change(func() { c.startup = startup })
		var readers []*reader
		for _, member := range stalledMembers {
			readers = append(readers, c.reader(t, member, DefaultAPIPrefix))
		}
		if got, _ := c.run(t, 600, readers...); !slices.Equal(got, want) {
			t.Errorf("a new leader needs %d s: step-downs at %v, want %v", startup, got, want)
		}
	}
}

// A request that seems to fail counts too, and so does one from an earlier Tail.
func TestPartyCountsEveryRequest(t *testing.T) {
	t.Parallel()
	c := newStalledCluster(t)
	c.change(func() { c.refusal, c.isLate = &jetstream.APIError{Code: 503}, true })
	first := c.reader(t, "a", DefaultAPIPrefix)
	c.run(t, 10, first)
	first.log.idleOn.Store(1)
	got, _ := c.run(t, 12, &reader{log: first.log, sub: first.sub})
	if want := []int{3, 8, 9}; !slices.Equal(got, want) || first.log.Current() { // each run starts at second 0
		t.Errorf("step-downs at %v, want %v; current: %t", got, want, first.log.Current())
	}
}

func TestPartyKeepsASlowLeader(t *testing.T) {
	t.Parallel()
	c := newStalledCluster(t)
	c.change(func() { c.isMute = true })
	if _, requests := c.run(t, 4, c.reader(t, "a", DefaultAPIPrefix)); requests != 3 {
		t.Errorf("%d requests, want only one for the stream's info in each second", requests)
	}
}

// The servers would log each request as a permission violation.
func TestPartyWithItsOwnAccountRequestsNothing(t *testing.T) {
	t.Parallel()
	c := newStalledCluster(t)
	if _, requests := c.run(t, 60, c.reader(t, "a", MemberAPIPrefix)); requests != 0 {
		t.Errorf("%d requests", requests)
	}
}

func TestWatchKeepsTheLeaderOfAForeignStream(t *testing.T) {
	t.Parallel()
	c := newStalledCluster(t)
	c.change(func() { c.common.Config.Subjects = []string{"orders.>"} })
	o := &operator{Log: c.reader(t, "operator", DefaultAPIPrefix).log, replicas: clusterReplicas}
	o.want.Name = "R"
	mended, err := o.repair(t.Context(), map[string]int{"a": 1})
	_, isProblem := errors.AsType[*Problem](err)
	if stepDowns, _ := c.run(t, 0); mended || !isProblem || stepDowns != nil {
		t.Errorf("mended: %t, step-downs at %v, error %v", mended, stepDowns, err)
	}
}

// A heartbeat at the end of the log triggers the check, also for a head from before a restart.
func TestHeartbeatFindsAStall(t *testing.T) {
	t.Parallel()
	const head = "risk.s.p.1.all.a.head"
	earlier := time.Now().Add(-2 * heartbeat)
	for name, test := range map[string]struct {
		change func(*reader)
		want   string
	}{
		"nothing was written": {func(*reader) {}, ""},
		"a new head":          {func(r *reader) { r.log.underway.heads[head] = time.Now().Add(time.Hour) }, ""},
		"a late head":         {func(r *reader) { r.log.underway.heads[head] = earlier }, "n"},
		"a restart":           {func(r *reader) { r.own.seen = false }, "n"},
		"a head that arrived": {func(r *reader) {
			r.log.underway.heads[head] = earlier
			r.seen = map[string]bool{head: true}
		}, ""},
	} {
		r := newStalledCluster(t).reader(t, "a", DefaultAPIPrefix)
		r.filter = bus.Heads
		r.begun = earlier
		r.verified, r.own.seen = true, true
		r.log.underway.heads = make(map[string]time.Time)
		test.change(r)
		err := r.handleStatus(t.Context(), &nats.Msg{Header: nats.Header{lastHeader: {"0"}}})
		if err != nil || r.log.stall.leader != test.want {
			t.Errorf("%s: the stalled leader is %q, want %q; error %v", name, r.log.stall.leader, test.want, err)
		}
	}
}

// A busy log has no heartbeats, so the head's arrival must end the outage.
func TestArrivalEndsTheOutage(t *testing.T) {
	t.Parallel()
	const own, other = "risk.s.p.1.all.a.head", "risk.s.p.1.all.b.head"
	r := newStalledCluster(t).reader(t, "a", MemberAPIPrefix)
	r.filter = bus.Heads
	r.seen = make(map[string]bool)
	r.own.seen = true
	r.record = func(bus.Record) error { return nil }
	r.log.underway.heads = map[string]time.Time{own: time.Now().Add(-2 * maxBehind)}
	r.recordDelay()
	for i, subject := range []string{other, own} {
		err := r.deliver(bus.Record{Seq: uint64(i + 1), Subject: subject, Data: []byte("x")})
		if outage, _ := r.log.Outage(); err != nil || errors.Is(outage.Err, ErrBehind) != (subject == other) {
			t.Errorf("after %s: outage %v, error %v", subject, outage.Err, err)
		}
	}
}
