package trial

import (
	"cmp"
	"encoding/pem"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/client"
	"riskprop/party/config"
)

// Servers has the flags that say where a trial's log is.
type Servers struct {
	Server      []string `placeholder:"URL" help:"With --setup: the NATS servers (default: NATS_URL, NATS_CONTEXT, or else nats://127.0.0.1:4222). A login comes from the variables of the nats CLI, such as NATS_CREDS."`
	CA          string   `name:"ca" placeholder:"FILE" help:"With --setup: the servers' CA, which turns on TLS (default: NATS_CA, or else the system's)."`
	AllowNonTLS bool     `name:"allow-non-tls" help:"With --setup: accept nats:// for another machine, on a private network."`
	InboxPrefix string   `placeholder:"SUBJECT" help:"With --setup: the prefix of the subjects for replies (default: that of NATS_CONTEXT, or else _INBOX)."`
}

// Given reports whether any of the flags is set.
func (s Servers) Given() bool {
	return s.Server != nil || s.CA != "" || s.AllowNonTLS || s.InboxPrefix != ""
}

// operatorConfig returns the configuration of the operator of a log, from the flags and the
// settings of the nats CLI. Its InboxPrefix is empty unless one of those has chosen it.
func (s Servers) operatorConfig(u *ui.UI, log string) (*config.Party, error) {
	env, err := config.ReadEnvironment()
	if err != nil {
		return nil, err
	}
	if env.Selected && env.URL == "" && s.Server == nil {
		u.Warn("ignoring the context from nats context select: to use it, put its name into NATS_CONTEXT")
	}
	addresses, err := s.addresses(env)
	if err != nil {
		return nil, err
	}
	p := &config.Party{Log: log, Servers: addresses, AllowNonTLS: s.AllowNonTLS,
		InboxPrefix: cmp.Or(s.InboxPrefix, env.InboxPrefix)}
	// Parsing applies the checks that the written configurations will have to pass.
	p, err = config.ParseParty("the trial's configuration", render(configFile, partyFile{Party: p, Name: operatorName}))
	if err != nil {
		return nil, err
	}
	p.CA = cmp.Or(s.CA, env.CA)
	u.WarnEach(p.IgnoredSettings())
	return p, nil
}

// addresses returns those of the servers, without any login that they have in env. As in other NATS
// clients, a CA, a client certificate or one tls:// address turns on TLS for all.
func (s Servers) addresses(env config.Environment) ([]string, error) {
	source, list := "--server", strings.Join(s.Server, ",")
	if s.Server == nil {
		source, list = env.URLSource, cmp.Or(env.URL, "nats://127.0.0.1:4222")
	}
	urls, err := config.ParseServerURLs(list)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	secure := env.TLS || s.CA != "" || slices.ContainsFunc(urls, func(u *url.URL) bool { return u.Scheme == "tls" })
	var addresses []string
	for _, address := range urls {
		if address.User != nil && s.Server != nil {
			return nil, errors.New("--server has a login, which other users of this machine can see: " +
				"move it to NATS_USER and NATS_PASSWORD, or to NATS_TOKEN")
		}
		address.User = nil
		if secure && address.Scheme == "nats" {
			address.Scheme = "tls"
		}
		if err := config.CheckServer(address.String(), s.AllowNonTLS); err != nil {
			return nil, fmt.Errorf("%s: %w", source, err)
		}
		addresses = append(addresses, address.String())
	}
	return addresses, nil
}

// readCertificates returns the certificates of a CA's file, without any private key beside them.
func readCertificates(file string) (certificates []byte, err error) {
	data, err := client.ReadRoots(file)
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, pem.EncodeToMemory(block)...)
		}
	}
	return certificates, err
}
