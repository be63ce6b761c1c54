package client

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/nkeys"
	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// privateFile returns the path of a new file with mode 600.
func privateFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// serve starts a NATS server with settings added to its configuration, and returns its URL.
func serve(t *testing.T, settings string) string {
	text := fmt.Sprintf("listen: 127.0.0.1:-1\njetstream {store_dir: %q, sync_interval: always}\n%s",
		t.TempDir(), settings)
	server, err := natsserver.StartFile(privateFile(t, text), zerolog.Nop())
	check(t, err)
	t.Cleanup(server.Shutdown)
	return server.URL()
}

func TestLogins(t *testing.T) {
	const secret = "s3cret 4711"
	id, err := config.NewIdentity("alice", config.Member, rand.Reader)
	check(t, err)
	user, err := nkeys.CreateUser()
	check(t, err)
	seed, err := user.Seed()
	check(t, err)
	public, err := user.PublicKey()
	check(t, err)
	password := serve(t, fmt.Sprintf("authorization {user: team, password: %q}", secret))
	token := serve(t, fmt.Sprintf("authorization {token: %q}", secret))
	nkey := serve(t, fmt.Sprintf("authorization {users: [{nkey: %s}]}", public))
	own := serve(t, fmt.Sprintf("authorization {users: [{nkey: %s}]}", id.Public().NKey))
	secretFile, seedFile := privateFile(t, "\ufeff"+secret+"\r\nmore"), privateFile(t, string(seed)+"\n")
	readable := privateFile(t, secret)
	check(t, os.Chmod(readable, 0o644))
	type env = map[string]string
	both := env{"NATS_USER": "team", "NATS_PASSWORD": secret}
	const shared = "shared_account: true\n"
	for name, c := range map[string]struct {
		server, settings string
		env              env
		want             string // expected error substring; empty if the login must succeed
	}{
		"password file":      {password, shared + "user: team\npassword_file: " + secretFile, nil, ""},
		"token file":         {token, shared + "token_file: " + secretFile, nil, ""},
		"nkey file":          {nkey, shared + "nkey_file: " + seedFile, nil, ""},
		"own key":            {own, shared, nil, ""},
		"password variables": {password, shared, both, ""},
		"token variable":     {token, shared, env{"NATS_TOKEN": secret}, ""},
		"token as user":      {token, shared, env{"NATS_USER": secret}, ""},
		"nkey variable":      {nkey, shared, env{"NATS_NKEY": seedFile}, ""},

		"a file beats the environment":  {token, shared + "token_file: " + secretFile, both, ""},
		"own accounts ignore it":        {own, "", both, ""},
		"own accounts do not fall back": {password, "", both, "no accounts for the parties' keys"},
		"no login":                      {password, shared, nil, "requires a login"},
		"no login where keys count":     {nkey, shared, nil, "requires a login"},
		"wrong password": {password, shared, env{"NATS_USER": "team", "NATS_PASSWORD": secret + "!"},
			"NATS_PASSWORD"},
		"wrong kind": {password, shared + "nkey_file: " + seedFile, nil, "nkey_file"},
		"another server's login": {token, shared, env{"NATS_URL": "s3cret%204711@127.0.0.1:1"},
			"requires a login"},
		"a file that others can read":      {token, shared + "token_file: " + readable, nil, "chmod 600"},
		"a secret in place of its file":    {token, shared + "token_file: " + secret, nil, "token_file: file not found"},
		"a seed in place of its file":      {nkey, shared, env{"NATS_NKEY": string(seed)}, "NATS_NKEY: file not found"},
		"credentials in place of the file": {nkey, shared, env{"NATS_CREDS": string(seed)}, "NATS_CREDS: file not found"},
		"a file without a seed":            {nkey, shared + "nkey_file: " + secretFile, nil, "no valid user seed"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, variable := range []string{"URL", "USER", "PASSWORD", "TOKEN", "NKEY", "CREDS"} {
				t.Setenv("NATS_"+variable, c.env["NATS_"+variable])
			}
			p, err := config.ParseParty("config.yaml", fmt.Appendf(nil,
				"version: 1\nname: alice\nidentity: i\nconsortium: c\nservers: [%q]\n%s\n", c.server, c.settings))
			check(t, err)
			credentials, err := Credentials(p, id)
			if err == nil {
				var nc *jet.Conn
				nc, err = jet.Dial(t.Context(), p.Servers, credentials)
				nc.Close()
			}
			text := fmt.Sprint(err)
			if (err == nil) != (c.want == "") || !strings.Contains(text, c.want) ||
				strings.Contains(text, secret) || strings.Contains(text, string(seed)) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

// A party that expects its own NATS account but is placed in a shared one gets an error about
// missing imports, unless a subject mapping replaces them.
func TestUndeclaredSharedAccount(t *testing.T) {
	id, err := config.NewIdentity("alice", config.Member, rand.Reader)
	check(t, err)
	for mappings, works := range map[string]bool{"": false, `mappings: {"RISK.API.>": "$JS.API.>"}`: true} {
		server := serve(t, fmt.Sprintf("accounts {ALL {jetstream: enabled, users: [{nkey: %s}]\n%s}}",
			id.Public().NKey, mappings))
		p := &config.Party{Name: "alice", Log: "RISK", Servers: []string{server}}
		credentials, err := Credentials(p, id)
		check(t, err)
		nc, err := jet.Dial(t.Context(), p.Servers, credentials)
		check(t, err)
		defer nc.Close()
		check(t, jet.Prepare(t.Context(), nc, jet.LogConfig{Name: "RISK", Members: []string{"alice"}}))
		log, done, err := Dial(t.Context(), p, id, zerolog.Nop())
		check(t, err)
		defer done()
		found, err := log.Answers(t.Context(), []string{"alice"})
		problem, explained := errors.AsType[*jet.Problem](err)
		if found != works || explained == works || (explained && !strings.Contains(problem.Cause, "imports")) {
			t.Errorf("%q: %t, %v", mappings, found, err)
		}
	}
}
