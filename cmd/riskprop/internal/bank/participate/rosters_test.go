package participate_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// connect returns the named party's client and log connection.
func (l *league) connect(name string) (*client.Client, *jet.Log) {
	l.t.Helper()
	c, err := client.Load(l.t.Context(), l.path(name+"/config.yaml"), client.Hooks{})
	if err != nil {
		l.t.Fatal(err)
	}
	log, done, err := c.Connect(l.t.Context(), jet.Config{RetryFor: clitest.Timeout})
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(done)
	return c, log
}

// announce makes a member announce month's session with its latest roster, even if the invitation
// specifies another.
func (l *league) announce(name, month string) {
	l.t.Helper()
	c, log := l.connect(name)
	manifest, err := l.month(name, month).Session.PropagateManifest(c.Consortium, [32]byte{})
	if err != nil {
		l.t.Fatal(err)
	}
	identity, err := c.Member()
	if err != nil {
		l.t.Fatal(err)
	}
	data := schema.Encode(schema.Announcement{Manifest: manifest, Accounts: 1})
	part := schema.Encode(schema.PartBody{Width: uint32(len(data)), Data: data})
	slot := schema.Slot{Session: manifest.Session, Proto: schema.Propagate, To: schema.All, From: name}
	if err := log.Append(l.t.Context(), slot.Subject(), part); err != nil {
		l.t.Fatal(err)
	}
	slot.Part = schema.HeadPart
	head, err := identity.SignNote(c.Consortium.Roster(), slot,
		schema.Head{Protocol: schema.Protocol6, Parts: []schema.Ref{schema.NewRef(schema.All, part)}})
	if err == nil {
		err = log.Append(l.t.Context(), slot.Subject(), head)
	}
	if err != nil {
		l.t.Fatal(err)
	}
}

// Dora joins, then charlie leaves and bob replaces his identity. Every session remains readable
// using only the current configuration.
func TestFormerRosters(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	stop := l.serve()
	members := map[string][]string{
		"2025-01": founders(), "2025-02": {"alice", "bob", "charlie", "dora"}, "2025-03": {"alice", "bob", "dora"},
	}
	change := func(month string) {
		t.Helper()
		l.join(l.invite(append(l.roster(members[month]...), "--from", month)...), append(members[month], "auditor")...)
		clitest.MustRun(t, "server-config", "--accounts=conf", "--out", l.path("nats"),
			"--consortium", l.path("operator/invitation.txt"))
		stop()
		stop = l.serve()
	}
	for month, banks := range members {
		l.export(month, 4, banks...)
	}
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	l.write("dora/mapping.yaml", leagueMapping)

	// The invitation for February arrives before January has run.
	change("2025-02")
	l.start("dora", "2025-01").ends(cli.StatusOK, "idle")
	l.runTogether("2025-01", members["2025-01"]...)
	l.runTogether("2025-02", members["2025-02"]...)
	for _, file := range []string{"bob/identity.yaml", "bob/bob.pub.yaml"} {
		if err := os.Remove(l.path(file)); err != nil {
			t.Fatal(err)
		}
	}
	clitest.MustRun(t, "init", "bob", "--dir", l.path("bob"))
	change("2025-03")
	l.runTogether("2025-03", members["2025-03"]...)

	readable := func(l *league, month string) {
		t, id, want := l.t, "run-"+month, members[month]
		t.Helper()
		status := decoded[struct {
			State   string
			Members []string
		}](t, l.mustRunAs("dora", "status", "--json", "--session", id))
		if status.State != "ended" || !slices.Equal(status.Members, want) {
			t.Errorf("the status of %s: %+v", id, status)
		}
		file := l.t.TempDir() + "/run.rplog"
		l.mustRunAs("auditor", "audit", "export", "--session", id, "--file", file)
		for how, text := range map[string]string{
			"log":  l.mustRunAs("auditor", "audit", "--json", "--session", id),
			"bank": l.mustRunAs("alice", "audit", "--json", "--as=alice", "--session", id),
			"file": clitest.MustRun(t, "audit", "--json", "--file", file, "--consortium", l.path("operator/invitation.txt")),
		} {
			r := decoded[struct {
				Holds      bool
				Consortium struct {
					Compared bool
					Members  []string
				}
			}](t, text)
			if !r.Holds || !r.Consortium.Compared || !slices.Equal(r.Consortium.Members, want) {
				t.Errorf("the audit of %s from the %s: %+v", id, how, r)
			}
		}
	}
	listed := func(l *league) {
		l.t.Helper()
		sessions := l.sessions()
		for i, month := range slices.Sorted(maps.Keys(members)) {
			if len(sessions) != len(members) || sessions[i].Session != "run-"+month || !sessions[i].Holds ||
				!slices.Equal(slices.Sorted(maps.Keys(sessions[i].Accounts)), members[month]) {
				l.t.Fatalf("%s is not among %+v", month, sessions)
			}
		}
		l.records()
	}
	t.Run("after a member has left", func(t *testing.T) {
		l := l.in(t)
		readable(l, "2025-02")
		listed(l)
		// Recognizing a finished month requires neither the member's old keys nor the log.
		l.start("bob", "2025-02").ends(cli.StatusOK, "done")
		for name, id := range map[string]string{"dora": "run-2025-01", "bob": "run-2025-02"} {
			if got := l.runAs(name, "audit", "--as", name, "--session", id); got.Status != cli.StatusFailed {
				t.Errorf("%s replays %s without its keys: %+v", name, id, got)
			}
		}
	})
	t.Run("a member announces a finished session", func(t *testing.T) {
		l := l.in(t)
		l.announce("dora", "2025-01")
		readable(l, "2025-01")
		listed(l)
	})
}

