package config

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/nats-io/nkeys"
)

// ServerLogin holds NATS credentials that are used with, or instead of, the nkey of a party's
// identity. Callbacks that take a credential from a file reread the file on each call.
type ServerLogin struct {
	Source string // file or variables that supplied the credentials; empty if there are none

	User   string
	Secret func() (string, error) // returns the password, or a token if User is empty
	Token  func() (string, error) // returns a token that accompanies another login; may be nil

	NKey string                       // public nkey; if empty, the party's own nkey is used
	JWT  func() (string, error)       // returns the user JWT; see [Party.login]
	Sign func([]byte) ([]byte, error) // signs the server's nonce; if nil, the party's own key signs
}

// login parses the optional login fields into p.
func (m *yamlMap) login(p *Party) {
	p.JWT, p.Creds = m.pathOr("jwt"), m.pathOr("creds")
	p.User, p.PasswordFile = m.textOr("user", ""), m.pathOr("password_file")
	p.TokenFile, p.NKeyFile = m.pathOr("token_file"), m.pathOr("nkey_file")
	p.CertFile, p.KeyFile = m.pathOr("cert_file"), m.pathOr("key_file")
	given := slices.DeleteFunc([]string{"jwt", "creds", "user", "nkey_file"},
		func(key string) bool { return !m.has(key) })
	switch {
	case len(given) > 1:
		m.refuse(given[1], "conflicts with "+given[0]+": remove one")
	case p.User != "" && p.PasswordFile == "":
		m.refuse("user", "add password_file")
	case p.User == "" && p.PasswordFile != "":
		m.refuse("password_file", "add user")
	case p.CertFile != "" && p.KeyFile == "":
		m.refuse("cert_file", "add key_file")
	case p.CertFile == "" && p.KeyFile != "":
		m.refuse("key_file", "add cert_file")
	}
}

// ServerLogin returns the configured NATS credentials. If there are none and p.SharedAccount is
// set, it falls back to the nats CLI's environment variables or context. nkey is the public NATS
// key of the party's identity.
func (p *Party) ServerLogin(nkey string) (login ServerLogin, err error) {
	switch {
	case p.JWT != "" || p.Creds != "":
		login.Source = p.JWT + p.Creds
		login.JWT, login.Sign, err = p.login(nkey)
	case p.User != "":
		login, err = secretLogin("password_file", p.PasswordFile)
		login.User = p.User
	case p.NKeyFile != "":
		login, err = nkeyLogin("nkey_file", p.NKeyFile)
	case p.TokenFile == "" && p.SharedAccount:
		return p.environmentLogin()
	}
	if err != nil || p.TokenFile == "" {
		return login, err
	}
	token, err := secretLogin("token_file", p.TokenFile)
	return login.withToken(token), err
}

// withToken returns l accompanied by token, a login that has only a token. An auth callout service
// may need both. If l is empty, withToken returns token.
func (l ServerLogin) withToken(token ServerLogin) ServerLogin {
	if l.Source == "" {
		return token
	}
	l.Source += " and " + token.Source
	l.Token = token.Secret
	return l
}

// ParseServerURLs parses a comma-separated list of NATS URLs, which may include credentials. The
// scheme defaults to nats:// and, except for wss://, the port to 4222. Errors do not quote the
// input.
func ParseServerURLs(list string) (addresses []*url.URL, err error) {
	for text := range strings.SplitSeq(strings.Trim(list, ", "), ",") {
		text = strings.TrimSuffix(strings.TrimSpace(text), "/")
		if !strings.Contains(text, "://") {
			text = "nats://" + text
		}
		address, err := url.Parse(text)
		if err != nil || address.Hostname() == "" {
			return nil, errors.New("this must be a server's address such as nats://127.0.0.1:4222, " +
				"with any user and password percent-encoded")
		}
		if address.Port() == "" && address.Scheme != "wss" {
			address.Host = strings.TrimSuffix(address.Host, ":") + ":4222" // "host:" has an empty port
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// secretLogin returns a login that reads its password or token from path.
func secretLogin(setting, path string) (ServerLogin, error) {
	secret := func() (string, error) { return readSecret(setting, path) }
	_, err := secret()
	return ServerLogin{Source: path, Secret: secret}, err
}

// nkeyLogin returns a login that signs with the nkey seed stored at path.
func nkeyLogin(setting, path string) (ServerLogin, error) {
	key, err := readSeed(setting, path)
	if err != nil {
		return ServerLogin{}, err
	}
	defer key.Wipe()
	login := ServerLogin{Source: setting + " (" + path + ")"}
	login.Sign = func(nonce []byte) ([]byte, error) {
		key, err := readSeed(setting, path)
		if err != nil {
			return nil, err
		}
		defer key.Wipe()
		return key.Sign(nonce)
	}
	login.NKey, err = key.PublicKey()
	return login, err
}

// readSeed reads a NATS user key from the secret file at path. The caller must wipe the key.
func readSeed(setting, path string) (nkeys.KeyPair, error) {
	data, err := readSecretFile(setting, path)
	if err != nil {
		return nil, err
	}
	defer clear(data)
	key, err := nkeys.FromSeed(seedPattern.Find(data))
	if err != nil {
		return nil, fmt.Errorf("%s: there is no valid user seed (SU…) in this file: "+
			"use the file as nk or nats auth wrote it", path)
	}
	return key, nil
}

// readSecret returns the password or token on the first line of the secret file at path.
func readSecret(setting, path string) (string, error) {
	data, err := readSecretFile(setting, path)
	if err != nil {
		return "", err
	}
	defer clear(data)
	line := bytes.TrimPrefix(data, []byte("\ufeff"))
	if end := bytes.IndexAny(line, "\r\n"); end >= 0 {
		line = line[:end]
	}
	if len(line) == 0 || bytes.ContainsFunc(line, isControl) {
		return "", fmt.Errorf("%s:1: write the password or token on the first line, and save the file as UTF-8", path)
	}
	return string(line), nil
}

// readSecretFile reads the file at path, checking that other users cannot access it. The caller
// must wipe the result.
func readSecretFile(setting, path string) ([]byte, error) {
	if _, err := os.Stat(path); err != nil && !errors.Is(err, fs.ErrPermission) {
		return nil, errNoSecretFile(setting)
	}
	return readFile(path, checkPrivate)
}

// errNoSecretFile returns the error for a missing secret file. It omits the path, in case the user
// entered the secret itself.
func errNoSecretFile(setting string) error {
	return fmt.Errorf("%s: file not found: set it to the path of the file that contains the secret (a relative path "+
		"starts at the configuration's folder, or for a variable at the current folder)", setting)
}
