package trial_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/certificate"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/crypto/fixed"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// serve starts a server without authentication, points NATS_URL at it, and changes to a temporary
// directory.
func serve(t *testing.T) {
	clitest.ChdirTemp(t)
	server, err := natsserver.Start(natsserver.Config{StoreDir: t.TempDir(), Name: "test",
		Port: clitest.FreePorts(t, 1)})
	clitest.Check(t, err)
	t.Cleanup(server.Shutdown)
	t.Setenv("NATS_URL", server.URL())
}

// serveWith is like serve but adds settings to the server's configuration. It returns the server's
// URL.
func serveWith(t *testing.T, settings string) string {
	clitest.ChdirTemp(t)
	dir := t.TempDir()
	text := fmt.Sprintf("listen: 127.0.0.1:-1\njetstream {store_dir: %q, sync_interval: always}\n%s", dir, settings)
	file := filepath.Join(dir, "server.conf")
	clitest.Check(t, os.WriteFile(file, []byte(text), 0o600))
	server, err := natsserver.StartFile(file, zerolog.Nop())
	clitest.Check(t, err)
	t.Cleanup(server.Shutdown)
	t.Setenv("NATS_URL", server.URL())
	return server.URL()
}

// setUp runs demo --setup to create a trial in dir from the example data.
func setUp(t *testing.T, dir string, flags ...string) clitest.Outcome {
	example := t.TempDir()
	clitest.WriteExample(t, example)
	return clitest.Run(t, append([]string{"demo", "--setup", dir, "--data", example, "--key-bits", "512"}, flags...)...)
}

// open connects to the trial's log as the named party.
func open(t *testing.T, name string) *jet.Log {
	c, err := client.Load(t.Context(), filepath.Join("trial", name, "config.yaml"), client.Hooks{})
	clitest.Check(t, err)
	log, done, err := client.Dial(t.Context(), c.Config, c.Identity, zerolog.Nop())
	clitest.Check(t, err)
	t.Cleanup(done)
	return log
}

// The generated session file reflects the command-line flags.
func TestFlagsBecomeTheSession(t *testing.T) {
	long.Gate(t)
	serve(t)
	var amount fixed.Amount
	clitest.Check(t, amount.UnmarshalText([]byte("12.5")))
	for i, c := range []struct {
		flags string
		want  config.Parameters
	}{
		{"", config.Parameters{AlertShare: 0.02}},
		{"--alert-share 1", config.Parameters{}},
		{"--max-unmatched 1", config.Parameters{AlertShare: 0.02, MaxUnmatched: 1}},
		{"--alert-share 0.00001 --iterations 2 --delta 0.5,0.25 --rules reference --outside ignore",
			config.Parameters{AlertShare: 0.00001, Delta: []float64{0.5, 0.25},
				ReferenceRules: true, IgnoreOutside: true}},
		{"--leave-out wages,rent --min-amount 12.5",
			config.Parameters{AlertShare: 0.02, LeaveOut: []string{"rent", "wages"}, MinAmount: amount}},
		{"--method neighbourhood --noise 0.05 --open-share 0.25",
			config.Parameters{Method: schema.Neighbourhood, Noise: 0.05, OpenShare: 0.25}},
	} {
		dir := fmt.Sprint("trial", i)
		clitest.MustRun(t, append([]string{"demo", "--setup", dir, "--key-bits", "1024"},
			strings.Fields(c.flags)...)...)
		session, err := config.LoadSession(filepath.Join(dir, "bob", "session.yaml"))
		clitest.Check(t, err)
		got, err := session.Propagation()
		clitest.Check(t, err)
		want, err := c.want.Propagate(1)
		clitest.Check(t, err)
		want.Session = "trial"
		want.KeyBits, want.Threshold, want.Covers, want.MaxRuns = 1024, 1, got.Covers, 1
		if !reflect.DeepEqual(got.Fields(), want.Fields()) || !dates.IsMonth(got.Covers) {
			t.Errorf("%s:\n%v, want\n%v", c.flags, got.Fields(), want.Fields())
		}
	}
}

