package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/synadia-io/orbit.go/natscontext"
)

// natsSetting is a connection setting of the nats CLI. The zero value is one that is not set.
type natsSetting struct {
	value     string
	source    string // names the variable or the context's key, since the value may be secret
	inContext bool
}

// natsSettings holds the settings that are set, by their key in a context file.
type natsSettings map[string]natsSetting

func (s natsSettings) has(key string) bool { return s[key].value != "" }

// natsVariables are the connection variables of the nats CLI, apart from NATS_CONTEXT.
var natsVariables = map[string]string{
	"url": "NATS_URL", "user": "NATS_USER", "password": "NATS_PASSWORD", "token": "NATS_TOKEN",
	"creds": "NATS_CREDS", "nkey": "NATS_NKEY", "user_jwt": "NATS_JWT", "user_seed": "NATS_SEED",
	"cert": "NATS_CERT", "key": "NATS_KEY", "ca": "NATS_CA",
	"socks_proxy": "NATS_SOCKS_PROXY", "timeout": "NATS_TIMEOUT",
}

func readVariables() natsSettings {
	s := make(natsSettings)
	for key, name := range natsVariables {
		if value := os.Getenv(name); value != "" {
			s[key] = natsSetting{value: value, source: name}
		}
	}
	return s
}

// readContext returns the settings of the context that NATS_CONTEXT names, if any.
func readContext() (natsSettings, error) {
	name := os.Getenv("NATS_CONTEXT")
	if name == "" {
		return nil, nil
	}
	path := name
	if !filepath.IsAbs(name) && !strings.EqualFold(filepath.Ext(name), ".json") {
		path = filepath.Join(natsFolder(), "context", name+".json")
	}
	data, err := readFile(path, nil)
	if err != nil {
		return nil, fmt.Errorf("NATS_CONTEXT: %w: unset it, or choose a name from nats context ls", err)
	}
	defer clear(data)
	return parseContext(path, data)
}

// natsFolder returns the configuration folder of the nats CLI, which is the same on all systems.
func natsFolder() string {
	if parent := os.Getenv("XDG_CONFIG_HOME"); parent != "" {
		return filepath.Join(parent, "nats")
	}
	return expandHome("~/.config/nats")
}

// parseContext decodes a context file. natscontext.Connect cannot do that for us: it returns the
// settings only after it has sent the login, without our rules for TLS and for the servers.
func parseContext(path string, data []byte) (natsSettings, error) {
	var c struct {
		natscontext.Settings
		UserSeed string `json:"user_seed"`
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	if err := json.Unmarshal(data, &c); err != nil { // its text may quote a secret
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			path = fmt.Sprint(path, ":", 1+bytes.Count(data[:syntax.Offset], []byte("\n")))
		}
		return nil, fmt.Errorf("NATS_CONTEXT: %s: invalid context file: recreate it with nats context add", path)
	}
	values := map[string]string{
		"url": c.URL, "user": c.User, "password": c.Password, "token": c.Token, "creds": c.Creds, "nkey": c.NKey,
		"user_jwt": c.UserJwt, "user_seed": c.UserSeed, "cert": c.Cert, "key": c.Key, "ca": c.CA,
		"inbox_prefix": c.InboxPrefix, "socks_proxy": c.SocksProxy, "nsc": c.NSCLookup,
		"jetstream_domain": c.JSDomain, "jetstream_api_prefix": c.JSAPIPrefix, "windows_cert_store": c.WinCertStoreType,
	}
	if c.TLSFirst {
		values["tls_first"] = "true"
	}
	s := make(natsSettings)
	for key, value := range values {
		if value != "" {
			s[key] = natsSetting{value, key + " in NATS_CONTEXT", true}
		}
	}
	return s, nil
}

// addContext fills in the settings that no variable has set. A login in the variables replaces the
// context's, except that NATS_USER keeps the context's password.
func (s natsSettings) addContext(context natsSettings) {
	hasLogin := s.loginKind() != nil
	for key, setting := range context {
		replaced := hasLogin && isLoginKey(key) && (key != "password" || !s.has("user"))
		if !s.has(key) && !replaced {
			s[key] = setting
		}
	}
}

// path returns the file that a setting names, with the expansions of the nats CLI.
func (s natsSetting) path() string {
	path := strings.TrimPrefix(s.value, "file://")
	if s.inContext { // the shell has expanded a variable's value already
		path = os.ExpandEnv(path)
	}
	return expandHome(path)
}

func expandHome(path string) string {
	rest, found := strings.CutPrefix(path, "~/")
	if home, err := os.UserHomeDir(); found && err == nil {
		return filepath.Join(home, rest)
	}
	return path
}

// secretReference matches the CLI's ways of referring to a secret that is not in a file.
var secretReference = regexp.MustCompile(`^((env|op|nsc)://|data:.*base64,)`)

// secret returns a password, token, JWT or seed, which the setting contains or refers to.
func (s natsSetting) secret() (string, error) {
	switch variable, inVariable := strings.CutPrefix(s.value, "env://"); {
	case strings.HasPrefix(s.value, "file://"):
		return readSecret(s.source, s.path())
	case inVariable:
		return os.Getenv(variable), nil
	case secretReference.MatchString(s.value):
		return "", fmt.Errorf("%s is an unsupported reference: give the secret itself, or use file:// or env://",
			s.source)
	}
	return s.value, nil
}

// Environment has the settings of the nats CLI that a new configuration copies.
// It is exported for riskprop's own commands.
type Environment struct {
	URL, URLSource string // a list for [ParseServerURLs], and where it comes from
	CA             string // file
	InboxPrefix    string
	TLS            bool // a setting other than the URL's scheme requires TLS
	Selected       bool // without URL, the CLI would use a context from nats context select
}

// ReadEnvironment reads the variables of the nats CLI, and the context that NATS_CONTEXT names.
// It is exported for riskprop's own commands.
func ReadEnvironment() (Environment, error) {
	s := readVariables()
	context, err := readContext()
	s.addContext(context)
	selected, _ := os.ReadFile(filepath.Join(natsFolder(), "context.txt")) // usually there is none
	return Environment{
		URL: s["url"].value, URLSource: s["url"].source, CA: s["ca"].path(), InboxPrefix: s["inbox_prefix"].value,
		TLS: s.has("ca") || s.has("cert") || s.has("tls_first"), Selected: context == nil && len(selected) > 0,
	}, err
}
