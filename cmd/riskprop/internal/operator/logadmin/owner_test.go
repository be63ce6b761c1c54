package logadmin_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/natsserver"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
)

// account is a server whose only account is shared by several consortia.
type account struct {
	folder
	url string
	nc  *nats.Conn
	js  jetstream.JetStream
}

func newAccount(t *testing.T) *account {
	a := &account{folder: folder{t, t.TempDir()}}
	a.write("server.conf", fmt.Sprintf("listen: 127.0.0.1:-1\nauthorization {token: secret}\n"+
		"jetstream {store_dir: %q, sync_interval: always, max_file_store: %s}", a.path("store"), clitest.MaxStore))
	a.write("token", "secret")
	server, err := natsserver.StartFile(a.path("server.conf"), zerolog.Nop())
	a.must(err)
	t.Cleanup(server.Shutdown)
	a.url = server.URL()
	a.nc, err = nats.Connect(a.url, nats.Token("secret"))
	a.must(err)
	t.Cleanup(a.nc.Close)
	a.js, err = jetstream.New(a.nc)
	a.must(err)
	return a
}

// streams returns the streams whose names begin with RISK.
func (a *account) streams() (all []*jetstream.StreamInfo) {
	list := a.js.ListStreams(a.t.Context())
	for s := range list.Info() {
		if strings.HasPrefix(s.Config.Name, "RISK") {
			all = append(all, s)
		}
	}
	a.must(list.Err())
	return all
}

// state returns the settings, creation time and length of each stream.
func (a *account) state() map[string]string {
	state := make(map[string]string)
	for _, s := range a.streams() {
		settings, err := json.Marshal(s.Config)
		a.must(err)
		state[s.Config.Name] = fmt.Sprint(string(settings), s.Created, s.State.Msgs)
	}
	return state
}

// unmark makes the logs look like those of release 0.5.0.
func (a *account) unmark() {
	for _, s := range a.streams() {
		s.Config.Metadata = nil
		_, err := a.js.UpdateStream(a.t.Context(), s.Config)
		a.must(err)
	}
}

func (a *account) wantMarked(want bool) {
	a.t.Helper()
	for _, s := range a.streams() {
		if marked := s.Config.Metadata["riskprop.owner.keys"] != ""; marked != want {
			a.t.Fatalf("%s has the metadata %v", s.Config.Name, s.Config.Metadata)
		}
	}
}

// tenant is a consortium in an account. With an invitation, it has a log for each month.
type tenant struct {
	folder
	account    *account
	banks      []string
	invited    bool
	month, log string // the first month, and its log
}

// newTenant creates a consortium whose logs have the default name. It reuses the identities that
// shared maps to another tenant.
func (a *account) newTenant(invited bool, banks string, shared map[string]*tenant) *tenant {
	c := &tenant{folder: folder{a.t, a.t.TempDir()}, account: a, banks: strings.Fields(banks), invited: invited}
	c.month, c.log = dates.LastMonth(time.Now()), "RISK"
	for _, name := range c.parties() {
		if other := shared[name]; other != nil {
			c.must(os.Symlink(other.path(name), c.path(name)))
		} else {
			c.newIdentity(name)
		}
	}
	c.write("template.yaml", "version: 3\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 256\n"+
		"method: neighbourhood\n")
	if invited {
		c.log += "-" + c.month
		c.amend(config.Amendment{From: c.month, Consortium: c.keys(), Servers: []string{a.url}, Log: "RISK-MONTH",
			SharedAccount: new(true), Session: c.path("template.yaml")})
	} else {
		c.publishKeys()
	}
	c.configure("RISK")
	return c
}

func (c *tenant) parties() []string { return append([]string{"op"}, c.banks...) }

func (c *tenant) newIdentity(name string) {
	c.must(os.RemoveAll(c.path(name)))
	role := "member"
	if name == "op" {
		role = "operator"
	}
	clitest.MustRun(c.t, "init", name, "--dir", c.path(name), "--role", role)
}

func (c *tenant) keys() *config.Consortium {
	var publics []config.Public
	for _, name := range c.parties() {
		public, err := config.Load(c.public(name), config.ParsePublic)
		c.must(err)
		publics = append(publics, public)
	}
	consortium, err := config.NewConsortium(publics, 0)
	c.must(err)
	return consortium
}

// publishKeys puts the parties' present keys into a new edition or consortium file.
func (c *tenant) publishKeys() {
	if c.invited {
		c.amend(config.Amendment{Consortium: c.keys()})
		return
	}
	c.write("consortium", string(c.keys().Marshal()))
}

