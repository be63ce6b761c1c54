package participate_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

type forgetResult struct {
	riskprop.Erasure
	Logs []struct {
		Log, Result            string
		Awaited, Left, Backups []string
	}
}

// forget runs "riskprop forget" and checks its exit status and per-log results.
func (l *league) forget(party string, status int, results string, flags ...string) forgetResult {
	l.t.Helper()
	c := l.launch(party, append([]string{"forget", "--json"}, flags...)...)
	if err := clitest.Exited(c.wait(), c.stderr, status); err != nil {
		l.t.Fatalf("%s %q: %v: %s%s", party, flags, err, &c.stdout, c.stderr)
	}
	r := decoded[forgetResult](l.t, c.stdout.String())
	var got []string
	for _, log := range r.Logs {
		got = append(got, strings.Join(slices.Concat([]string{log.Log, log.Result}, log.Awaited, log.Left), " "))
	}
	if strings.Join(got, ", ") != results {
		l.t.Fatalf("%s %q: %q, want %s: %s", party, flags, got, results, c.stderr)
	}
	return r
}

// filesContaining returns the party and server files that contain text.
func (l *league) filesContaining(text string) (names []string) {
	for path, content := range l.files(".") {
		if strings.Contains(content, text) {
			name, _ := filepath.Rel(l.dir, path)
			names = append(names, filepath.ToSlash(name))
		}
	}
	slices.Sort(names)
	return names
}

// forgeConsents publishes two invalid consents from bank to retire the named log: one names another
// log, and one has a bad signature.
func (l *league) forgeConsents(bank, name string) {
	c, err := client.Load(l.t.Context(), l.path(bank+"/config.yaml"), client.Hooks{})
	clitest.Check(l.t, err)
	log, done, err := client.Dial(l.t.Context(), c.Config.OnLog(name), c.Identity, zerolog.Nop())
	clitest.Check(l.t, err)
	defer done()
	for i, about := range []string{"OTHER", name} {
		note := schema.Note{Topic: schema.NoteRetire, Name: about}
		slot, data, err := client.TypedNote(c.Identity, c.Consortium.Roster(), client.NoteSession(), note)
		clitest.Check(l.t, err)
		data[len(data)-1] ^= byte(i)
		clitest.Check(l.t, log.Append(l.t.Context(), slot.Subject(), data))
	}
}

