package jet_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/bustest"
	"riskprop/bus/jet"
	"riskprop/bus/linktest"
)

var oldBinary = flag.String("nats-server", "", "binary of a stock nats-server, for the tests TestOldServer…")

// oldSite hosts a log on one or three processes of the nats-server that the flag names.
type oldSite struct {
	t         *testing.T
	dir       string
	urls      []string
	processes []*exec.Cmd
	routes    map[[2]int]*linktest.Link // cluster links, keyed by source and destination server index
}

func newOldSite(t *testing.T, servers int) *oldSite {
	if *oldBinary == "" {
		t.Skip("needs -nats-server: see the stage nats_versions of .ci/run")
	}
	s := &oldSite{t: t, dir: t.TempDir(), processes: make([]*exec.Cmd, servers),
		routes: make(map[[2]int]*linktest.Link)}
	port, err := linktest.FreePorts(2*servers + 1)
	s.must(err)
	for i := range servers {
		s.urls = append(s.urls, fmt.Sprint("nats://127.0.0.1:", port+i))
		text := fmt.Sprintf("listen: 127.0.0.1:%d\nserver_name: n%d\njetstream {store_dir: store%[2]d}\n", port+i, i)
		text += "max_payload: 4MB\n" // fits bus.MaxRecord; real parties write smaller records
		var routes []string
		for other := range servers {
			if other != i {
				link := linktest.New(linktest.Shape{})
				t.Cleanup(link.Close)
				address, err := link.To(fmt.Sprint("127.0.0.1:", port+servers+other))
				s.must(err)
				s.routes[[2]int{i, other}] = link
				routes = append(routes, "nats://"+address)
			}
		}
		if routes != nil { // nobody listens at the advertised address, so no route bypasses the links
			text += fmt.Sprintf("cluster {name: c, listen: 127.0.0.1:%d, advertise: 127.0.0.1:%d, routes: [%s]}\n",
				port+servers+i, port+2*servers, strings.Join(routes, ","))
		}
		s.must(os.WriteFile(filepath.Join(s.dir, strconv.Itoa(i)), []byte(text), 0o600))
		s.start(i)
		t.Cleanup(func() { s.kill(i) })
	}
	err = jet.Prepare(t.Context(), s.connect("operator", s.urls...), testLogConfig)
	// A new 2.10 cluster sometimes forms without its third server: see docs/nats.md#older-servers.
	for try := 0; err != nil && servers > 1 && try < 2; try++ {
		t.Logf("restarting the servers: %v", err)
		for i := range servers {
			s.kill(i)
			s.start(i)
		}
		err = jet.Prepare(t.Context(), s.connect("operator", s.urls...), testLogConfig)
	}
	s.must(err)
	return s
}

func (s *oldSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *oldSite) start(server int) {
	cmd := exec.Command(*oldBinary, "-c", strconv.Itoa(server))
	cmd.Dir = s.dir
	s.must(cmd.Start())
	s.processes[server] = cmd
}

func (s *oldSite) kill(server int) {
	_ = s.processes[server].Process.Kill() // it may have been killed before
	_ = s.processes[server].Wait()
}

// isolate cuts or restores a server's routes. Its clients stay connected.
func (s *oldSite) isolate(server int, cut bool) {
	for ends, link := range s.routes {
		if slices.Contains(ends[:], server) {
			link.Set(linktest.Shape{Cut: cut})
		}
	}
}

func (s *oldSite) connect(name string, urls ...string) (nc *nats.Conn) {
	waitUntil(s.t, func() bool {
		nc, _ = jet.Dial(s.t.Context(), urls, jet.Credentials{Name: name, SharedAccount: true})
		return nc != nil
	})
	s.t.Cleanup(nc.Close)
	return nc
}

func (s *oldSite) open(party string, retryFor time.Duration, urls ...string) *jet.Log {
	cfg := jet.Config{Stream: stream, Party: party, RetryFor: retryFor,
		Auditor: !slices.Contains(bustest.Members, party)}
	if len(s.urls) == 1 {
		cfg.ReplicaLag = 50 * time.Millisecond
	}
	log, err := jet.New(s.t.Context(), s.connect(party, urls...), cfg)
	s.must(err)
	return log
}

