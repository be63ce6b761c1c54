package config

import (
	"errors"
	"net/url"
	"strings"
)

// Proxy holds a party's proxy settings. With the zero value, environment variables select the
// proxy.
type Proxy struct {
	None         bool     // connect directly, ignoring proxy environment variables
	URL          *url.URL // proxy address, without credentials
	User         string
	PasswordFile string
	CA           string // root certificate file for an https:// proxy; if empty, system roots are used
}

// proxy parses the optional proxy fields.
func (m *yamlMap) proxy() Proxy {
	p := Proxy{User: m.textOr("proxy_user", ""), PasswordFile: m.pathOr("proxy_password_file"),
		CA: m.pathOr("proxy_ca")}
	switch text := m.textOr("proxy", ""); {
	case strings.EqualFold(text, "none"):
		p.None = true
	case strings.Contains(text, "@"):
		m.refuse("proxy", "this file is not secret: move the credentials to proxy_user and proxy_password_file")
	case text != "" && !strings.Contains(text, ":"): // avoid treating "off" or "false" as a host name
		m.refuse("proxy", errProxyForm.Error()+", or none")
	case text != "":
		var err error
		p.URL, err = ParseProxy(text)
		m.check("proxy", err)
	}
	switch {
	case p.User != "" && p.URL == nil:
		m.refuse("proxy_user", "add the proxy's address under proxy, or remove this line")
	case p.User != "" && p.PasswordFile == "":
		m.refuse("proxy_user", "add proxy_password_file")
	case p.User == "" && p.PasswordFile != "":
		m.refuse("proxy_password_file", "add proxy_user")
	case strings.Contains(p.User, ":"):
		m.refuse("proxy_user", "a user name cannot contain a colon: the password belongs in proxy_password_file")
	case p.CA != "" && (p.None || (p.URL != nil && p.URL.Scheme != "https")):
		m.refuse("proxy_ca", "this is only for an https:// proxy: the CA of a proxy that inspects TLS belongs in ca")
	}
	return p
}

var errProxyForm = errors.New("this must be an http:// or https:// address such as http://proxy.example.com:3128")

// ParseProxy parses the address of a proxy, in which http:// may be omitted. The error does not
// quote the text, which may contain a password.
func ParseProxy(text string) (*url.URL, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return nil, errProxyForm
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasPath := u.Path != "" && u.Path != "/"
	if !isHTTP || !hostAndOptionalPort(u) || hasPath || strings.ContainsAny(text, "?#") {
		return nil, errProxyForm
	}
	return u, nil
}

// Login returns the proxy URL with any credentials added. Each call reads the password from the
// first line of p.PasswordFile.
func (p Proxy) Login() (*url.URL, error) {
	if p.User == "" {
		return p.URL, nil
	}
	password, err := readSecret("proxy_password_file", p.PasswordFile)
	if err != nil {
		return nil, err
	}
	u := *p.URL
	u.User = url.UserPassword(p.User, password)
	return &u, nil
}