func TestForget(t *testing.T) {
	t.Parallel()
	long.Test(t)
	const gone, before = "ACCT-GONE", "--before=2026-02"
	banks := append(founders(), "dora")
	l := newLeagueWith(t, banks, leagueTemplate, "--from", "2026-01")
	stop := l.serve()
	defer func() { stop() }()
	operator := "--config=" + l.path("operator/config.yaml")
	l.export("2026-01", 28, banks...)
	l.export("2026-02", 28, banks...)
	l.edit("alice/exports/2026-01/customers.csv", "\n", "\n"+gone+"\n"+gone+"2\n"+gone+"3\n")
	for _, bank := range banks[:2] {
		l.edit(bank+"/exports/2026-01/payments.csv", "\n", fmt.Sprintf("\n2026-01-15,%s,%s,%s,%s,900,transfer\n",
			gone, bicOf("alice"), accountOf("bob", 1), bicOf("bob")))
	}
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(gone + ",reported,2026-01\n" + gone + "2,reported,\n" + gone + "3,cleared,\n" + reportsOf(1, 5, "2026-01"))

	// January keeps its original log while the banks gradually accept an invitation with monthly
	// logs.
	waiting := l.start("alice", "2026-01").waitsFor("bob")
	l.forget("alice", cli.StatusFailed, "", before, "--yes")
	fingerprint := l.invite(append(l.roster(founders()...), "--from", "2026-02", "--log", "RISK-MONTH")...)
	l.join(fingerprint, "alice", "auditor")
	l.runTogether("2026-01", banks[1:]...)
	waiting.ends(cli.StatusOK, "done")
	l.join(fingerprint, banks[1:]...)
	clitest.MustRun(t, "log", "create", operator)
	l.runTogether("2026-02", founders()...)
	clitest.MustRun(t, "log", "backup", operator, "--out", l.path("operator/backups"))

	l.write("alice/scores/run-2026-01/notes.txt", gone)
	l.write("alice/data/2026-01/.stage.riskprop-AAAAAAAAAA.tmp/alice/accounts.csv", gone)
	files := l.files("alice")
	listed := l.forget("alice", cli.StatusOK, "RISK released", before)
	if !maps.Equal(files, l.files("alice")) || len(listed.Deleted) == 0 {
		t.Errorf("the dry run has changed files, or lists none: %+v", listed)
	}
	l.forget("alice", cli.StatusOK, "RISK released", before, "--yes")
	l.forget("charlie", cli.StatusOK, "RISK kept", before, "--except=2026-01", "--yes")
	l.start("charlie", "2026-01").ends(cli.StatusOK, "done")
	stop()
	l.forget("bob", cli.StatusFailed, "", before, "--yes")
	stop = l.serve()
	l.forget("bob", cli.StatusOK, "RISK released", before, "--yes")
	l.forgeConsents("charlie", "RISK")
	retire := []string{before, "--backups=backups", "--yes"}
	l.forget("operator", cli.StatusOK, "RISK awaited charlie dora", retire...)
	l.forget("charlie", cli.StatusOK, "RISK released", before, "--yes")
	l.forget("auditor", cli.StatusOK, "RISK saved", before, "--yes")
	l.forget("operator", cli.StatusOK, "RISK kept", append(retire, "--except=2026-01")...)
	l.forget("operator", cli.StatusOK, "RISK retired dora", retire[:2]...)
	l.forget("operator", cli.StatusOK, "RISK retired dora", before, "--yes")
	if r := l.forget("operator", cli.StatusOK, "RISK retired", retire...); len(r.Logs[0].Backups) != 1 {
		t.Errorf("%+v", r)
	}
	clitest.MustRun(t, "log", "create", operator)
	l.forget("operator", cli.StatusOK, "", retire...)
	l.forget("dora", cli.StatusOK, "", before, "--yes")

	// A leftover export does not revive a forgotten month.
	l.start("alice", "2026-01").ends(cli.StatusOK, "forgotten")
	l.export("2026-03", 28, "alice")
	l.start("alice", "2026-03", "--dry-run").ends(cli.StatusOK, "ready")
	if c := l.launch("operator", "invite", "--repeat=2026-01"); c.wait() == nil {
		t.Error("a month on a retired log is repeated")
	}
	want := "[{scores/run-2026-01/notes.txt foreign [] 0 []} {exports/2026-01 export [] 0 []} " +
		"{labels.csv labels [2 3 5 6 7 8 9] 1 []}]"
	if got := filepath.ToSlash(fmt.Sprint(listed.Remaining)); got != want {
		t.Errorf("%s remain, want %s", got, want)
	}
	for _, own := range []string{"alice/scores/run-2026-01/notes.txt", "alice/exports/2026-01", "bob/exports/2026-01"} {
		clitest.Check(t, os.RemoveAll(l.path(own)))
	}
	l.label("")
	l.forget("alice", cli.StatusOK, "", before, "--yes")
	stop()
	stop = func() {}
	for _, text := range []string{gone, "parts.RISK.risk."} {
		if names := l.filesContaining(text); names != nil {
			t.Errorf("%s is still in %q", text, names)
		}
	}
	if o := l.start("alice", "2026-02").ends(cli.StatusOK, "done"); o.Labels.Lost != 0 {
		t.Errorf("removing the old lines is a fall: %+v", o.Labels)
	}
}

func TestForgetNamesTrainingMonths(t *testing.T) {
	t.Parallel()
	now := dates.Month(time.Now())
	old, recent := dates.AddMonths(now, -14), dates.AddMonths(now, -13) // last month is open and trains on recent
	l := newLeague(t, "--from", old)
	l.export(old, 1, "alice")
	l.export(recent, 1, "alice")
	l.join(l.amend(old, "covers:", "deadline: 1d after MONTH\ncovers:"), "alice")
	l.join(l.amend(dates.AddMonths(now, -1), "covers:", "deadline: 90d after MONTH\ncovers:"), "alice")
	before := "--before=" + dates.AddMonths(now, -12)
	if r := l.forget("alice", cli.StatusOK, "RISK kept", before); r.Training != nil {
		t.Errorf("without learning: %q", r.Training)
	}
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	if r := l.forget("alice", cli.StatusOK, "RISK kept", before); !slices.Equal(r.Training, []string{recent}) {
		t.Errorf("%q, want %s", r.Training, recent)
	}
}

// A repeat must preserve a user's copies, even if they occupy directory names that it needs.
func TestRepeatKeepsCopies(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2025-01"
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	l.runTogether(name, founders()...)
	copies := []struct{ from, to, edited string }{
		{"alice/scores/run-2025-01", "alice/scores/run-2025-01-2", "/cases.csv"},
		{"alice/data/2025-01/alice", "alice/data/2025-01/alice.run-2025-01", "/accounts.csv"},
	}
	for _, c := range copies {
		clitest.Check(t, os.CopyFS(l.path(c.to), os.DirFS(l.path(c.from))))
		l.write(c.to+c.edited, "notes")
	}
	l.join(l.invite("--repeat", name), founders()...)
	l.finish("run-2025-01-2", l.startAll(name, founders()...)...)
	l.mustRunAs("alice", "audit", "--as=alice", "--session=run-2025-01")
	l.mustRunAs("alice", "forget", "--before=2025-02", "--yes")
	for _, c := range copies {
		if _, err := os.Stat(l.path(c.to)); err == nil || l.read(c.to+".kept"+c.edited) != "notes" {
			t.Errorf("%s remains, or the copy has changed", c.to)
		}
	}
}
