package trial_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// serveStock starts n unmodified NATS servers with the given settings, clustered if n > 1. It
// points NATS_URL at the first and changes to a temporary directory.
func serveStock(t *testing.T, n int, settings string) (servers []*server.Server) {
	clitest.ChdirTemp(t)
	port := clitest.FreePorts(t, 2*n)
	for i := range n {
		text := fmt.Sprintf("listen: 127.0.0.1:%d\nserver_name: n%d\njetstream {store_dir: %q, max_file_store: %s}\n",
			port+i, i, t.TempDir(), clitest.MaxStore)
		if n > 1 {
			text += fmt.Sprintf("cluster {name: c, listen: 127.0.0.1:%d, routes: [nats://127.0.0.1:%d]}\n",
				port+n+i, port+n+(i+1)%n)
		}
		options := &server.Options{NoSigs: true}
		clitest.Check(t, options.ProcessConfigString(text+settings))
		s, err := server.NewServer(options)
		clitest.Check(t, err)
		s.Start()
		t.Cleanup(func() {
			s.Shutdown()
			s.WaitForShutdown()
		})
		servers = append(servers, s)
	}
	formed := func(s *server.Server) bool { return n == 1 || len(s.JetStreamClusterPeers()) == n }
	for begun := time.Now(); !slices.ContainsFunc(servers, formed); time.Sleep(20 * time.Millisecond) {
		if time.Since(begun) > time.Minute {
			t.Fatal("the cluster has not formed")
		}
	}
	t.Setenv("NATS_URL", fmt.Sprint("nats://127.0.0.1:", port))
	return servers
}

// account returns server settings for a NATS account with the given JetStream limits. Anonymous
// clients get the given permissions.
func account(limits, permissions string) string {
	return fmt.Sprintf("accounts {A {jetstream {%s}, users: [{user: admin}, {user: u, permissions {%s}}]}}\n"+
		"no_auth_user: u\n", limits, permissions)
}

// admin connects as the unrestricted user defined by [account].
func admin(t *testing.T) jetstream.JetStream {
	nc, err := nats.Connect(os.Getenv("NATS_URL"), nats.UserInfo("admin", ""))
	clitest.Check(t, err)
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	clitest.Check(t, err)
	return js
}

func streams(t *testing.T) (all []*jetstream.StreamInfo) {
	list := admin(t).ListStreams(t.Context())
	for s := range list.Info() {
		all = append(all, s)
	}
	clitest.Check(t, list.Err())
	return all
}

// mustSetUp sets up a trial in the directory "trial". It returns alice's configuration and any
// warnings.
func mustSetUp(t *testing.T, flags ...string) (*config.Party, string) {
	t.Helper()
	got := setUp(t, "trial", append(flags, "--alert-share=1")...)
	if got.Status != cli.StatusOK {
		t.Fatalf("%+v", got)
	}
	p, err := config.Load("trial/alice/config.yaml", config.ParseParty)
	clitest.Check(t, err)
	return p, got.Stderr
}

// wantRefusal checks that a command failed with an error message containing cause.
func wantRefusal(t *testing.T, got clitest.Outcome, cause string) {
	t.Helper()
	if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, cause) {
		t.Errorf("want %q: %+v", cause, got)
	}
}

func runBanks(t *testing.T) {
	var banks sync.WaitGroup
	for _, bank := range []string{"alice", "bob", "charlie"} {
		banks.Go(func() {
			if status, o := party(t, bank); status != cli.StatusOK {
				t.Errorf("%s: status %d: %+v", bank, status, o)
			}
		})
	}
	banks.Wait()
}

func TestFitsIn100MB(t *testing.T) {
	serveStock(t, 1, account("max_file: 100000000, max_bytes_required: true, max_streams: 7", ""))
	clitest.MustRun(t, "demo", "--setup", "trial", "--key-bits", "512")
	if long.Enabled() {
		runBanks(t)
	}
	wantUnchangedByOperator(t)
}

// wantUnchangedByOperator checks that the operator's commands accept the log as it is.
func wantUnchangedByOperator(t *testing.T) {
	t.Helper()
	var report struct{ Result string }
	text := clitest.MustRun(t, "log", "create", "-c", "trial/operator", "--json")
	if err := json.Unmarshal([]byte(text), &report); err != nil || report.Result != "found" {
		t.Errorf("%s: %v", text, err)
	}
	clitest.MustRun(t, "doctor", "-c", "trial/operator")
}

func TestFallsBackToOneReplica(t *testing.T) {
	for name, c := range map[string]struct {
		servers int
		limits  string
	}{"small account": {3, "max_file: 50MB"}, "two servers": {2, ""}} {
		t.Run(name, func(t *testing.T) {
			if c.servers == 2 {
				long.Test(t) // slow, because setup waits for a third server
			}
			serveStock(t, c.servers, account(c.limits, ""))
			p, warnings := mustSetUp(t)
			if len(p.Servers) != c.servers {
				t.Errorf("the servers are %q", p.Servers)
			}
			runBanks(t)
			wantUnchangedByOperator(t)
			all := streams(t)
			replicated := slices.ContainsFunc(all, func(s *jetstream.StreamInfo) bool { return s.Config.Replicas > 1 })
			if len(all) != 7 || replicated || !strings.Contains(warnings, "one replica") {
				t.Errorf("%d streams, replicated: %t, warnings: %s", len(all), replicated, warnings)
			}
		})
	}
}

