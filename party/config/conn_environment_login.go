package config

import (
	"cmp"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"

	"github.com/nats-io/nkeys"

	"riskprop/party/human"
)

// loginKinds lists the settings of each kind of login, in the nats CLI's order of precedence. A
// user without a password is a token.
var loginKinds = [][]string{
	{"user", "password"}, {"creds"}, {"nkey"}, {"user"}, {"user_jwt", "user_seed"}, {"user_jwt"}, {"token"},
}

func isLoginKey(key string) bool { return slices.Contains(slices.Concat(loginKinds...), key) }

// errOtherServers means that NATS_CONTEXT is for different servers, so its credentials must not be
// sent to this party's servers.
var errOtherServers = errors.New("NATS_CONTEXT, which is for other servers: " +
	"to use its login here, set NATS_URL to this party's server")

// natsSettings returns the nats CLI settings from the environment variables and NATS_CONTEXT. On
// error, it still returns the settings from the variables.
func (p *Party) natsSettings() (natsSettings, error) {
	s := readVariables()
	context, err := readContext()
	if err != nil {
		return s, err
	}
	if context.has("url") && len(p.ownAddresses(context["url"])) == 0 && len(p.ownAddresses(s["url"])) == 0 {
		return s, errOtherServers
	}
	s.addContext(context)
	return s, nil
}

// ownAddresses returns the URLs in list that refer to one of p.Servers.
func (p *Party) ownAddresses(list natsSetting) []*url.URL {
	addresses, _ := ParseServerURLs(list.value) // ignore errors: the list may be meant for other programs
	return slices.DeleteFunc(addresses, func(address *url.URL) bool {
		return !slices.ContainsFunc(p.Servers, func(server string) bool {
			own, err := url.Parse(server)
			return err == nil && canonicalHost(own) == canonicalHost(address)
		})
	})
}

func canonicalHost(u *url.URL) string {
	if u.Hostname() == "localhost" {
		return "127.0.0.1:" + u.Port()
	}
	return u.Host
}

// urlUser returns the credentials that the URL setting embeds for one of p.Servers, or nil.
func (p *Party) urlUser(s natsSettings) *url.Userinfo {
	if kind := s.loginKind(); s["url"].inContext && kind != nil && !s[kind[0]].inContext {
		return nil // credentials in environment variables override any in the context's URL
	}
	for _, address := range p.ownAddresses(s["url"]) {
		if address.User != nil {
			return address.User
		}
	}
	return nil
}

// loginKind returns the first entry of loginKinds whose settings are all present, or nil.
func (s natsSettings) loginKind() []string {
	for _, keys := range loginKinds {
		if s.has(keys[0]) && s.has(keys[len(keys)-1]) {
			return keys
		}
	}
	return nil
}

// addsToken reports whether s has a token that accompanies another login.
func (p *Party) addsToken(s natsSettings) bool {
	if user := p.urlUser(s); user != nil {
		_, hasPassword := user.Password()
		// A login in a variable replaces the context's, including its token.
		return hasPassword && s.has("token") && s["token"].inContext == s["url"].inContext
	}
	kind := s.loginKind()
	return s.has("token") && !slices.Equal(kind, []string{"token"}) && !slices.Equal(kind, []string{"user"})
}

// environmentLogin returns the login that the nats CLI would use.
func (p *Party) environmentLogin() (ServerLogin, error) {
	s, _ := p.natsSettings() // IgnoredSettings reports this error as a warning
	login, err := p.mainLogin(s)
	if err != nil || !p.addsToken(s) {
		return login, err
	}
	token, err := s.login("token")
	return login.withToken(token), err
}

// mainLogin returns the login in s that takes precedence, without any accompanying token.
func (p *Party) mainLogin(s natsSettings) (ServerLogin, error) {
	if user := p.urlUser(s); user != nil {
		if password, isSet := user.Password(); isSet {
			return literalLogin(s["url"].source, user.Username(), password), nil
		}
		return literalLogin(s["url"].source, "", user.Username()), nil
	}
	kind := s.loginKind()
	switch {
	case kind != nil:
		login, err := s.login(kind[0])
		if s[kind[0]].inContext {
			login.Source = "NATS_CONTEXT"
		}
		return login, err
	case s.has("password"):
		return ServerLogin{}, fmt.Errorf("%s is set without NATS_USER: set both, or NATS_TOKEN for a token",
			s["password"].source)
	}
	return ServerLogin{}, nil
}

