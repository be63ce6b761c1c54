package client

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/jwt/v2"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

const calloutToken = "s3cret-token"

// natsKey is a key pair with its public key.
type natsKey struct {
	nkeys.KeyPair
	id string
}

func newKey(t *testing.T, create func() (nkeys.KeyPair, error)) natsKey {
	pair, err := create()
	check(t, err)
	id, err := pair.PublicKey()
	check(t, err)
	return natsKey{pair, id}
}

func (k natsKey) issue(t *testing.T, claims jwt.Claims) string {
	text, err := claims.Encode(k)
	check(t, err)
	return text
}

// credsFile returns the path of a .creds file for user, issued by the account k.
func (k natsKey) credsFile(t *testing.T, user natsKey) string {
	seed, err := user.Seed()
	check(t, err)
	creds, err := jwt.FormatUserConfig(k.issue(t, jwt.NewUserClaims(user.id)), seed)
	check(t, err)
	return privateFile(t, string(creds))
}

// serveCallout runs an auth callout service, which admits a client to the account named audience if
// it presents calloutToken together with another login.
func serveCallout(t *testing.T, server string, login nats.Option, issuer natsKey, audience string) {
	nc, err := nats.Connect(server, login)
	check(t, err)
	t.Cleanup(nc.Close)
	_, err = nc.Subscribe("$SYS.REQ.USER.AUTH", func(m *nats.Msg) {
		request, err := jwt.DecodeAuthorizationRequestClaims(string(m.Data))
		if err != nil {
			t.Error(err)
			return
		}
		response := jwt.NewAuthorizationResponseClaims(request.UserNkey)
		response.Audience = request.Server.ID
		if o := request.ConnectOptions; o.Token == calloutToken && o.JWT+o.Nkey+o.Password != "" {
			user := jwt.NewUserClaims(request.UserNkey)
			user.Audience = audience
			response.Jwt = issuer.issue(t, user)
		} else {
			response.Error = "incomplete login"
		}
		_ = m.Respond([]byte(issuer.issue(t, response))) // if this fails, so does the login
	})
	check(t, errors.Join(err, nc.Flush()))
}

func TestTokenAccompaniesAnotherLogin(t *testing.T) {
	operator, system := newKey(t, nkeys.CreateOperator), newKey(t, nkeys.CreateAccount)
	account := newKey(t, nkeys.CreateAccount)
	service, sentinel := newKey(t, nkeys.CreateUser), newKey(t, nkeys.CreateUser)
	claims := jwt.NewAccountClaims(account.id)
	claims.EnableExternalAuthorization(service.id)
	operated := serve(t, fmt.Sprintf("operator: %q, system_account: %q, resolver: MEMORY\n"+
		"resolver_preload: {%[2]s: %q, %s: %q}", operator.issue(t, jwt.NewOperatorClaims(operator.id)),
		system.id, operator.issue(t, jwt.NewAccountClaims(system.id)), account.id, operator.issue(t, claims)))
	serveCallout(t, operated, nats.UserCredentials(account.credsFile(t, service)), account, account.id)
	configured := serve(t, fmt.Sprintf("authorization {users: [{nkey: %s}]\n"+
		"auth_callout {issuer: %s, auth_users: [%[1]s]}}", service.id, account.id))
	serveCallout(t, configured, nats.Nkey(service.id, service.Sign), account, "$G")

	id, err := config.NewIdentity("alice", config.Member, rand.Reader)
	check(t, err)
	seed, err := sentinel.Seed()
	check(t, err)
	creds, token, seedFile := account.credsFile(t, sentinel), privateFile(t, calloutToken), privateFile(t, string(seed))
	type env = map[string]string
	for name, c := range map[string]struct {
		server, settings, context string
		env                       env
		refused                   bool
	}{
		"creds":    {server: operated, settings: "creds: " + creds + "\ntoken_file: " + token},
		"password": {server: configured, settings: "user: u\npassword_file: " + seedFile + "\ntoken_file: " + token},
		"nkey":     {server: configured, settings: "nkey_file: " + seedFile + "\ntoken_file: " + token},

		"creds variable": {server: operated, env: env{"NATS_CREDS": creds, "NATS_TOKEN": calloutToken}},
		"JWT variable": {server: operated, env: env{"NATS_JWT": account.issue(t, jwt.NewUserClaims(sentinel.id)),
			"NATS_SEED": string(seed), "NATS_TOKEN": calloutToken}},
		"user variable": {server: configured,
			env: env{"NATS_USER": "u", "NATS_PASSWORD": "p", "NATS_TOKEN": calloutToken}},
		"context": {server: operated, context: fmt.Sprintf(`{"creds": %q, "token": %q}`, creds, calloutToken)},
		"context and token variable": {server: operated, context: fmt.Sprintf(`{"creds": %q, "token": "old"}`, creds),
			env: env{"NATS_TOKEN": calloutToken}},

		"no token": {server: operated, settings: "creds: " + creds, refused: true},
		"wrong token": {server: operated, env: env{"NATS_CREDS": creds, "NATS_TOKEN": calloutToken + "!"},
			refused: true},
		"token alone": {server: configured, settings: "token_file: " + token, refused: true},
	} {
		t.Run(name, func(t *testing.T) {
			for variable, value := range c.env {
				t.Setenv(variable, value)
			}
			if c.context != "" {
				path := filepath.Join(t.TempDir(), "context.json")
				check(t, os.WriteFile(path, []byte(c.context), 0o600))
				t.Setenv("NATS_CONTEXT", path)
			}
			p, err := config.ParseParty("config.yaml", fmt.Appendf(nil, "version: 1\nname: alice\nidentity: i\n"+
				"consortium: c\nshared_account: true\nservers: [%q]\n%s\n", c.server, c.settings))
			check(t, err)
			credentials, err := Credentials(p, id)
			check(t, err)
			nc, err := jet.Dial(t.Context(), p.Servers, credentials)
			nc.Close()
			if (err != nil) != c.refused || errors.Is(err, jet.ErrNotAdmitted) != c.refused ||
				strings.Contains(fmt.Sprint(err), calloutToken) {
				t.Errorf("got %v", err)
			}
			if ignored := p.IgnoredSettings(); ignored != nil {
				t.Errorf("warnings: %q", ignored)
			}
		})
	}
}