// If the server has too little storage, the error states how much the trial needs. Its advice must
// not depend on the trial directory, which does not exist.
func TestServerTooSmall(t *testing.T) {
	serveWith(t, fmt.Sprintf("jetstream {store_dir: %q, sync_interval: always, max_file_store: 20MB}\n"+
		"authorization {token: secret}", t.TempDir()))
	t.Setenv("NATS_TOKEN", "secret")
	got := setUp(t, "trial")
	if got.Status != cli.StatusFailed || !regexp.MustCompile(`needs \d\d MB .*--key-bits`).MatchString(got.Stderr) ||
		strings.Contains(got.Stderr, "--quota") {
		t.Errorf("%+v", got)
	}
	clitest.NothingLeft(t)
}

// A failed setup reports its cause without revealing the password. It leaves no files or streams
// behind, so the next invocation succeeds.
func TestRefusals(t *testing.T) {
	const secret = "pass-4711"
	address := serveWith(t, strings.ReplaceAll(`accounts {
		PLAIN {users: [{user: plain, password: SECRET}]}
		SMALL {jetstream: {max_file: 1MB}, users: [{user: small, password: SECRET}]}
		TEAM {jetstream: {max_streams: 7}, users: [{user: team, password: SECRET},
			{user: limited, password: SECRET, permissions: {publish: {deny: "$JS.API.CONSUMER.CREATE.>"}}}]}
	}`, "SECRET", secret))
	t.Setenv("NATS_PASSWORD", secret)
	for _, c := range []struct{ user, flags, cause string }{
		{"nobody", "", "refuses the login from NATS_USER and NATS_PASSWORD"},
		{"", "", "NATS_PASSWORD is set without NATS_USER"},
		{"plain", "", "has no JetStream"},
		{"small", "", "max_file"},
		{"limited", "", "CONSUMER.CREATE"},
		{"team", "--server " + strings.Replace(address, "//", "//team:"+secret+"@", 1), "--server contains credentials"},
		{"team", "--server nats.invalid", "--allow-non-tls"},
		{"team", "--server http://127.0.0.1:1", "--server: "},
		{"team", "--ca missing.pem", "missing.pem"},
		{"team", "--method neighbourhood", "needs a single period"},
		{"team", "--threshold 2", "threshold"},
	} {
		t.Setenv("NATS_USER", c.user)
		got := setUp(t, "trial", strings.Fields(c.flags)...)
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, c.cause) ||
			strings.Contains(got.Stderr, secret) {
			t.Errorf("%+v: %+v", c, got)
		}
		clitest.NothingLeft(t)
	}
	if got := setUp(t, "trial"); got.Status != cli.StatusOK {
		t.Errorf("%+v", got)
	}
	before, _ := os.ReadFile("trial/alice/identity.yaml")
	got := setUp(t, "trial")
	if after, _ := os.ReadFile("trial/alice/identity.yaml"); got.Status != cli.StatusFailed ||
		string(after) != string(before) {
		t.Errorf("a second set-up in the folder: %+v", got)
	}
}

// Credentials in NATS_URL are used, but not printed or stored.
func TestLoginInTheURL(t *testing.T) {
	address := serveWith(t, "authorization {user: team, password: 'p@ss-4711'}")
	t.Setenv("NATS_URL", strings.Replace(address, "//", "//team:p%40ss-4711@", 1))
	got := setUp(t, "trial")
	text, _ := os.ReadFile("trial/alice/config.yaml")
	if got.Status != cli.StatusOK || strings.Contains(got.Stdout+string(text), "ss-4711") {
		t.Fatalf("%+v\n%s", got, text)
	}
	clitest.MustRun(t, "party", "-c", "trial/alice", "--dry-run")
}

// The test uses 0.0.0.0 because it reaches this machine but is not a loopback address.
func TestPrivateNetwork(t *testing.T) {
	serve(t)
	t.Setenv("NATS_URL", strings.Replace(os.Getenv("NATS_URL"), "127.0.0.1", "0.0.0.0", 1))
	if got := setUp(t, "trial"); got.Status != cli.StatusFailed {
		t.Fatalf("without the flag: %+v", got)
	}
	setUp(t, "trial", "--allow-non-tls")
	clitest.MustRun(t, "party", "-c", "trial/alice", "--dry-run")
}