func TestInboxPrefix(t *testing.T) {
	const perParty = "_INBOX_alice.> _INBOX_bob.> _INBOX_charlie.> _INBOX_operator.> _INBOX_auditor.>"
	for _, c := range []struct{ allowed, flags, want string }{
		{"_INBOX.>", "", "_INBOX"},
		{"team.>", "--inbox-prefix team.in", "team.in"},
		{perParty, "", ""},
	} {
		serveStock(t, 1, account("", "subscribe: [READ.>, "+strings.ReplaceAll(c.allowed, " ", ",")+"]"))
		wantRefusal(t, setUp(t, "trial", "--inbox-prefix", "other"), "other.>")
		wantRefusal(t, setUp(t, "trial", "--inbox-prefix", "team.>"), "invalid inbox prefix")
		p, warnings := mustSetUp(t, strings.Fields(c.flags)...)
		if p.InboxPrefix != c.want || warnings != "" {
			t.Errorf("%+v: %q, %s", c, p.InboxPrefix, warnings)
		}
		clitest.MustRun(t, "party", "-c", "trial/alice", "--dry-run")
		clitest.MustRun(t, append([]string{"demo", "--teardown", p.Log}, strings.Fields(c.flags)...)...)
	}
}

func TestSetupChecksThePermissionsOfBanks(t *testing.T) {
	for subject, kind := range map[string]string{
		"parts.>": "publish", "heads.>": "publish", "READ.>": "subscribe",
		"$JS.API.DIRECT.GET.>": "publish", "$JS.API.CONSUMER.RESET.>": "publish",
	} {
		serveStock(t, 1, account("", fmt.Sprintf("%s {deny: [%q, '$SYS.>']}", kind, subject)))
		wantRefusal(t, setUp(t, "trial"), kind+" to "+subject)
		clitest.NothingLeft(t)
		if left := streams(t); left != nil {
			t.Errorf("%s: %d streams are left", subject, len(left))
		}
	}
}

// Errors state their cause, and do not suggest a shorter key where it would not help.
func TestRefusalsNameTheirCause(t *testing.T) {
	for settings, cause := range map[string]string{
		"accounts {A {users: [{user: u}]}}\nno_auth_user: u": "has no JetStream",
		account("max_file: 0", ""):                           "has no file storage",
		account("max_streams: 3", ""):                        "max_streams",
	} {
		serveStock(t, 1, settings)
		got := setUp(t, "trial")
		wantRefusal(t, got, cause)
		if strings.Contains(got.Stderr, "--key-bits") || strings.Contains(got.Stderr, "warning") {
			t.Errorf("%+v", got)
		}
	}
	serveStock(t, 1, account("", "publish {deny: '$JS.API.STREAM.DELETE.>'}"))
	js := admin(t)
	_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "INVENTORY", Subjects: []string{"parts.>"}})
	clitest.Check(t, err)
	wantRefusal(t, setUp(t, "trial"), "INVENTORY")
	if all := streams(t); len(all) != 1 || all[0].State.Msgs != 0 {
		t.Errorf("%d streams, and %d messages in the first", len(all), all[0].State.Msgs)
	}
	clitest.Check(t, js.DeleteStream(t.Context(), "INVENTORY"))
	mustSetUp(t)
	wantRefusal(t, clitest.Run(t, "replay", "-c", "trial/auditor"), "--follow")
	wantRefusal(t, clitest.Run(t, "demo", "--teardown", "trial"), "$JS.API.STREAM.DELETE.TRIAL-")
}

func TestTeardownByName(t *testing.T) {
	serveStock(t, 1, account("max_streams: 7", ""))
	p, _ := mustSetUp(t)
	runBanks(t)
	clitest.MustRun(t, "doctor", "-c", "trial/alice")
	wantRefusal(t, setUp(t, "trial"), "--teardown trial")
	clitest.Check(t, os.RemoveAll("trial"))
	wantRefusal(t, setUp(t, "trial"), p.Log)
	clitest.MustRun(t, "demo", "--teardown", p.Log)

	// Given only a log name, teardown relies on the log's sessions to distinguish a trial from a
	// real consortium.
	p, _ = mustSetUp(t)
	clitest.Check(t, open(t, "bob").Append(t.Context(), "risk.run-2026-01.propagate.0.all.bob.head", []byte("x")))
	wantRefusal(t, clitest.Run(t, "demo", "--teardown", p.Log), "run-2026-01")
	clitest.Check(t, admin(t).DeleteStream(t.Context(), p.Log+"-PARTS-bob"))
	clitest.MustRun(t, "demo", "--teardown", "trial")
	if left := streams(t); left != nil {
		t.Errorf("%d streams of an incomplete log are left", len(left))
	}
}

func TestTeardownRefusesAnotherOwner(t *testing.T) {
	serveStock(t, 1, account("", ""))
	first, _ := mustSetUp(t)
	clitest.Check(t, os.RemoveAll("trial"))
	second, _ := mustSetUp(t)
	text, err := os.ReadFile("trial/operator/config.yaml")
	clitest.Check(t, err)
	write(t, "trial/operator/config.yaml", strings.Replace(string(text), second.Log, first.Log, 1))
	wantRefusal(t, clitest.Run(t, "demo", "--teardown", "trial"), "another consortium")
	if n := len(streams(t)); n != 14 {
		t.Errorf("%d streams, want 14", n)
	}
}

func TestTeardownUnblocksTail(t *testing.T) {
	serve(t)
	mustSetUp(t)
	log := open(t, "alice")
	teardown := sync.OnceFunc(func() { clitest.MustRun(t, "demo", "--teardown", "trial") })
	err := log.Tail(t.Context(), 0, bus.Heads, func(bus.Record) error { return nil }, func() error {
		teardown()
		return nil
	})
	if !strings.Contains(fmt.Sprint(err), "was deleted") {
		t.Error(err)
	}
}
