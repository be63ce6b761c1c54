package jet_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
	"riskprop/party/partytest/long"
)

// leafSite is a hub of one or three servers in the JetStream domain "hub", and a leaf node that is
// linked to the first of them. All parties share one account.
type leafSite struct {
	hosted
	hub  []*server.Server
	leaf *server.Server
	link *linktest.Link // carries the leaf's connection to the hub
}

var leafLog = jet.LogConfig{Name: "R", Members: []string{"a"}}

// Settings of a leaf's account.
const (
	toHub       = `mappings: {"$JS.API.>": "$JS.hub.API.>", "RISK.API.>": "$JS.hub.API.>"}, `
	anybody     = `users: [{user: u}]`
	unmappedAPI = `users: [{user: u, permissions: {publish: ["heads.>", "parts.>", "$JS.API.>", "$SYS.>"]}}]`
)

// newLeafSite starts the servers. account is the body of the leaf's account, and settings are added
// to the leaf's configuration.
func newLeafSite(t *testing.T, servers int, account, settings string) *leafSite {
	return newLeafSiteWith(t, servers, account, settings, "")
}

// newLeafSiteWith is like newLeafSite, but adds remote to the settings of the leaf's link.
func newLeafSiteWith(t *testing.T, servers int, account, settings, remote string) *leafSite {
	s := &leafSite{hosted: hosted{t: t}, link: linktest.New(linktest.Shape{})}
	t.Cleanup(s.link.Close)
	port, err := linktest.FreePorts(servers + 1)
	s.must(err)
	for i := range servers {
		text := fmt.Sprintf("server_name: n%d\njetstream {store_dir: %q, domain: hub}\n", i, t.TempDir())
		if i == 0 {
			text += fmt.Sprintf("leafnodes {listen: 127.0.0.1:%d, no_advertise: true}\n", port+servers)
		}
		if servers > 1 {
			text += fmt.Sprintf("cluster {name: c, listen: 127.0.0.1:%d, routes: [nats://127.0.0.1:%d]}\n",
				port+i, port+(i+1)%servers)
		}
		s.hub = append(s.hub, s.start(text))
	}
	address, err := s.link.To(fmt.Sprint("127.0.0.1:", port+servers))
	s.must(err)
	s.leaf = s.start(fmt.Sprintf("accounts {A {%s}}\nno_auth_user: u\n%s\n"+
		"leafnodes {remotes: [{url: nats://%s, account: A%s}]}", account, settings, address, remote))
	s.awaitLink()
	return s
}

func (s *leafSite) start(text string) *server.Server {
	options := new(server.Options)
	s.must(options.ProcessConfigString("listen: 127.0.0.1:-1\n" + text))
	options.NoLog, options.NoSigs = true, true
	started, err := server.NewServer(options)
	s.must(err)
	started.Start()
	s.t.Cleanup(started.Shutdown)
	return started
}

// awaitLink waits until the leaf forwards requests to the hub.
func (s *leafSite) awaitLink() {
	account, err := s.leaf.LookupAccount("A")
	s.must(err)
	waitUntil(s.t, func() bool { return account.SubscriptionInterest("$JS.hub.API.INFO") })
}

func (s *leafSite) connect(to *server.Server, name string) *jet.Conn {
	nc, err := jet.ConnectInProcess(to, name)
	s.must(err)
	s.t.Cleanup(nc.Close)
	return nc
}

// open creates the log on the hub, and returns the handle of its member on the leaf.
func (s *leafSite) open(cfg jet.Config) *jet.Log {
	s.must(jet.Prepare(s.t.Context(), s.connect(s.hub[0], "operator"), leafLog))
	cfg.Stream, cfg.Party = leafLog.Name, "a"
	log, err := jet.New(s.t.Context(), s.connect(s.leaf, "a"), cfg)
	s.must(err)
	return log
}

const leafHead = "risk.s.keygen.0.all.a.head"