func (c *tenant) amend(a config.Amendment) {
	v, err := config.Load(c.path("consortium"), config.ParseInvitation)
	if err != nil {
		v = new(config.Invitation)
	}
	v, err = v.Amend(a)
	c.must(err)
	c.write("consortium", string(v.Marshal()))
}

// configure writes the parties' configurations. An invitation overrides log.
func (c *tenant) configure(log string) {
	rest := "invitation: consortium\n"
	if !c.invited {
		rest = fmt.Sprintf("consortium: consortium\nshared_account: true\nservers: [%s]\nlog: %s\n", c.account.url, log)
	}
	for _, name := range c.parties() {
		text := fmt.Sprintf("version: 1\nname: %s\nidentity: %[1]s/identity.yaml\nstate: state-%[1]s\ntoken_file: %s\n",
			name, c.account.path("token"))
		if name != "op" {
			text += "data: data\nscores: scores-" + name + "\n"
		}
		c.write(name+".yaml", text+rest)
		c.must(os.MkdirAll(c.path("state-"+name), 0o700))
	}
	c.must(os.MkdirAll(c.path("data"), 0o700))
	c.write("data/accounts.csv", "id,risk_score\n1,0.5\n")
	c.write("data/transactions.csv", "id_source,bank_source,id_destination,bank_destination,amount\n")
}

// rename follows the advice of a refusal.
func (c *tenant) rename() {
	if c.invited {
		c.amend(config.Amendment{From: c.month, Log: "TEST-MONTH"})
	}
	c.configure("TEST")
	c.succeeds("op", "log create")
}

// beginSession writes a signed first head of every bank. Like release 0.5.0, it ignores the owner.
func (c *tenant) beginSession(session string) {
	consortium, err := config.Load(c.path("consortium"), config.ParseConsortium)
	c.must(err)
	for _, name := range c.banks {
		_, id := c.partyOf(name)
		slot, data, err := client.Note(id, consortium.Roster(), session, "begun")
		c.must(err)
		_, err = c.account.js.Publish(c.t.Context(), jet.HeadsPrefix+c.log+"."+slot.Subject(), data)
		c.must(err)
	}
	c.must(jet.Settle(c.t.Context(), c.account.nc, jet.LogConfig{Name: c.log, Members: c.banks}))
}

// as runs a command of a party. DIR stands for the tenant's folder.
func (c *tenant) as(party, command string) clitest.Outcome {
	args := strings.Fields(command)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "DIR", c.dir)
	}
	return clitest.Run(c.t, append(args, "-c", c.path(party+".yaml"))...)
}

func (c *tenant) succeeds(party, command string) {
	c.t.Helper()
	if got := c.as(party, command); got.Status != cli.StatusOK {
		c.t.Fatalf("%s, %s: %+v", party, command, got)
	}
}

// isRefused checks that a command fails because of the owner, and changes nothing on the server.
func (c *tenant) isRefused(party, command string) {
	c.t.Helper()
	before := c.account.state()
	got := c.as(party, command)
	if got.Status != cli.StatusFailed || !strings.Contains(got.Stdout+got.Stderr, "#several-consortia") {
		c.t.Errorf("%s, %s: %+v", party, command, got)
	}
	if after := c.account.state(); !maps.Equal(before, after) {
		c.t.Fatalf("%s, %s has changed\n%v to\n%v", party, command, before, after)
	}
}

func forgetAll() string { return "forget --yes --before " + dates.Month(time.Now()) }

func withAndWithoutInvitation(t *testing.T, test func(t *testing.T, invited bool)) {
	t.Parallel()
	t.Run("invitation", func(t *testing.T) { test(t, true) })
	t.Run("consortium file", func(t *testing.T) { test(t, false) })
}

