package trial

import (
	"cmp"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
)

// Servers holds the flags for connecting to a trial's NATS servers.
type Servers struct {
	Server      []string `placeholder:"URL" help:"With --setup: the NATS servers (default: NATS_URL, NATS_CONTEXT, or else nats://127.0.0.1:4222). Credentials come from the nats CLI's variables, such as NATS_CREDS."`
	CA          string   `name:"ca" placeholder:"FILE" help:"With --setup: the servers' CA, which turns on TLS (default: NATS_CA, or else the system's)."`
	AllowNonTLS bool     `name:"allow-non-tls" help:"With --setup: allow nats:// (no TLS) to a remote server on a private network."`
	InboxPrefix string   `placeholder:"SUBJECT" help:"With --setup: the prefix for reply subjects (default: from NATS_CONTEXT, or else _INBOX)."`
}

// Given reports whether any of the flags is set.
func (s Servers) Given() bool {
	return s.Server != nil || s.CA != "" || s.AllowNonTLS || s.InboxPrefix != ""
}

// operatorConfig builds the operator's configuration for the named log. It uses the flags and the
// nats CLI's settings, and applies no default for InboxPrefix.
func (s Servers) operatorConfig(u *ui.UI, log string) (*config.Party, error) {
	env, err := config.ReadEnvironment()
	if err != nil {
		return nil, err
	}
	if env.Selected && env.URL == "" && s.Server == nil {
		u.Warn("ignoring the context from nats context select: to use it, set NATS_CONTEXT to its name")
	}
	env.TLS = env.TLS || s.CA != ""
	addresses, err := flags.ServerAddresses(s.Server, env, s.AllowNonTLS)
	if err != nil {
		return nil, err
	}
	p := &config.Party{Log: log, Servers: addresses, AllowNonTLS: s.AllowNonTLS,
		InboxPrefix: cmp.Or(s.InboxPrefix, env.InboxPrefix)}
	// Render and parse the configuration now, to reject invalid settings before any file is
	// written.
	p, err = config.ParseParty("the trial's configuration", render(configFile, partyFile{Party: p, Name: operatorName}))
	if err != nil {
		return nil, err
	}
	p.CA = cmp.Or(s.CA, env.CA)
	u.WarnEach(p.IgnoredSettings())
	return p, nil
}
