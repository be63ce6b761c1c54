package logadmin_test

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

func forgetAll() string { return "forget --yes --before " + dates.Month(time.Now()) }

func withAndWithoutInvitation(t *testing.T, test func(t *testing.T, invited bool)) {
	t.Parallel()
	t.Run("invitation", func(t *testing.T) { test(t, true) })
	t.Run("consortium file", func(t *testing.T) { test(t, false) })
}

func TestTwoConsortiaSideBySide(t *testing.T) {
	long.Gate(t)
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		for name, c := range map[string]struct {
			banks, shared   string // of the second consortium
			unmarked, empty bool   // the log of the first
		}{
			"same names":                   {banks: "a b c"},
			"same names, empty":            {banks: "a b c", empty: true},
			"other names":                  {banks: "x y z"},
			"same operator and one bank":   {banks: "a y z", shared: "op a"},
			"unmarked, same names":         {banks: "a b c", unmarked: true},
			"unmarked, one common bank":    {banks: "a y z", shared: "op a", unmarked: true},
			"unmarked, other names, empty": {banks: "x y z", unmarked: true, empty: true},
		} {
			t.Run(name, func(t *testing.T) {
				a := newAccount(t)
				first := a.newTenant(invited, "a b c", nil)
				shared := make(map[string]*tenant)
				for party := range strings.FieldsSeq(c.shared) {
					shared[party] = first
				}
				second := a.newTenant(invited, c.banks, shared)
				second.wantSuccess("op", "log create")
				second.wantSuccess("op", "log backup --out DIR/backups")
				a.loseStreams()

				first.wantSuccess("op", "log create")
				if !c.empty {
					first.beginSession("run")
				}
				if c.unmarked {
					a.unmark()
				}
				second.wantAllRefused()
				first.wantSuccess("op", "log check")
				first.wantSuccess("op", "log create")
				a.wantMarked(true)
			})
		}
	})
}

func (a *account) loseStreams() {
	for _, s := range a.streams() {
		a.must(a.js.DeleteStream(a.t.Context(), s.Config.Name))
	}
}

// wantAllRefused checks that c's commands refuse to use another consortium's log, and leave that
// log untouched after c switches to its own log name.
func (c *tenant) wantAllRefused() {
	bank, before := c.banks[0], c.account.state()
	for _, command := range []string{"log create", "log create --quota 0.5", "log watch", "log check", "doctor",
		"log backup --out DIR/more", "log restore --from DIR/backups"} {
		c.wantRefused("op", command)
	}
	for _, command := range []string{"party", "party --dry-run"} {
		c.wantRefused(bank, command+" --session DIR/template.yaml@"+c.month)
	}
	if c.invited {
		c.wantRefused("op", forgetAll())
	} else {
		c.wantRefused(bank, "doctor")
		c.wantRefused(bank, "log retire OLD")
	}
	c.rename()
	for _, party := range slices.Backward(c.parties()) {
		c.wantRefused(party, "log retire "+c.log)
	}
	for _, command := range []string{"log check", "log backup --out DIR/renamed", "doctor", forgetAll()} {
		c.wantSuccess("op", command)
	}
	c.wantSuccess(bank, "audit sessions")
	if !maps.Equal(before, c.account.state()) {
		c.t.Error("the other consortium's logs have changed")
	}
}

// Test and production may have the same identities, and differ only in their invitations.
func TestAnotherInvitationIsAnotherOwner(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	a := newAccount(t)
	first := a.newTenant(true, "a b c", nil)
	first.wantSuccess("op", "log create")
	second := a.newTenant(true, "a b c", map[string]*tenant{"op": first, "a": first, "b": first, "c": first})
	second.must(os.Remove(second.path("consortium")))
	second.amend(config.Amendment{From: dates.AddMonths(first.month, -1), Consortium: second.keys(), Log: "RISK-MONTH",
		Servers: []string{a.url}, SharedAccount: new(true), Session: second.path("template.yaml")})
	second.wantRefused("op", "log create") // must not create the earlier month's log either
	second.wantRefused("a", "doctor")
	second.wantRefused("op", forgetAll())
	second.wantSuccess("op", "log create --earlier "+first.path("consortium"))
	second.wantSuccess("op", "log check")
}