// login builds a login from s. key names the login method by its first setting in loginKinds, such
// as "user" or "creds".
func (s natsSettings) login(key string) (login ServerLogin, err error) {
	setting := s[key]
	login.Source = setting.source
	switch {
	case (key == "creds" || key == "nkey") && secretReference.MatchString(setting.value):
		return login, fmt.Errorf("%s is embedded or a reference, which is not supported: name a file", setting.source)
	case key == "creds":
		if _, err := os.Stat(setting.path()); err != nil {
			return login, errNoSecretFile(setting.source)
		}
		login.JWT, login.Sign, err = (&Party{Creds: setting.path()}).login("")
		return login, err
	case key == "nkey":
		return nkeyLogin(setting.source, setting.path())
	case key == "user_jwt":
		return jwtLogin(setting, s["user_seed"])
	case key == "user" && s.has("password"):
		login.Source += " and " + s["password"].source
		login.User, login.Secret = setting.value, s["password"].secret
	case key == "user":
		login.Source += " (a token, since NATS_PASSWORD is not set)"
		login.Secret = setting.secret
	default:
		login.Secret = setting.secret
	}
	_, err = login.Secret()
	return login, err
}

func literalLogin(source, user, secret string) ServerLogin {
	return ServerLogin{Source: source, User: user, Secret: func() (string, error) { return secret, nil }}
}

// jwtLogin returns a login that presents jwt and signs with seed. If seed is unset, the JWT must be
// a bearer token or have been issued for the party's identity.
func jwtLogin(jwt, seed natsSetting) (ServerLogin, error) {
	login := ServerLogin{Source: jwt.source, JWT: jwt.secret}
	if token, err := jwt.secret(); err != nil || jwtUser(token) == "" {
		return login, cmp.Or(err, fmt.Errorf("%s has an invalid JWT: give the JWT itself, or file://PATH", jwt.source))
	}
	if seed.value == "" {
		return login, nil
	}
	login.Source += " and " + seed.source
	login.Sign = func(nonce []byte) ([]byte, error) {
		text, err := seed.secret()
		if err != nil {
			return nil, err
		}
		key, err := nkeys.FromSeed([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("%s has an invalid seed: give the seed itself (SU…), or file://PATH", seed.source)
		}
		defer key.Wipe()
		return key.Sign(nonce)
	}
	_, err := login.Sign(nil)
	return login, err
}

// IgnoredSettings returns warnings about nats CLI settings in the environment that the party does
// not use.
func (p *Party) IgnoredSettings() (warnings []string) {
	if len(p.Servers) == 0 { // the party has not joined yet
		return nil
	}
	s, err := p.natsSettings()
	if err != nil {
		warnings = append(warnings, "ignoring "+err.Error())
	}
	byReason := make(map[string][]string)
	for _, key := range slices.Sorted(maps.Keys(s)) {
		if reason := p.whyIgnored(s, key); reason != "" {
			byReason[reason] = append(byReason[reason], s[key].source)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		warnings = append(warnings, "ignoring "+human.List(byReason[reason])+": "+reason)
	}
	return warnings
}

// whyIgnored returns the reason why s[key] is ignored, or "" if the setting is used or redundant.
func (p *Party) whyIgnored(s natsSettings, key string) string {
	var overridden bool
	switch {
	case key == "tls_first": // needs no warning: jet.Dial detects servers that expect the TLS handshake first
	case key == "url":
		overridden = len(p.ownAddresses(s[key])) == 0
	case key == "ca" && p.CA == "":
		return "to use a private CA, set ca: FILE in the configuration"
	case key == "ca":
		overridden = !readPool(p.CA).Equal(readPool(s[key].path()))
	case key == "inbox_prefix":
		overridden = p.InboxPrefix != s[key].value
	case key == "cert", key == "key":
		overridden = p.CertFile != ""
	case !isLoginKey(key):
		return "not supported by riskprop; see docs/nats.md#variables-and-contexts"
	case p.JWT+p.Creds+p.User+p.TokenFile+p.NKeyFile != "":
		overridden = true
	case !p.SharedAccount:
		return "a login from the environment applies only in a shared account"
	case key == "token" && p.addsToken(s):
	case p.urlUser(s) != nil, !slices.Contains(s.loginKind(), key):
		return "this login is incomplete, or another one in the environment takes precedence"
	}
	if overridden {
		return "the configuration or a flag takes precedence"
	}
	return ""
}

// readPool returns the certificates in a PEM file or an invitation, or nil if there are none.
func readPool(path string) *x509.CertPool {
	data, err := readPublic(path)
	if err == nil {
		data, err = Roots(path, data)
	}
	if pool := x509.NewCertPool(); err == nil && pool.AppendCertsFromPEM(withoutByteOrderMarks(data)) {
		return pool
	}
	return nil
}
