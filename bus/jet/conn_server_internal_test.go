package jet

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
)

// greeter is a server that only sends its greeting and answers pings.
type greeter struct{ version, cluster string }

// Special values of greeter.cluster.
const (
	greeterName = "n1"   // a standalone leaf node, which reports its own name
	noJetStream = "bare" // a server without JetStream
)

func (g greeter) InProcessConn() (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		fmt.Fprintf(server,
			`INFO {"server_name":%q,"version":%q,"cluster":%q,"jetstream":%t,"max_payload":1048576}`+"\r\n",
			greeterName, g.version, g.cluster, g.cluster != noJetStream)
		for lines := bufio.NewScanner(server); lines.Scan(); {
			if lines.Text() == "PING" {
				fmt.Fprint(server, "PONG\r\n")
			}
		}
	}()
	return client, nil
}

func TestMinimumServerVersions(t *testing.T) {
	type works struct{ oneAccount, member, withoutProblem, snapshots bool }
	for server, want := range map[greeter]works{
		{"2.9.25", ""}:      {},
		{"2.10.0", ""}:      {true, false, false, false},
		{"2.12.9", "c"}:     {true, false, false, false},
		{"2.14.0", ""}:      {true, false, false, false},
		{"2.14.3", ""}:      {true, false, false, false},
		{"2.14.3", "c"}:     {true, true, false, false},
		{"2.14.4", ""}:      {true, true, true, false},
		{"2.14.11", ""}:     {true, true, true, false},
		{"2.15.0-RC.1", ""}: {true, true, true, true},

		{"2.9.25", noJetStream}:  {snapshots: true},
		{"2.10.27", noJetStream}: {true, true, true, true},
		{"2.10.27", greeterName}: {true, true, false, true},
	} {
		nc, err := ConnectInProcess(server, "alice")
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		accepted := func(_ *Log, err error) bool {
			if err != nil && !errors.Is(err, ErrVersion) {
				t.Errorf("%v: %v", server, err)
			}
			return err == nil
		}
		got := works{
			accepted(New(t.Context(), nc, Config{Stream: "RISK", Party: "alice"})),
			accepted(New(t.Context(), nc, Config{Stream: "RISK", Party: "alice", APIPrefix: MemberAPIPrefix})),
			len(CheckServer(nc, 512<<10)) == 0,
			accepted(nil, CheckSnapshots(nc)),
		}
		if got != want {
			t.Errorf("%v: %+v, want %+v", server, got, want)
		}
	}
}

// A party that forgot to declare its shared account needs a setting, not a newer server.
func TestVersionRemedySuggestsSharedAccount(t *testing.T) {
	for version, want := range map[string]bool{"2.9.25": false, "2.10.27": true, "2.14.3": true} {
		remedy := versionProblem(version, true, false).Remedy
		if strings.Contains(remedy, "shared_account") != want {
			t.Errorf("%s: %s", version, remedy)
		}
	}
}

// dropper is a server that accepts a login and drops the connection at the next ping. It sends no
// version, so New sees none even if the client has already reconnected.
type dropper struct{}

func (dropper) InProcessConn() (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		fmt.Fprint(server, "INFO {}\r\n")
		lines := bufio.NewScanner(server)
		lines.Scan() // CONNECT
		lines.Scan() // PING
		fmt.Fprint(server, "PONG\r\n")
		lines.Scan()
	}()
	return client, nil
}

func TestNewReportsDroppedConnection(t *testing.T) {
	nc, err := ConnectInProcess(dropper{}, "alice")
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if _, err := New(t.Context(), nc, Config{Stream: "RISK", Party: "alice"}); !errors.Is(err, errDisconnected) {
		t.Errorf("got %v, want %v", err, errDisconnected)
	}
}

func TestReplicasFollowTheCluster(t *testing.T) {
	for cluster, want := range map[string]int{"": 1, "east": clusterReplicas} {
		nc, err := ConnectInProcess(greeter{"2.15.2", cluster}, "operator")
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		if o, err := newOperator(t.Context(), nc, LogConfig{Name: "R"}); err != nil || o.replicas != want {
			t.Errorf("cluster %q: %+v, %v", cluster, o, err)
		}
	}
}

// New checks only the first server's version, so Outage must report an outdated server reached
// after a failover or downgrade.
func TestOutageNamesAnOldServer(t *testing.T) {
	for version, old := range map[string]bool{"2.12.9": true, "2.14.1": true, "2.14.4": false} {
		nc, err := ConnectInProcess(greeter{version: version}, "alice")
		if err != nil {
			t.Fatal(err)
		}
		defer nc.Close()
		log := &Log{nc: nc, cfg: Config{APIPrefix: MemberAPIPrefix}}
		log.outages.Met(nats.ErrTimeout)
		if outage, _ := log.Outage(); errors.Is(outage.Err, ErrVersion) != old {
			t.Errorf("%s: %v", version, outage.Err)
		}
	}
}

func TestDeletesUnreadable(t *testing.T) {
	for version, want := range map[string]bool{
		"": true, "2.10.27": true, "2.14.9": true, "2.14.10": false, "2.15.0": true, "2.15.2": true,
		"2.15.3": false, "2.16.0": false,
	} {
		if got := deletesUnreadable(version); got != want {
			t.Errorf("%q: got %t, want %t", version, got, want)
		}
	}
}