// Trial directories are handed to other people, so setup copies the CA certificate but omits any
// private key in the same file.
func TestPrivateCA(t *testing.T) {
	ca, pairs, err := certificate.Development([]string{"127.0.0.1"}, time.Now())
	clitest.Check(t, err)
	bundle, own := filepath.Join(t.TempDir(), "ca.pem"), filepath.Join(t.TempDir(), "server.pem")
	clitest.Check(t, os.WriteFile(bundle, slices.Concat(ca, pairs[0].Key), 0o600))
	clitest.Check(t, os.WriteFile(own, slices.Concat(pairs[0].Cert, pairs[0].Key), 0o600))
	serveWith(t, fmt.Sprintf("authorization {token: t}\ntls {cert_file: %q, key_file: %[1]q}", own))
	t.Setenv("NATS_TOKEN", "t")
	t.Setenv("NATS_CA", bundle)
	setUp(t, "trial")
	clitest.Check(t, os.Remove(bundle))
	clitest.MustRun(t, "party", "-c", "trial/alice", "--dry-run")
	if copied, err := os.ReadFile("trial/alice/ca.pem"); string(copied) != string(ca) {
		t.Errorf("the folder has %s, %v", copied, err)
	}
}

// After teardown, commands fail instead of waiting for the deleted log.
func TestLogIsGone(t *testing.T) {
	serve(t)
	setUp(t, "trial")
	clitest.MustRun(t, "demo", "--teardown", "trial")
	for _, command := range []string{"party", "status", "audit"} {
		got := clitest.Run(t, command, "-c", "trial/alice")
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "have no log TRIAL-") {
			t.Errorf("%s: %+v", command, got)
		}
		if !strings.Contains(got.Stderr, "new folder") { // --setup refuses the old one
			t.Errorf("%s does not advise a new folder: %s", command, got.Stderr)
		}
	}
}

func TestTeardownIsOnlyForTrials(t *testing.T) {
	serve(t)
	setUp(t, "trial")
	const file = "trial/operator/config.yaml"
	text, err := os.ReadFile(file)
	clitest.Check(t, err)
	clitest.Check(t, os.WriteFile(file, []byte(strings.Replace(string(text), "TRIAL-", "RISK-", 1)), 0o600))
	clitest.MustRun(t, "log", "create", "-c", "trial/operator", "--quota=0.01")
	for _, dir := range []string{"trial", "trial/alice", "missing"} {
		if got := clitest.Run(t, "demo", "--teardown", dir); got.Status != cli.StatusFailed {
			t.Errorf("%s: %+v", dir, got)
		}
	}
	clitest.MustRun(t, "log", "check", "-c", "trial/operator")
}

type outcome struct{ Verdict, Culprit, Reason string }

// party runs a bank's party, and returns its exit status and its outcome.
func party(t *testing.T, bank string) (status int, o outcome) {
	got := clitest.Run(t, "party", "-c", "trial/"+bank, "--json")
	if err := json.Unmarshal([]byte(got.Stdout), &o); err != nil {
		t.Errorf("%+v: %v", got, err)
	}
	return got.Status, o
}

// In a shared NATS account, bob can write to alice's slot. This blocks her, but the forged record
// is not attributed to her.
func TestSharedAccountLetsAMemberBlockAnother(t *testing.T) {
	serve(t)
	setUp(t, "trial")
	slot := schema.Slot{Session: "trial", Proto: schema.Propagate, To: schema.All, From: "alice", Part: schema.HeadPart}
	clitest.Check(t, open(t, "bob").Append(t.Context(), slot.Subject(), []byte("forged")))
	if status, o := party(t, "alice"); status == cli.StatusOK || o.Culprit != "" ||
		!strings.Contains(o.Reason, slot.Subject()) {
		t.Errorf("status %d: %+v", status, o)
	}
	var state struct{ State string }
	text := clitest.MustRun(t, "status", "-c", "trial/auditor", "--json")
	if err := json.Unmarshal([]byte(text), &state); err != nil || state.State != "silent" {
		t.Errorf("%s: %v", text, err)
	}
}
