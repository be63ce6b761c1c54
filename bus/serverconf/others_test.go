package serverconf_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"
	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/bus/serverconf"
	"riskprop/bus/serverconf/servertest"
	"riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/long"
)

// externalConfig is the base configuration of an externally operated server.
const externalConfig = `
listen: "127.0.0.1:-1"
jetstream: {store_dir: %q, sync_interval: always}
`

// startExternal starts a server with extra appended to externalConfig, and prepares the log.
func startExternal(t *testing.T, s *servertest.Site, extra string) {
	t.Helper()
	s.Edit = func(string) string { return fmt.Sprintf(externalConfig, s.Config.Servers[0].StoreDir) + extra }
	s.StartAll(t)
}

// checkAccess verifies that the members and the auditor can use the log normally, and that several
// forbidden operations are denied.
func checkAccess(t *testing.T, s *servertest.Site) {
	t.Helper()
	alice, bob, auditor := s.Open(t, "alice"), s.Open(t, "bob"), s.Open(t, servertest.Auditor)
	const heads = 100
	for i := range heads {
		mustAppend(t, alice, head("alice", i))
	}
	for _, subject := range []string{part("alice", "all", 0), part("alice", "bob", 0)} {
		mustAppend(t, alice, subject)
		if data, err := bob.Get(t.Context(), subject); err != nil || string(data) != subject {
			t.Errorf("bob's Get of %s = %q, %v", subject, data, err)
		}
	}
	for _, log := range []*jet.Log{alice, bob, auditor} {
		if got := readAll(t, s, log); len(got) != heads {
			t.Errorf("read %d heads", len(got))
		}
		if _, err := log.Now(t.Context()); err != nil {
			t.Error(err)
		}
		if stats := log.Stats(); stats != (jet.Stats{}) {
			t.Errorf("stats are %+v, want zeros", stats)
		}
	}
	checkAnsweredOnce(t, s)
	_, private := auditor.Get(t.Context(), part("alice", "bob", 0))
	for call, err := range map[string]error{
		"Append of another's head":      bob.Append(t.Context(), head("alice", heads), []byte("x")),
		"Append of another's part":      bob.Append(t.Context(), part("alice", "bob", 1), []byte("x")),
		"Append by the auditor":         auditor.Append(t.Context(), head(servertest.Auditor, 0), []byte("x")),
		"the auditor's Get of a secret": private,
	} {
		if !errors.Is(err, nats.ErrPermissionViolation) {
			t.Errorf("%s = %v, want a permission violation", call, err)
		}
	}
}

// An externally operated server can include the generated accounts alongside its own.
func TestIncludedAccounts(t *testing.T) {
	t.Parallel()
	s := servertest.New(t, 1, false, "alice", "bob")
	accounts, err := s.Config.RenderAccounts()
	if err != nil {
		t.Fatal(err)
	}
	configDir := filepath.Dir(s.Config.Servers[0].StoreDir) // directory of the server's configuration file
	if err := os.WriteFile(filepath.Join(configDir, "accounts.conf"), []byte(accounts), 0o600); err != nil {
		t.Fatal(err)
	}
	startExternal(t, s, `accounts {
		SHOP: {jetstream: enabled, users: [{user: shop, password: shop}]}
		include "accounts.conf"
	}`)
	checkAccess(t, s)
}

// A stock nats-server with no accounts admits everybody, so the generated configuration must fail
// to load if the included accounts file is empty.
func TestAnEmptyFileOfAccountsIsRefused(t *testing.T) {
	s := servertest.New(t, 1, false, "alice")
	s.Config.Accounts = "accounts.conf"
	path := s.Write(t, 0)
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "accounts.conf"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := natsserver.StartFile(path, zerolog.Nop()); err == nil || !strings.HasSuffix(err.Error(), "account not defined for stream export") {
		t.Errorf("StartFile = %v", err)
	}
}

// operatorMode runs nsc in a temporary directory to manage accounts for servers in NATS operator
// mode.
type operatorMode struct {
	t   *testing.T
	dir string
	env []string
}

// newOperatorMode creates a NATS operator that requires signing keys. If nsc is not on the PATH, it
// is built without optimization, which is faster overall for so few invocations.
func newOperatorMode(t *testing.T) *operatorMode {
	t.Helper()
	o := &operatorMode{t, t.TempDir(), os.Environ()}
	if _, err := exec.LookPath("nsc"); err != nil {
		install := hermetic.Go("install", "-gcflags=github.com/...=-N -l -dwarf=false", "-ldflags=-s -w",
			"github.com/nats-io/nsc/v2@v2.15.0")
		install.Env = append(install.Env, "GOBIN="+o.dir)
		if out, err := install.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	o.env = append(o.env, "PATH="+os.Getenv("PATH")+":"+o.dir,
		"HOME="+o.dir, "NSC_HOME="+o.dir, "NKEYS_PATH="+o.dir, "XDG_CONFIG_HOME="+o.dir, "XDG_DATA_HOME="+o.dir)
	o.run("nsc add operator --name THEIRS --sys --generate-signing-key && nsc edit operator --require-signing-keys")
	return o
}

// run runs a shell script in o.dir and returns its standard output.
func (o *operatorMode) run(script string) string {
	o.t.Helper()
	cmd := exec.CommandContext(o.t.Context(), "sh", "-c", script)
	cmd.Dir, cmd.Env = o.dir, o.env
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		o.t.Fatalf("%v: %s%s", err, out, &stderr)
	}
	return string(out)
}

