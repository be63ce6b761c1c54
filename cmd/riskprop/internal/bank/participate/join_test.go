package participate_test

import (
	"maps"
	"os"
	"reflect"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
)

// joinWith runs "riskprop join" with an invitation file and checks the exit status.
func (l *league) joinWith(status int, name, file, fingerprint string, flags ...string) clitest.Outcome {
	l.t.Helper()
	got := l.runAs(name, append([]string{"join", l.path(file), "--json", "--fingerprint", fingerprint}, flags...)...)
	if got.Status != status {
		l.t.Fatalf("%s joins with %s: want status %d: %+v", name, file, status, got)
	}
	return got
}

func (l *league) config(name string) *config.Party {
	l.t.Helper()
	p, err := config.Load(l.path(name+"/config.yaml"), config.ParseParty)
	if err != nil {
		l.t.Fatal(err)
	}
	return p
}

func TestJoin(t *testing.T) {
	t.Parallel()
	l := newLeague(t)
	const sent = "operator/invitation.txt"
	first := l.invite()
	l.write("first.txt", l.read(sent))
	clitest.MustRun(t, "init", "dora", "--dir", l.path("dora"))
	l.write("template.yaml", strings.Replace(leagueTemplate, "periods: 1\niterations: 1\ndelta: 0.8",
		"method: neighbourhood", 1))
	change := append(l.roster(append(founders(), "dora")...), "--from=2025-02", "--session", l.path("template.yaml"))
	second := l.invite(change...)
	if again := l.invite(change...); again != second || first == second {
		t.Errorf("the fingerprints are %s, %s and, for the same again, %s", first, second, again)
	}
	type report struct {
		Fingerprint      string
		Members, Changes []string
	}
	untouched := func(why string, do func()) {
		t.Helper()
		before := l.files(".")
		if do(); !maps.Equal(before, l.files(".")) {
			t.Errorf("%s: files have changed", why)
		}
	}

	untouched("a wrong fingerprint", func() {
		for _, wrong := range []string{first, second[:len(second)-5], " "} {
			got := l.joinWith(cli.StatusFailed, "dora", sent, wrong)
			if strings.Contains(got.Stdout+got.Stderr, second[len(second)-9:]) {
				t.Errorf("the right fingerprint is shown: %+v", got)
			}
		}
	})
	untouched("not invited", func() { l.joinWith(cli.StatusFailed, "dora", "first.txt", first) })
	untouched("a dry run", func() {
		for _, name := range []string{"dora", "alice"} {
			r := decoded[report](t, l.joinWith(cli.StatusOK, name, sent, second, "--dry-run").Stdout)
			shown := strings.Join(r.Changes, "\n")
			if r.Fingerprint != second || len(r.Members) != 4 || !strings.Contains(shown, "dora") {
				t.Errorf("%+v", r)
			}
		}
	})
	untouched("a member invites", func() {
		if got := l.runAs("alice", "invite", "--log=OTHER"); got.Status != cli.StatusFailed {
			t.Errorf("%+v", got)
		}
	})
	clitest.MustRun(t, "init", "dora", "--dir", l.path("other"))
	untouched("other keys", func() { l.joinWith(cli.StatusFailed, "other", sent, second) })

	l.write("mailed.txt", "\ufeff"+strings.ReplaceAll(l.read(sent), "\n", "\r\n"))
	for _, name := range []string{"dora", "alice"} {
		l.joinWith(cli.StatusOK, name, "mailed.txt", strings.ToUpper(strings.ReplaceAll(second, "-", " ")),
			"--accept")
		if got := l.config(name).Invitation.Fingerprint(); got != second {
			t.Errorf("%s has accepted %s", name, got)
		}
	}
	if m := l.config("dora").Monthly; !m.Learn || m.ShowReports || l.read("dora/labels.csv") != "id,label,date\n" {
		t.Errorf("dora has %+v", m)
	}
	if m := l.config("alice").Monthly; m.Learn || m.ShowReports || l.config("auditor").Monthly != nil {
		t.Errorf("alice has %+v, or the auditor has monthly", m)
	}
	untouched("an older one", func() { l.joinWith(cli.StatusFailed, "alice", "first.txt", first) })

	l.label(reportsOf(0, 0, ""))
	kept := func() string {
		return l.read("alice/config.yaml") + l.read("alice/labels.csv") + l.read("alice/mapping.yaml") +
			l.read("alice/accepted-invitation.txt")
	}
	before := kept()
	r := decoded[report](t, l.joinWith(cli.StatusOK, "alice", sent, second).Stdout)
	if len(r.Changes) > 0 || kept() != before {
		t.Errorf("the same again changes something: %+v", r)
	}

	// Drafting a mapping must work although customers.csv sorts before payments.csv.
	l.export("2025-02", 28, "dora")
	cmd := l.command("dora", "join", l.path(sent), "--fingerprint", second)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	m, err := config.LoadMap(l.path("dora/mapping.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if draft := l.read("dora/mapping.yaml"); m.Banks != nil || !m.Time.Start.IsZero() || m.Time.OnePeriod ||
		!strings.Contains(draft, "amount: Amount") || !strings.Contains(draft, "id: Account") {
		t.Errorf("the draft is\n%s", draft)
	}

	// The draft must also cover an earlier month's different columns.
	l.remove("dora/mapping.yaml")
	l.export("2025-01", 28, "dora")
	l.edit("dora/exports/2025-01/payments.csv", "Amount", "Sum")
	clitest.Check(t, l.command("dora", "join", l.path(sent), "--fingerprint", second).Run())
	m, err = config.LoadMap(l.path("dora/mapping.yaml"))
	if err != nil || len(m.Sources) != 2 || m.Sources[0].Name != m.Sources[1].Name || m.Banks != nil ||
		m.Time.OnePeriod {
		t.Errorf("%v: the draft is\n%s", err, l.read("dora/mapping.yaml"))
	}
}

// Joining preserves local settings in hand-written configurations, as used with release 0.2.0.
func TestJoinKeepsLocalSettings(t *testing.T) {
	t.Parallel()
	l := newLeague(t)
	fingerprint := l.invite()
	const servers = "servers:\n  - tls://a.example.com:4222\n  - tls://b.example.com:4222\n"
	const comment = "# Ask the CREDIT RISK desk before changing this."
	const written = "version: 1\nname: alice\n" + comment + "\nidentity: ../alice/identity.yaml\n" + servers +
		"consortium: consortium.yaml\nlog: OLD\npassphrase_file: secret/passphrase\nca: old.pem\n" +
		"workers:\n  servers:\n    - tls://workers.example.com:4333\n  ca: workers/ca.pem\n  credentials: party.nk\n" +
		"data: months/MONTH/alice\nscores: results\nstate: state\nmetrics_folder: metrics\n"
	list := func(text string) string { return strings.Replace(written, servers, text, 1) }
	for name, text := range map[string]string{
		"plain":                 written,
		"CRLF":                  "\ufeff" + strings.ReplaceAll(written, "\n", "\r\n"),
		"no final newline":      strings.TrimSpace(written),
		"a list at the margin":  list(strings.ReplaceAll(servers, "  -", "-")),
		"a list in brackets":    list("servers: [\n  tls://a.example.com:4222,\n  tls://b.example.com:4222\n]\n"),
		"a comment in the list": list(strings.Replace(servers, "  - tls://b", "# the spare one\n  - tls://b", 1)),
		"a gap in the list":     list(strings.Replace(servers, "  - tls://b", "\n  - tls://b", 1)),
	} {
		t.Run(name, func(t *testing.T) {
			l := l.in(t)
			l.write(name+"/config.yaml", text)
			want := l.config(name)
			l.joinWith(cli.StatusOK, name, "operator/invitation.txt", fingerprint)
			got, invited := l.config(name), l.config("alice")
			want.Servers, want.Log, want.CA = invited.Servers, invited.Log, got.Consortium
			want.Consortium, want.Invitation, want.Monthly = got.Consortium, got.Invitation, got.Monthly
			if !reflect.DeepEqual(got, want) || got.Invitation.Fingerprint() != fingerprint {
				t.Errorf("%+v, want %+v", got, want)
			}
			if l.month(name, "2025-01").Config.Monthly.ShowReports {
				t.Error("reports are not hidden")
			}
		})
	}
	if text := l.read("plain/config.yaml"); !strings.Contains(text, comment) {
		t.Errorf("the bank's comment is lost:\n%s", text)
	}
	if info, _ := os.Stat(l.path("plain/config.yaml")); info.Mode().Perm() != 0o600 {
		t.Errorf("the configuration has the mode %v", info.Mode())
	}
}
