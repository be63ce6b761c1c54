package participate_test

import (
	"testing"

	"github.com/nats-io/nats.go"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

func TestMonthOnTheCallersConnection(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2025-01"
	l := newLeague(t, "--from="+month)
	l.serve()
	l.export(month, 28, founders()...)
	m := l.month("alice", month)
	id, err := config.ReadIdentity(m.Config.Identity, nil)
	clitest.Check(t, err)
	key, sign, err := id.NKey()
	clitest.Check(t, err)
	m.Conn, err = nats.Connect(m.Config.Servers[0], nats.Nkey(key, sign), nats.RootCAs(l.path("nats/ca.pem")),
		nats.CustomInboxPrefix("_INBOX_alice"))
	clitest.Check(t, err)
	defer m.Conn.Close()

	others := []*invocation{l.start("bob", month), l.start("charlie", month)}
	outcome, err := m.Run(t.Context())
	clitest.Check(t, err)
	for _, call := range others {
		call.ends(cli.StatusOK, "done")
	}
	sent := int64(m.Conn.Stats().OutBytes)
	if outcome.State != "done" || !m.Conn.IsConnected() || sent < outcome.Run.Bytes {
		t.Errorf("state %s; the connection is %v, and has sent %d bytes", outcome.State, m.Conn.Status(), sent)
	}
}