func TestTwoConsortiaSideBySide(t *testing.T) {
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
				second.succeeds("op", "log create")
				second.succeeds("op", "log backup --out DIR/backups")
				a.loseStreams()

				first.succeeds("op", "log create")
				if !c.empty {
					first.beginSession("run")
				}
				if c.unmarked {
					a.unmark()
				}
				second.wantAllRefused()
				first.succeeds("op", "log check")
				first.succeeds("op", "log create")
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

// wantAllRefused runs every command that touches a log, before and after renaming the log.
func (c *tenant) wantAllRefused() {
	bank, before := c.banks[0], c.account.state()
	for _, command := range []string{"log create", "log create --quota 0.5", "log watch", "log check", "doctor",
		"log backup --out DIR/more", "log restore --from DIR/backups"} {
		c.isRefused("op", command)
	}
	for _, command := range []string{"party", "party --dry-run"} {
		c.isRefused(bank, command+" --session DIR/template.yaml@"+c.month)
	}
	if c.invited {
		c.isRefused("op", forgetAll())
	} else {
		c.isRefused(bank, "doctor")
		c.isRefused(bank, "log retire OLD")
	}
	c.rename()
	for _, party := range slices.Backward(c.parties()) {
		c.isRefused(party, "log retire "+c.log)
	}
	for _, command := range []string{"log check", "log backup --out DIR/renamed", "doctor", forgetAll()} {
		c.succeeds("op", command)
	}
	c.succeeds(bank, "audit sessions")
	if !maps.Equal(before, c.account.state()) {
		c.t.Error("the other consortium's logs have changed")
	}
}

// Test and production may have the same identities, and differ only in their invitations.
func TestAnotherInvitationIsAnotherOwner(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	first := a.newTenant(true, "a b c", nil)
	first.succeeds("op", "log create")
	second := a.newTenant(true, "a b c", map[string]*tenant{"op": first, "a": first, "b": first, "c": first})
	second.must(os.Remove(second.path("consortium")))
	second.amend(config.Amendment{From: dates.AddMonths(first.month, -1), Consortium: second.keys(), Log: "RISK-MONTH",
		Servers: []string{a.url}, SharedAccount: new(true), Session: second.path("template.yaml")})
	second.isRefused("op", "log create") // which does not create the log of the earlier month either
	second.isRefused("a", "doctor")
	second.isRefused("op", forgetAll())
	second.succeeds("op", "log create --earlier "+first.path("consortium"))
	second.succeeds("op", "log check")
}

func TestOwnershipSurvives(t *testing.T) {
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		a := newAccount(t)
		first, second := a.newTenant(invited, "a b c", nil), a.newTenant(invited, "a b c", nil)
		stillOwned := func(command string) {
			t.Helper()
			first.succeeds("op", command)
			a.wantMarked(true)
			second.isRefused("op", "log create")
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
		second.isRefused("op", "log create")
		stillOwned("log create")
		a.must(jet.Retake(t.Context(), a.nc, jet.LogConfig{Name: first.log}, "a"))
		second.isRefused("op", "log create")

		first.succeeds("op", "log backup --out DIR/backups")
		a.loseStreams()
		stillOwned("log restore --from DIR/backups")

		before, err := os.ReadFile(first.path("consortium"))
		a.must(err)
		first.write("earlier", string(before))
		for _, party := range first.parties() {
			first.newIdentity(party)
		}
		first.publishKeys()
		if !invited { // nothing links the new file to the log
			first.isRefused("op", "log create")
			stillOwned("log create --earlier DIR/earlier")
		}
		stillOwned("log create")
	})
}

// Under release 0.5.0, two consortia may have run sessions on one log.
func TestLogOfTwoOwnersIsKept(t *testing.T) {
	withAndWithoutInvitation(t, func(t *testing.T, invited bool) {
		a := newAccount(t)
		first, second := a.newTenant(invited, "a b c", nil), a.newTenant(invited, "a b c", nil)
		first.succeeds("op", "log create")
		a.unmark()
		first.beginSession("run")
		second.beginSession("run-try2")
		before := a.state()[first.log]
		second.succeeds("op", "log create")
		if invited {
			second.isRefused("op", forgetAll())
		}
		second.rename()
		for _, bank := range second.banks {
			second.succeeds(bank, "log retire "+second.log)
		}
		second.isRefused("op", "log retire "+second.log)
		if after := a.state()[first.log]; after != before {
			t.Errorf("the log has changed from %s to %s", before, after)
		}
	})
}

func TestNoBankIsNoConsent(t *testing.T) {
	t.Parallel()
	a := newAccount(t)
	c := a.newTenant(true, "a b c", nil)
	c.succeeds("op", "log create")
	c.banks = []string{"x", "y", "z"}
	for _, bank := range c.banks {
		c.newIdentity(bank)
	}
	c.publishKeys()
	c.configure("")
	c.succeeds("op", "log create")
	if got := c.as("op", forgetAll()); got.Status != cli.StatusFailed || a.state()[c.log] == "" {
		t.Fatalf("%+v", got)
	}
	for _, party := range slices.Backward(c.parties()) {
		c.succeeds(party, "log retire "+c.log)
	}
	if a.state()[c.log] != "" {
		t.Error("the log has survived the consent of the present members")
	}
}