func TestOwnershipSurvives(t *testing.T) {
	long.Gate(t)
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		a := newAccount(t)
		first, second := a.newTenant(invited, "a b c", nil), a.newTenant(invited, "a b c", nil)
		stillOwned := func(command string) {
			t.Helper()
			first.wantSuccess("op", command)
			a.wantMarked(true)
			second.wantRefused("op", "log create")
		}
		stillOwned("log create")
		for _, party := range first.parties() {
			first.newIdentity(party)
			first.publishKeys()
			stillOwned("log create")
		}
		first.banks = append(first.banks, "d")
		first.newIdentity("d")
		first.publishKeys()
		stillOwned("log create --quota 0.5")

		a.must(a.js.DeleteStream(t.Context(), first.log))
		second.wantRefused("op", "log create")
		stillOwned("log create")
		a.must(jet.Retake(t.Context(), a.nc, jet.LogConfig{Name: first.log}, "a"))
		second.wantRefused("op", "log create")

		first.wantSuccess("op", "log backup --out DIR/backups")
		a.loseStreams()
		stillOwned("log restore --from DIR/backups")

		before, err := os.ReadFile(first.path("consortium"))
		a.must(err)
		first.write("earlier", string(before))
		for _, party := range first.parties() {
			first.newIdentity(party)
		}
		first.publishKeys()
		if !invited { // nothing links the new consortium file to the log
			first.wantRefused("op", "log create")
			stillOwned("log create --earlier DIR/earlier")
		}
		stillOwned("log create")
	})
}

// With release 0.5.0, two consortia could share a log, and even a session ID. Such a log must not
// be deleted.
func TestLogOfTwoOwnersIsKept(t *testing.T) {
	long.Gate(t)
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		for banks, session := range map[string]string{"a b c": "run-try2", "w x y z": "run"} {
			a := newAccount(t)
			first, second := a.newTenant(invited, "a b c", nil), a.newTenant(invited, banks, nil)
			first.wantSuccess("op", "log create")
			a.unmark()
			current := strings.Replace(first.log, first.month, dates.Month(time.Now()), 1)
			for _, name := range []string{first.log, current} {
				a.must(jet.Prepare(t.Context(), a.nc, jet.LogConfig{Name: name, Members: second.banks}))
			}
			first.beginSession("run")
			second.beginSession(session)
			before := a.state()[first.log]
			first.wantSuccess("op", "log backup --out DIR/backups")
			second.wantSuccess("op", "log create")
			if invited {
				second.wantRefused("op", forgetAll())
			}
			second.rename()
			for _, bank := range second.banks {
				second.wantSuccess(bank, "log retire "+second.log)
			}
			second.wantRefused("op", "log retire "+second.log)
			if after := a.state()[first.log]; after != before {
				t.Errorf("the log has changed from %s to %s", before, after)
			}
		}
	})
}

// Restoring another consortium's backup is refused. Otherwise the restoring operator would own the
// log, and could delete it and its backups.
func TestBackupOfAnotherOwner(t *testing.T) {
	long.Gate(t)
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		for _, marked := range []bool{true, false} {
			a := newAccount(t)
			first, second := a.newTenant(invited, "a b c", nil), a.newTenant(invited, "a b c", nil)
			first.wantSuccess("op", "log create")
			if !marked {
				first.beginSession("run")
				a.unmark()
			}
			first.wantSuccess("op", "log backup --out DIR/backups")
			a.loseStreams()
			second.wantRefused("op", "log restore --from "+first.path("backups"))
			first.wantSuccess("op", "log restore --from DIR/backups")
			a.wantMarked(true)
		}
	})
}

// If the first edition had no --from, months before a log rename still map to the default log.
// Commands must work even if another consortium owns that log.
func TestRenamingTheDefaultLog(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	first, second := a.newTenant(false, "a b c", nil), a.newTenant(true, "x y z", nil)
	first.wantSuccess("op", "log create")
	first.beginSession("run")
	a.must(os.Remove(second.path("consortium")))
	second.amend(config.Amendment{Consortium: second.keys(), Servers: []string{a.url}, SharedAccount: new(true),
		Session: second.path("template.yaml")})
	second.wantRefused("op", "log create")
	before := a.state()
	second.rename()
	for _, command := range []string{"log check", "log backup --out DIR/backups", "doctor", "status", forgetAll()} {
		second.wantSuccess("op", command)
	}
	for _, command := range []string{"status", "audit sessions", "forget --yes --before " + second.month} {
		second.wantSuccess("x", command)
	}
	if !maps.Equal(before, a.state()) {
		t.Error("the other consortium's log has changed")
	}
}

func TestConsentIsRequiredAfterAllBanksAreReplaced(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	a := newAccount(t)
	c := a.newTenant(true, "a b c", nil)
	c.wantSuccess("op", "log create")
	c.banks = []string{"x", "y", "z"}
	for _, bank := range c.banks {
		c.newIdentity(bank)
	}
	c.publishKeys()
	c.configure("")
	c.wantSuccess("op", "log create")
	if got := c.runAs("op", forgetAll()); got.Status != cli.StatusFailed || a.state()[c.log] == "" {
		t.Fatalf("%+v", got)
	}
	for _, party := range slices.Backward(c.parties()) {
		c.wantSuccess(party, "log retire "+c.log)
	}
	if a.state()[c.log] != "" {
		t.Error("the log has survived the consent of the present members")
	}
}