func TestOperatorBehindALeafReplicatesAsTheHubAllows(t *testing.T) {
	t.Parallel()
	for _, servers := range []int{1, 3} {
		s := newLeafSite(t, servers, toHub+anybody, "")
		nc := s.connect(s.leaf, "operator")
		s.must(jet.Prepare(t.Context(), nc, leafLog))
		states, err := jet.Check(t.Context(), s.connect(s.hub[0], "operator"), leafLog)
		if err != nil || states[0].Replicas != servers {
			t.Fatalf("hub of %d: %+v, %v", servers, states, err)
		}
		log := s.open(jet.Config{})
		s.must(log.Append(t.Context(), leafHead, []byte("x")))
		s.must(jet.Verify(t.Context(), nc, leafLog, jet.HeadsStream("R", "a")))
	}
}

// A link that may not carry the probe for a cluster answers it with "no responders".
func TestOperatorBehindALinkThatDeniesTheProbe(t *testing.T) {
	t.Parallel()
	s := newLeafSiteWith(t, 1, toHub+anybody, "", `, deny_exports: ["$JS.hub.API.STREAM.LEADER.>"]`)
	s.must(jet.Prepare(t.Context(), s.connect(s.leaf, "operator"), leafLog))
	states, err := jet.Check(t.Context(), s.connect(s.hub[0], "operator"), leafLog)
	if err != nil || states[0].Replicas != 1 {
		t.Errorf("%+v, %v", states, err)
	}
}

// A leaf node reports its own name as the cluster name, but supports only one replica.
func TestReplicasOnALeafNode(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, "jetstream: enabled, "+anybody,
		fmt.Sprintf("server_name: branch\njetstream {store_dir: %q}", t.TempDir()))
	nc := s.connect(s.leaf, "operator")
	s.must(jet.Prepare(t.Context(), nc, leafLog))
	if states, err := jet.Check(t.Context(), nc, leafLog); err != nil || states[0].Replicas != 1 {
		t.Errorf("%+v, %v", states, err)
	}
}

// A leaf keeps accepting its clients while it has no link to the hub.
func TestReaderOutlastsALostLeafLink(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, toHub+anybody, "")
	log := s.open(jet.Config{RetryFor: time.Minute})
	heads := collect(t, log)
	waitUntil(t, log.Current)
	s.link.Set(linktest.Shape{Cut: true})
	s.link.Reset()
	waitUntil(t, func() bool { return !log.Connected() || len(heads.done) > 0 })
	s.link.Set(linktest.Shape{})
	s.awaitLink()
	s.must(log.Append(t.Context(), leafHead, []byte("x")))
	if subjects, err := heads.await(1); err != nil || subjects[0] != leafHead {
		t.Errorf("%q, %v", subjects, err)
	}
}

// A member that sees no log behind a leaf without a link must not conclude that none exists.
func TestLostLeafLinkIsNoMissingLog(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newLeafSite(t, 1, toHub+anybody, "")
	log := s.open(jet.Config{APIPrefix: jet.MemberAPIPrefix, RetryFor: time.Second})
	if exists, err := log.Sibling("OTHER").Answers(t.Context(), leafLog.Members); exists || err != nil {
		t.Errorf("a missing log: %t, %v", exists, err)
	}
	log = s.open(jet.Config{APIPrefix: jet.MemberAPIPrefix, RetryFor: time.Second})
	s.hub[0].Shutdown()
	if exists, err := log.Answers(t.Context(), leafLog.Members); err == nil {
		t.Errorf("without the hub: %t, want an error", exists)
	}
}

func TestAbsenceBehindALeafNeedsAQuorum(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newLeafSite(t, 3, toHub+anybody, "")
	log := s.open(jet.Config{RetryFor: 5 * time.Second})
	s.must(log.Append(t.Context(), leafHead, []byte("x")))
	countHeads(t, log, bus.Heads)
	s.hub[1].Shutdown()
	s.hub[2].Shutdown()
	waitUntil(t, func() bool {
		_, err := log.Get(t.Context(), "risk.s.keygen.0.all.a.0")
		return !errors.Is(err, bus.ErrNone)
	})
}

