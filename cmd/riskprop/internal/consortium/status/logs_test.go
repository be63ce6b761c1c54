package status

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/party/config"
	"riskprop/schema"
)

// fourLogs is a test consortium of banks a to d. It has one log per month from 2025-01 to 2025-03,
// and a fourth for all later months.
type fourLogs struct {
	*testing.T
	party *config.Party // bank a's configuration
	conn  *jet.Conn
}

func (f fourLogs) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func newFourLogs(t *testing.T) fourLogs {
	f, dir := fourLogs{T: t}, t.TempDir()
	var publics []config.Public
	for name := range strings.SplitSeq("abcdo", "") {
		role := config.Member
		if name == "o" {
			role = config.Operator
		}
		id, err := config.NewIdentity(name, role, rand.Reader)
		f.check(err)
		publics = append(publics, id.Public())
	}
	consortium, err := config.NewConsortium(publics, 0)
	f.check(err)
	template := filepath.Join(dir, "template.yaml")
	f.check(os.WriteFile(template, []byte("version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\n"+
		"key_bits: 512\nmethod: neighbourhood\nmin_amount: 1\nalert_share: 0.5\n"), 0o600))

	server, err := natsserver.Start(natsserver.Config{StoreDir: t.TempDir(), Name: "test"})
	f.check(err)
	t.Cleanup(server.Shutdown)
	f.conn, err = jet.ConnectInProcess(server, "a")
	f.check(err)
	t.Cleanup(f.conn.Close)

	v := new(config.Invitation)
	for _, edition := range []config.Amendment{
		{From: "2025-01", Log: "JAN", Consortium: consortium, Session: template,
			Servers: []string{"nats://127.0.0.1:1"}}, // never dialled
		{From: "2025-02", Log: "FEB"}, {From: "2025-03", Log: "MAR"}, {From: "2025-04", Log: "NOW"},
	} {
		v, err = v.Amend(edition)
		f.check(err)
		f.check(jet.Prepare(t.Context(), f.conn, f.describe(edition.Log)))
	}
	f.check(os.WriteFile(filepath.Join(dir, "invitation.txt"), v.Marshal(), 0o600))
	f.party, err = config.ParseParty(filepath.Join(dir, "config.yaml"),
		[]byte("version: 1\nname: a\nidentity: identity.yaml\ninvitation: invitation.txt\n"))
	f.check(err)
	return f
}

func (f fourLogs) describe(log string) jet.LogConfig {
	return jet.LogConfig{Name: log, Members: []string{"a", "b", "c", "d"}}
}

func (f fourLogs) open(log, member string) *jet.Log {
	handle, err := jet.New(f.Context(), f.conn, jet.Config{Stream: log, Party: member})
	f.check(err)
	return handle
}

// begin writes a round 0 head of session id to log for each one-letter bank name in senders. The
// payload is the log's name, so that expect can tell which log was read.
func (f fourLogs) begin(id, log, senders string) {
	for name := range strings.SplitSeq(senders, "") {
		subject := schema.Prefix(id, schema.Propagate) + "0.all." + name + ".head"
		f.check(f.open(log, name).Append(f.Context(), subject, []byte(log)))
	}
	f.check(jet.Settle(f.Context(), f.conn, f.describe(log)))
}

func (f fourLogs) expect(id, want string) {
	f.Helper()
	r := &run{party: f.party, known: f.party.Invitation.Consortium()}
	r.screen.Now = time.Now
	r.useLog(f.open(f.party.Log, "a"))
	f.check(r.useSession(f.Context(), id, nil))
	var got string
	f.check(bus.ReadAll(f.Context(), r.log, 0, schema.FirstHeads, func(head bus.Record) error {
		got = string(head.Data)
		return nil
	}))
	if got != want {
		f.Errorf("%s is read from the log %q, want %s", id, got, want)
	}
}

// If a session appears on several logs, status selects the same log as audit.
func TestSessionLogSelection(t *testing.T) {
	f := newFourLogs(t)
	for _, c := range []struct {
		id      string
		senders map[string]string // banks that started the session, by log name
		want    string
	}{
		{"majority-2025-01", map[string]string{"JAN": "abc", "FEB": "abcd"}, "JAN"},
		{"half-2025-01", map[string]string{"JAN": "ab", "FEB": "abc"}, "FEB"},
		{"newest-majority-2025-01", map[string]string{"FEB": "abcd", "MAR": "abc"}, "MAR"},
		{"minorities-2025-01", map[string]string{"JAN": "a", "FEB": "ab", "MAR": "a"}, "FEB"},
		{"tie-2025-01", map[string]string{"JAN": "a", "FEB": "b"}, "JAN"},
		{"unbegun-2025-02", nil, "FEB"},
		{"two-months-2025-01-to-2025-02", map[string]string{"JAN": "a", "NOW": "a"}, "NOW"},
		{"no-month-2025-011", nil, "NOW"},
	} {
		for log, senders := range c.senders {
			f.begin(c.id, log, senders)
		}
		f.expect(c.id, c.want)
	}

	// If a month's log is retired, status does not search other retired logs for the session.
	for _, log := range []string{"JAN", "FEB"} {
		f.check(os.MkdirAll(filepath.Dir(f.party.Store().HeadsFile(log)), 0o700))
		f.check(os.WriteFile(f.party.Store().HeadsFile(log), nil, 0o600))
	}
	f.expect("minorities-2025-01", "JAN")
}