// leader returns the index of the common stream's leader, and all server URLs with the leader's
// first.
func (s *oldSite) leader() (server int, urls []string) {
	states, err := jet.Check(s.t.Context(), s.connect("operator", s.urls...), testLogConfig)
	s.must(err)
	_, err = fmt.Sscanf(states[len(states)-1].Leader, "n%d", &server)
	s.must(err)
	return server, slices.Concat(s.urls[server:], s.urls[:server])
}

// collector accumulates the subjects that a background Tail delivers.
type collector struct {
	*tailing
	subjects []string
	err      error
}

func collect(t *testing.T, log *jet.Log) *collector { return &collector{tailing: tail(t, log)} }

// await waits until n subjects have arrived or Tail fails, and returns all subjects received so
// far.
func (c *collector) await(n int) ([]string, error) {
	timeout := time.After(3 * time.Minute)
	for c.err == nil && (len(c.subjects) < n || len(c.records) > 0 || len(c.done) > 0) {
		select {
		case r := <-c.records:
			c.subjects = append(c.subjects, r.Subject)
		case c.err = <-c.done:
		case <-timeout:
			return nil, fmt.Errorf("fewer than %d heads were delivered", n)
		}
	}
	return c.subjects, c.err
}

// writeRounds writes one head per member for each round in [first, end).
func (s *oldSite) writeRounds(log *jet.Log, first, end int) {
	for round := first; round < end; round++ {
		for _, member := range bustest.Members {
			s.must(log.Append(s.t.Context(), fmt.Sprintf("risk.s.keygen.%d.all.%s.head", round, member), []byte("x")))
		}
	}
}

// wantSameOrder checks that all tails deliver one head per member and round, in the same order.
func (s *oldSite) wantSameOrder(rounds int, tails ...*collector) {
	s.t.Helper()
	n := rounds * len(bustest.Members)
	want, _ := tails[0].await(n)
	for i, tail := range tails {
		if got, err := tail.await(n); err != nil || len(got) != n || !slices.Equal(got, want) {
			s.t.Fatalf("reader %d: %v\n%q, want\n%q", i, err, got, want)
		}
	}
}

func TestOldServerConformance(t *testing.T) {
	bustest.Run(t, func(t *testing.T) bustest.Factory {
		s := newOldSite(t, 1)
		return bustest.Factory{
			Open: func(*testing.T) bus.Log { return s.open("twin", 0, s.urls...) },
			Restart: func(*testing.T) {
				s.kill(0)
				s.start(0)
			},
		}
	})
}

func TestOldServerRollback(t *testing.T) {
	s := newOldSite(t, 1)
	log := s.open("a", 0, s.urls...)
	tail := collect(t, log)
	s.writeRounds(log, 0, 1)
	s.wantSameOrder(1, tail)
	s.kill(0)
	s.must(os.RemoveAll(filepath.Join(s.dir, "store0")))
	s.start(0)
	s.must(jet.Prepare(t.Context(), s.connect("operator", s.urls...), testLogConfig))
	if _, err := tail.await(5); !errors.Is(err, bus.ErrRollback) {
		t.Errorf("got %v, want a rollback", err)
	}
}

func TestOldServerLeaderIsKilled(t *testing.T) {
	t.Parallel()
	s := newOldSite(t, 3)
	leader, urls := s.leader()
	a, b := s.open("a", 2*time.Minute, urls...), s.open("b", 2*time.Minute, urls[1])
	tails := []*collector{collect(t, a), collect(t, b)}
	s.writeRounds(a, 0, 10)
	s.kill(leader)
	s.writeRounds(a, 9, 20) // repeats a round, as after a lost acknowledgement
	if err := b.Append(t.Context(), "risk.s.keygen.9.all.a.head", []byte("y")); !errors.Is(err, bus.ErrTaken) {
		t.Errorf("a second record under one subject: %v", err)
	}
	s.wantSameOrder(20, tails...)
	s.start(leader)
	s.wantSameOrder(20, tails[0], collect(t, s.open("c", 2*time.Minute, urls[0])))
}

