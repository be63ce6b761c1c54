package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/synadia-io/orbit.go/natscontext"
)

// natsSetting is a connection setting of the nats CLI. The zero value means unset.
type natsSetting struct {
	value     string
	source    string // where the setting came from; messages show this, since value may be secret
	inContext bool
}

// natsSettings holds the non-empty settings, keyed by their names in a nats context file.
type natsSettings map[string]natsSetting

func (s natsSettings) has(key string) bool { return s[key].value != "" }

// natsVariables maps setting keys to the nats CLI's environment variables, excluding NATS_CONTEXT.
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

// natsFolder returns the configuration folder of the nats CLI, which follows the XDG convention on
// every operating system.
func natsFolder() string {
	if parent := os.Getenv("XDG_CONFIG_HOME"); parent != "" {
		return filepath.Join(parent, "nats")
	}
	return expandHome("~/.config/nats")
}

// parseContext decodes a nats context file. natscontext.Connect is unsuitable because it sends the
// credentials before returning the settings, bypassing our TLS and server checks.
func parseContext(path string, data []byte) (natsSettings, error) {
	var c struct {
		natscontext.Settings
		UserSeed string `json:"user_seed"`
	}
	data = bytes.TrimPrefix(data, []byte("\ufeff"))
	if err := json.Unmarshal(data, &c); err != nil { // err may quote a secret, so it is not wrapped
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

// addContext adds the settings of a nats context to s. The settings already in s come from
// environment variables and take precedence. If they include a login, the context's credentials are
// ignored, except for those that complete it: a password for NATS_USER, and for NATS_TOKEN the JWT
// that a server in operator mode requires before it calls an auth service.
func (s natsSettings) addContext(context natsSettings) {
	kind := s.loginKind()
	var completing []string
	switch {
	case s.has("user"):
		completing = []string{"password"}
	case slices.Equal(kind, []string{"token"}):
		completing = []string{"creds", "user_jwt", "user_seed"}
	}
	for key, setting := range context {
		replaced := kind != nil && isLoginKey(key) && !slices.Contains(completing, key)
		if !s.has(key) && !replaced {
			s[key] = setting
		}
	}
}

// path returns the setting as a file path, expanded as the nats CLI would expand it.
func (s natsSetting) path() string {
	path := strings.TrimPrefix(s.value, "file://")
	if s.inContext { // values from the environment were already expanded by the shell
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

// secretReference matches the prefixes with which the nats CLI refers to a secret that is not in a
// file, such as env://.
var secretReference = regexp.MustCompile(`^((env|op|nsc)://|data:.*base64,)`)

// secret returns the setting's password, token, JWT or seed, resolving file:// and env://
// references.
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

// Environment holds the nats CLI settings that are copied into a new configuration.
type Environment struct {
	URL, URLSource string // server list for [ParseServerURLs], and the setting that supplied it
	CA             string // path of the CA certificate file
	InboxPrefix    string
	TLS            bool // whether a setting other than the URL scheme requires TLS
	Selected       bool // whether "nats context select" chose a context but NATS_CONTEXT did not load one
}

// ReadEnvironment reads the nats CLI's environment variables and the context named by NATS_CONTEXT.
func ReadEnvironment() (Environment, error) {
	s := readVariables()
	context, err := readContext()
	s.addContext(context)
	selected, _ := readFile(filepath.Join(natsFolder(), "context.txt"), nil) // the file usually does not exist
	return Environment{
		URL: s["url"].value, URLSource: s["url"].source, CA: s["ca"].path(), InboxPrefix: s["inbox_prefix"].value,
		TLS: s.has("ca") || s.has("cert") || s.has("tls_first"), Selected: context == nil && len(selected) > 0,
	}, err
}
