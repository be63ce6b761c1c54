package client

import (
	"fmt"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpproxy"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

// Proxy returns p's proxy settings. A proxy from the configuration must be used, whereas one from
// HTTPS_PROXY is optional, because the variable may be meant for other programs.
func Proxy(p *config.Party) (proxy jet.Proxy) {
	switch {
	case p.Proxy.URL != nil:
		proxy.URL = func(string) (*url.URL, error) { return p.Proxy.Login() }
	case !p.Proxy.None:
		proxy.URL, proxy.Optional = environmentProxy, true
	}
	if p.Proxy.CA != "" {
		proxy.CA = func() ([]byte, error) { return readPEM(p.Proxy.CA) }
	}
	return proxy
}

// environmentProxy returns the proxy that HTTPS_PROXY and NO_PROXY select for a server, or nil.
func environmentProxy(server string) (*url.URL, error) {
	env := httpproxy.FromEnvironment()
	text := strings.TrimSpace(env.HTTPSProxy)
	// Use httpproxy only to match NO_PROXY, because it would silently ignore a malformed proxy
	// address.
	env.HTTPSProxy = "placeholder"
	if applies, err := env.ProxyFunc()(&url.URL{Scheme: "https", Host: server}); text == "" || applies == nil {
		return nil, err
	}
	proxy, err := config.ParseProxy(text)
	if err != nil {
		return nil, fmt.Errorf("HTTPS_PROXY: %w, with any user and password percent-encoded", err)
	}
	return proxy, nil
}