// In a partly upgraded cluster, the connected server can reset a consumer, but its leader cannot.
func TestOldServerLeadsBesideANewOne(t *testing.T) {
	t.Parallel()
	s := newOldSite(t, 3)
	s.kill(0)
	writer := s.open("b", 2*time.Minute, s.urls[1])
	s.writeRounds(writer, 0, 2)
	s.wantSameOrder(2, collect(t, s.open("a", 2*time.Minute, s.urls[1]))) // an old server now leads a's consumer

	options, err := server.ProcessConfigFile(filepath.Join(s.dir, "0"))
	s.must(err)
	options.StoreDir, options.NoLog, options.NoSigs = filepath.Join(s.dir, "store0"), true, true
	upgraded, err := server.NewServer(options)
	s.must(err)
	upgraded.Start()
	t.Cleanup(upgraded.Shutdown)
	tail := collect(t, s.open("a", time.Minute, s.urls[0]))
	s.writeRounds(writer, 2, 4)
	s.wantSameOrder(4, tail)
}

// A party on a partitioned server must not consider its view current or a record absent. Otherwise
// riskprop monthly would exclude an honest bank.
func TestOldServerPartition(t *testing.T) {
	t.Parallel()
	s := newOldSite(t, 3)
	leader, urls := s.leader()
	stuck, mobile := s.open("a", 2*time.Second, urls[0]), s.open("b", 2*time.Minute, urls...)
	writer := s.open("c", 2*time.Minute, urls[1])
	s.writeRounds(writer, 0, 2)
	tails := []*collector{collect(t, writer), collect(t, mobile), collect(t, stuck)}
	s.wantSameOrder(2, tails...)
	waitUntil(t, stuck.Current)

	s.isolate(leader, true)
	time.Sleep(4 * time.Second) // long enough for the other servers to start an election
	if err := bus.ReadAll(t.Context(), stuck, 0, bus.Heads, func(bus.Record) error { return nil }); err == nil {
		t.Error("a reader has caught up with a leader that has no quorum")
	}
	waitUntil(t, func() bool { return !stuck.Current() })
	const part = "risk.s.keygen.2.all.c.0"
	s.must(writer.Append(t.Context(), part, []byte("x")))
	s.writeRounds(writer, 2, 4)
	waitUntil(t, func() bool {
		_, err := stuck.Get(t.Context(), part)
		return err != nil && !errors.Is(err, bus.ErrNone)
	})
	if err := stuck.Append(t.Context(), part, []byte("y")); err == nil {
		t.Error("a server without a quorum has acknowledged a write")
	}
	s.wantSameOrder(4, tails[:2]...)

	s.isolate(leader, false)
	s.wantSameOrder(4, tails...)
	waitUntil(t, stuck.Current)
	waitUntil(t, func() bool {
		data, _ := stuck.Get(t.Context(), part)
		return string(data) == "x"
	})
}

// An empty message with a status header counts as no record, although the server may not be able to
// omit headers from a direct get.
func TestOldServerStoredStatus(t *testing.T) {
	s := newOldSite(t, 1)
	member := bustest.Members[0]
	nc := s.connect(member, s.urls...)
	log := s.open(bustest.Members[1], 2*time.Second, s.urls...)
	for round, status := range []string{"503", "408"} {
		part := fmt.Sprintf("risk.s.keygen.%d.all.%s.0", round, member)
		head := strings.TrimSuffix(part, "0") + "head"
		for prefix, record := range map[string]string{jet.PartsPrefix: part, jet.HeadsPrefix: head} {
			m := &nats.Msg{Subject: prefix + stream + "." + record, Header: nats.Header{"Status": {status}}}
			_, err := nc.RequestMsg(m, 10*time.Second)
			s.must(err)
			if _, err := log.Get(t.Context(), record); !errors.Is(err, bus.ErrNone) {
				t.Errorf("status %s: %v, want ErrNone", status, err)
			}
		}
		if _, _, err := log.LastHead(t.Context(), member, "*"); !errors.Is(err, bus.ErrNone) {
			t.Errorf("status %s as the last head: %v, want ErrNone", status, err)
		}
	}
	heads := collect(t, log)
	s.writeRounds(log, 2, 3)
	if subjects, err := heads.await(len(bustest.Members)); err != nil {
		t.Errorf("read %q: %v", subjects, err)
	}
}
