package jet

import (
	"errors"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go"
)

// chooseAccounts is the remedy shown when a consortium expects per-party NATS accounts that the
// servers do not have.
const chooseAccounts = "to use one account for all parties, set shared_account: true in each configuration " +
	"(with an invitation, run riskprop invite --shared-account); for separate accounts, see docs/nats.md"

// connect connects to one server with the party's login.
func (c Credentials) connect(server string, options []nats.Option) (*nats.Conn, error) {
	nc, err := nats.Connect(server, append(slices.Clip(options), c.login()...)...)
	if c.SharedAccount && c.Source == "" && isLoginRefused(err) {
		return nats.Connect(server, options...)
	}
	return nc, err
}

// login returns the options that authenticate the party. The client library's password and token
// callbacks cannot return an error, so an unreadable secret shows up as a rejected login.
func (c Credentials) login() (options []nats.Option) {
	read := func(secret func() (string, error)) string {
		text, _ := secret()
		return text
	}
	if c.Token != nil {
		options = append(options, nats.TokenHandler(func() string { return read(c.Token) }))
	}
	switch {
	case c.JWT != nil:
		return append(options, nats.UserJWT(c.JWT, c.Sign))
	case c.Secret == nil:
		return append(options, nats.Nkey(c.NKey, c.Sign))
	case c.User == "":
		return append(options, nats.TokenHandler(func() string { return read(c.Secret) }))
	}
	return append(options, nats.UserInfoHandler(func() (string, string) { return c.User, read(c.Secret) }))
}

// isLoginRefused reports whether err means that the server rejected the login or does not support
// its authentication method.
func isLoginRefused(err error) bool {
	return errors.Is(err, nats.ErrAuthorization) || errors.Is(err, nats.ErrAuthExpired) ||
		errors.Is(err, nats.ErrNkeysNotSupported)
}

// explainRefusal adds a likely cause and remedy to err, a rejected login. The server itself gives
// no reason.
func (c Credentials) explainRefusal(scheme string, err error) error {
	switch {
	case c.JWT != nil && c.Token == nil:
		return explainJWTRefusal(c.JWT, err)
	case c.Source != "":
		return problem("not admitted: the server refuses the login from "+c.Source,
			"correct it, or ask the servers' administrator which kind of login they accept", ErrNotAdmitted, err)
	case c.SharedAccount:
		return problem("not admitted: the server requires a login",
			"set NATS_USER and NATS_PASSWORD, or NATS_TOKEN, NATS_NKEY, NATS_CREDS or NATS_CONTEXT, "+
				"or set a login in the configuration (docs/nats.md)", ErrNotAdmitted, err)
	case errors.Is(err, nats.ErrNkeysNotSupported):
		return problem("not admitted: the server has no accounts for the parties' keys", chooseAccounts,
			ErrNotAdmitted, err)
	case scheme == "wss":
		err = fmt.Errorf("%w; wss:// needs the connection type WEBSOCKET: regenerate the accounts if it is missing",
			err)
	}
	return fmt.Errorf("%w (%w)", ErrNotAdmitted, err)
}

// inSharedAccount reports whether nc was created by Dial with SharedAccount set.
func inSharedAccount(nc *Conn) bool {
	d, dialed := nc.Opts.CustomDialer.(securingDialer)
	return dialed && d.inner.credentials.SharedAccount
}

// inSharedAccount reports whether l uses a NATS account shared by all parties.
func (l *Log) inSharedAccount() bool {
	if l.cfg.Borrowed {
		return l.cfg.APIPrefix == DefaultAPIPrefix
	}
	return inSharedAccount(l.nc)
}
