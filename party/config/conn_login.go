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

// ServerLogin is how a party logs in at the servers, if not with its identity alone. The functions
// read their files at each call. It is exported for riskprop's own commands.
type ServerLogin struct {
	Source string // names the file or the variables; empty if there is no such login

	User   string
	Secret func() (string, error) // returns the user's password or, without a user, a token

	NKey string                       // empty unless it replaces the identity's
	JWT  func() (string, error)       // see [Party.Login]
	Sign func([]byte) ([]byte, error) // nil: the identity signs
}

// login reads the fields about the login. All may be missing.
func (m *mapping) login(p *Party) {
	p.JWT, p.Creds = m.pathOr("jwt"), m.pathOr("creds")
	p.User, p.PasswordFile = m.textOr("user", ""), m.pathOr("password_file")
	p.TokenFile, p.NKeyFile = m.pathOr("token_file"), m.pathOr("nkey_file")
	p.CertFile, p.KeyFile = m.pathOr("cert_file"), m.pathOr("key_file")
	given := slices.DeleteFunc([]string{"jwt", "creds", "user", "token_file", "nkey_file"},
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

// ServerLogin returns the login that the configuration names, for an identity with this nkey. If it
// names none, a party in a shared account takes one from the variables or context of the nats CLI.
// It is exported for riskprop's own commands.
func (p *Party) ServerLogin(nkey string) (login ServerLogin, err error) {
	switch {
	case p.JWT != "" || p.Creds != "":
		login.Source = p.JWT + p.Creds
		login.JWT, login.Sign, err = p.Login(nkey)
	case p.User != "":
		login, err = secretLogin("password_file", p.PasswordFile)
		login.User = p.User
	case p.TokenFile != "":
		return secretLogin("token_file", p.TokenFile)
	case p.NKeyFile != "":
		return nkeyLogin("nkey_file", p.NKeyFile)
	case p.SharedAccount:
		return p.environmentLogin()
	}
	return login, err
}

// ParseServerURLs parses a list of addresses as NATS clients take it: separated by commas, with the
// defaults nats:// and 4222, and perhaps with logins. The error does not quote the text.
// It is exported for riskprop's own commands.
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
			address.Host += ":4222"
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// secretLogin returns a login with the password or token in the file that a setting names.
func secretLogin(setting, path string) (ServerLogin, error) {
	secret := func() (string, error) { return readSecret(setting, path) }
	_, err := secret()
	return ServerLogin{Source: path, Secret: secret}, err
}

// nkeyLogin returns a login with the seed in the file that a setting names.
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

// readSeed returns the user's key in a private file. The caller wipes it.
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

// readSecret returns the first line of a private file.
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

// readSecretFile reads the private file that a setting names. The caller wipes the result.
func readSecretFile(setting, path string) ([]byte, error) {
	if _, err := os.Stat(path); err != nil && !errors.Is(err, fs.ErrPermission) {
		return nil, errNoSecretFile(setting)
	}
	return readFile(path, checkPrivate)
}

// errNoSecretFile does not quote the path, which may be the secret itself.
func errNoSecretFile(setting string) error {
	return fmt.Errorf("%s: file not found: set it to the path of the file that contains the secret (paths in a "+
		"configuration are relative to its folder)", setting)
}