// A leaf checks permissions after it has mapped a request to the hub's domain.
func TestDeniedSubjectOfADomainIsNamed(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, toHub+unmappedAPI, "")
	problems, err := jet.CheckPermissions(t.Context(), s.connect(s.leaf, "operator"), leafLog)
	if err != nil || len(problems) == 0 || !strings.Contains(problems[0].Cause, "$JS.hub.API.DIRECT.GET.>") {
		t.Errorf("CheckPermissions: %v, %v", problems, err)
	}
	_, err = s.open(jet.Config{RetryFor: 5 * time.Second}).Get(t.Context(), leafHead)
	if !errors.Is(err, jet.ErrDenied) || !strings.Contains(err.Error(), "$JS.hub.API.") {
		t.Errorf("Get: %v", err)
	}
}

func TestCheckPermissionsOnADefaultConnection(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, toHub+anybody, "")
	nc, err := nats.Connect("", nats.InProcessServer(s.hub[0]))
	s.must(err)
	defer nc.Close()
	if problems, err := jet.CheckPermissions(t.Context(), nc, leafLog); err != nil || problems != nil {
		t.Errorf("%v, %v", problems, err)
	}
}

// A leaf stores nothing, so its disk cannot be the reason for an unacknowledged write.
func TestLeafIsNotBlamedForTheHub(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, toHub+anybody, "server_name: branch")
	log := s.open(jet.Config{RetryFor: time.Second})
	s.must(log.Append(t.Context(), leafHead, []byte("x")))
	s.link.Set(linktest.Shape{Cut: true})
	err := log.Append(t.Context(), "risk.s.keygen.0.all.a.0", []byte("x"))
	if err == nil || strings.Contains(err.Error(), "branch") || !strings.Contains(err.Error(), "#leaf-nodes") {
		t.Errorf("got %v", err)
	}
}

func TestTrialInAnotherDomainIsNotCalledDeleted(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, "jetstream: enabled, "+anybody,
		fmt.Sprintf("jetstream {store_dir: %q, domain: branch}", t.TempDir()))
	log, err := jet.New(t.Context(), s.connect(s.leaf, "a"),
		jet.Config{Stream: "TRIAL-AAAAAA", Party: "a", Borrowed: true})
	s.must(err)
	if _, err := log.Get(t.Context(), leafHead); err == nil || !strings.Contains(err.Error(), `"branch"`) {
		t.Errorf("got %v, want the domain that answered", err)
	}
}

// An empty message with a status header counts as no record, also when a leaf forwards it.
func TestStoredStatusBehindALeaf(t *testing.T) {
	t.Parallel()
	s := newLeafSite(t, 1, toHub+anybody, "")
	log := s.open(jet.Config{RetryFor: 5 * time.Second})
	nc, err := nats.Connect(s.hub[0].ClientURL())
	s.must(err)
	defer nc.Close()
	for round, status := range []string{"503", "408", "100"} {
		part := fmt.Sprintf("risk.s.keygen.%d.all.a.0", round+1)
		head := strings.TrimSuffix(part, "0") + "head"
		for prefix, record := range map[string]string{jet.PartsPrefix: part, jet.HeadsPrefix: head} {
			m := &nats.Msg{Subject: prefix + leafLog.Name + "." + record, Header: nats.Header{"Status": {status}}}
			_, err := nc.RequestMsg(m, 10*time.Second)
			s.must(err)
			if _, err := log.Get(t.Context(), record); !errors.Is(err, bus.ErrNone) {
				t.Errorf("status %s: %v, want ErrNone", status, err)
			}
		}
	}
	s.must(log.Append(t.Context(), leafHead, []byte("x")))
	if subjects, err := collect(t, log).await(1); err != nil || subjects[0] != leafHead {
		t.Errorf("read %q, %v, want %s", subjects, err, leafHead)
	}
}