// A ready note is valid only if the member signed it and the terms match. Notes alone do not start
// a session.
func TestForgedAndMismatchedReadyNotes(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	const month, id = "2025-01", "run-2025-01"
	l.export(month, 4, founders()...)
	charlie := l.start("charlie", month).waitsFor("bob")
	bob, log := l.connect("bob")
	say := func(signer *config.Identity, roster *schema.Roster, note schema.Note) {
		t.Helper()
		slot, record, err := client.TypedNote(signer, roster, client.NoteSession(), note)
		if err == nil {
			err = log.Append(t.Context(), slot.Subject(), record)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	manifest, err := l.month("bob", month).Session.PropagateManifest(bob.Consortium, [32]byte{})
	clitest.Check(t, err)
	ready := schema.Note{Topic: schema.NoteReady, Name: id, Digest: client.Outline(manifest.Fields())}

	// The forger has bob's server credentials but not his signing key.
	forger, err := config.NewIdentity("bob", config.Member, strings.NewReader(strings.Repeat("other keys", 10)))
	if err != nil {
		t.Fatal(err)
	}
	publics := []config.Public{forger.Public()}
	for _, name := range []string{"alice", "charlie", "operator"} {
		public, _ := bob.Consortium.Find(name)
		publics = append(publics, public)
	}
	forged, err := config.NewConsortium(publics, 0)
	if err != nil {
		t.Fatal(err)
	}
	say(forger, forged.Roster(), ready)
	say(bob.Identity, bob.Consortium.Roster(), schema.Note{Topic: ready.Topic, Name: id + "-2", Digest: ready.Digest})
	alice := l.start("alice", month).waitsFor("bob")
	l.awaitStanding(month, "silent", "bob")

	digits := len(ready.Digest)
	for _, digest := range []string{strings.Repeat("0", digits), ready.Digest[:digits-4], ready.Digest + "00", "0"} {
		say(bob.Identity, bob.Consortium.Roster(), schema.Note{Topic: ready.Topic, Name: id, Digest: digest})
		l.awaitStanding(month, "differs", "bob")
	}
	say(bob.Identity, bob.Consortium.Roster(), ready)
	l.awaitStanding(month, "checked", "bob")
	if sessions := l.sessions(); len(sessions) > 0 {
		t.Fatalf("%+v has begun", sessions)
	}
	l.finish(id, alice, l.start("bob", month), charlie)
}

// A departing bank can still accept new invitations, and its departure raises no alarm.
func TestLeavingBank(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	l := newLeague(t)
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	all := append(founders(), "dora")
	l.invite(append(l.roster(all...), "--from=2025-01")...)
	l.join(l.invite(append(l.roster(founders()...), "--from=2025-03")...), all...)
	if m := l.month("dora", "2025-02"); m.Session.ID != "run-2025-02" {
		t.Errorf("dora's session is %s", m.Session.ID)
	}
	l.start("dora", "2025-02").ends(cli.StatusOK, "export")
	l.start("dora", "2025-03").ends(cli.StatusOK, "idle")
	l.export("2025-02", 28, "alice")
	l.export("2025-03", 28, "alice")
	if o := l.untilSession("2025-03"); o.Alarms != nil {
		t.Errorf("alarms: %q", o.Alarms)
	}
}