// intruder creates a user in account and returns its credentials. The user has no permission list,
// so only the account restricts it.
func (o *operatorMode) intruder(account string) jet.Credentials {
	o.t.Helper()
	key, err := nkeys.CreateUser()
	if err != nil {
		o.t.Fatal(err)
	}
	public, err := key.PublicKey()
	if err != nil {
		o.t.Fatal(err)
	}
	o.run(fmt.Sprintf("nsc add user --account %s --name intruder --public-key %s", account, public))
	jwt := o.jwt(fmt.Sprintf("nsc describe user --account %s --name intruder --raw", account))
	return jet.Credentials{Name: "intruder", NKey: public, Sign: key.Sign, JWT: func() (string, error) { return jwt, nil }}
}

// jwt returns the JWT that a command prints.
func (o *operatorMode) jwt(command string) string {
	o.t.Helper()
	jwt, err := nkeys.ParseDecoratedJWT([]byte(o.run(command)))
	if err != nil {
		o.t.Fatal(err)
	}
	return jwt
}

// jwts runs the nsc script generated from c and returns the users' JWTs by name.
func (o *operatorMode) jwts(c serverconf.Config) map[string]string {
	o.t.Helper()
	script, err := c.RenderScript()
	if err != nil {
		o.t.Fatal(err)
	}
	o.run(script)
	jwts := make(map[string]string)
	for _, u := range append(c.Members, *c.Auditor, c.Operator) {
		jwts[u.Name] = o.jwt("cat " + u.Name + ".jwt")
	}
	return jwts
}

// The accounts created by the nsc script must behave like the accounts in a configuration file.
// Rerunning the script adds anything that is missing.
func TestAccountsMadeByScript(t *testing.T) {
	long.Test(t)
	t.Parallel()
	o := newOperatorMode(t)
	old, s := servertest.New(t, 1, false, "bob"), servertest.New(t, 1, false, "alice", "bob")
	old.Config.Operator, old.Config.Auditor = s.Config.Operator, s.Config.Auditor
	old.JWTs = o.jwts(old.Config)
	// Set up alice's account and user with an earlier version's settings, which the script must
	// upgrade.
	o.run(`set -e
		nsc delete export --account RISKPROP --subject '$JS.FC.*.*.*.*.*'
		nsc add account --name RISKPROP-alice
		nsc edit account --name RISKPROP-alice --sk generate
		nsc generate activation --account RISKPROP --target-account RISKPROP-alice --output-file token \
			--subject '$JS.API.DIRECT.GET.*.parts.*.risk.*.*.*.*.alice.*'
		nsc add import --account RISKPROP-alice --token token \
			--local-subject 'RISK.API.DIRECT.GET.$1.parts.$2.risk.$3.$4.$5.$6.alice.$7'
		nsc add user --account RISKPROP-alice --name alice --allow-pub '$JS.FC.*.alice.*' -k ` + s.Credentials("alice").NKey)
	o.run("nsc delete user --revoke --account RISKPROP-bob --name bob")
	viewer := addViewer(t, s)
	s.JWTs = o.jwts(s.Config)
	viewerJWT := o.jwt("cat viewer.jwt")
	viewer.JWT = func() (string, error) { return viewerJWT, nil }
	o.run(`nsc add account --name SHOP
		nsc edit account --name SHOP --sk generate
		owner=$(nsc describe account --name RISKPROP --field sub | tr -d '"')
		nsc add import --account SHOP --src-account "$owner" --service --remote-subject 'heads.*.risk.*.*.*.all.alice.head'`)
	bob, shop := o.intruder("RISKPROP-bob"), o.intruder("SHOP")
	startExternal(t, s, o.run("nsc generate config --mem-resolver"))
	checkAccess(t, s)
	checkViewer(t, s, viewer)
	for _, name := range []string{"alice", "bob"} {
		user := o.run("nsc describe user --json --account RISKPROP-" + name + " --name " + name)
		if !strings.Contains(user, `"WEBSOCKET"`) {
			t.Errorf("%s may not use websockets: %s", name, user)
		}
	}
	if _, err := jet.Dial(t.Context(), s.URLs(), old.Credentials("bob")); !errors.Is(err, jet.ErrNotAdmitted) {
		t.Errorf("bob's old key: %v, want ErrNotAdmitted", err)
	}
	for _, c := range []struct {
		who     jet.Credentials
		subject string
		want    error
	}{
		{bob, "heads.RISK." + head("bob", 1), nil},
		{bob, "heads.RISK." + head("alice", 101), nats.ErrNoResponders},
		{shop, "heads.RISK." + head("alice", 101), nats.ErrNoResponders},
		{bob, "parts.RISK." + part("alice", "bob", 1), nats.ErrNoResponders},
		{bob, "RISK.API.DIRECT.GET.RISK-PARTS-alice.parts.RISK." + part("alice", "bob", 0), nil},
		{bob, "RISK.API.DIRECT.GET.RISK-PARTS-alice.parts.RISK." + part("alice", "alice", 0), nats.ErrNoResponders},
		{bob, "RISK.API.CONSUMER.RESET.RISK.alice", nats.ErrNoResponders},
		{bob, "RISK.API.STREAM.DELETE.RISK", nats.ErrNoResponders},
	} {
		nc, err := jet.Dial(t.Context(), s.URLs(), c.who)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := nc.RequestWithContext(t.Context(), c.subject, []byte("x")); !errors.Is(err, c.want) {
			t.Errorf("a request to %s = %v, want %v", c.subject, err, c.want)
		}
		nc.Close()
	}
}
