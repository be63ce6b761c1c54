package setup_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
)

// The public files of a consortium without and with dave.
const (
	threeBanks = " op/op.pub.yaml a/a.pub.yaml b/b.pub.yaml c/c.pub.yaml"
	fourBanks  = threeBanks + " dave/dave.pub.yaml"
)

// workspace is a working directory with the folders of an operator and four banks. It has no
// server.
type workspace struct{ *testing.T }

func newWorkspace(t *testing.T) workspace {
	t.Chdir(t.TempDir())
	w := workspace{t}
	const template = "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nmethod: neighbourhood\n"
	const codes = "version: 1\nbanks:\n  AAAANL2A: a\n  BBBBNL2A: b\n  CCCCNL2A: c\n"
	w.write("run.yaml", template)
	w.write("edited.yaml", template+"min_amount: 7\n")
	w.write("three.yaml", codes)
	w.write("four.yaml", codes+"  DAVENL2A: dave\n")
	w.run(cli.StatusOK, "init op --role operator")
	for _, bank := range []string{"a", "b", "c", "dave"} {
		w.run(cli.StatusOK, "init "+bank)
	}
	return w
}

// month returns the month that is n months after the current one.
func month(n int) string { return dates.AddMonths(dates.Month(time.Now()), n) }

func (w workspace) write(file, text string) {
	w.Helper()
	clitest.Check(w, os.WriteFile(file, []byte(text), 0o600))
}

func (w workspace) read(file string) string {
	w.Helper()
	data, err := os.ReadFile(file)
	clitest.Check(w, err)
	return string(data)
}

// run runs a command line, checks its exit status, and returns its standard error.
func (w workspace) run(status int, line string) string {
	w.Helper()
	got := clitest.Run(w, strings.Fields(line)...)
	if got.Status != status {
		w.Fatalf("%s: want status %d, got %+v", line, status, got)
	}
	return got.Stderr
}

func (w workspace) invite(args string) string {
	w.Helper()
	return w.run(cli.StatusOK, "invite -c op "+args)
}

// start writes the first invitation, for all four banks.
func (w workspace) start(args string) {
	w.Helper()
	w.invite("--server tls://127.0.0.1:1 --session run.yaml --codes four.yaml " + args + fourBanks)
}

func (w workspace) accepted(party string) *config.Invitation {
	w.Helper()
	v, err := config.Load(party+"/accepted-invitation.txt", config.ParseInvitation)
	clitest.Check(w, err)
	return v
}

func (w workspace) join(status int, party string) string {
	w.Helper()
	return w.run(status, w.joinLine(party)+" --accept")
}

// terms makes party join, and returns the terms that it then has for month.
func (w workspace) terms(party, month string) config.Terms {
	w.Helper()
	w.join(cli.StatusOK, party)
	terms, err := w.accepted(party).Terms(month)
	clitest.Check(w, err)
	return terms
}

func (w workspace) wantMember(bank, month string, want bool) {
	w.Helper()
	c := w.terms(bank, month).Consortium
	if got := c != nil && slices.Contains(c.Roster().Names(), bank); got != want {
		w.Fatalf("%s is a member in %s: got %v, want %v", bank, month, got, want)
	}
}

// find returns the text of pattern's only group in message.
func (w workspace) find(message, pattern string) string {
	w.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(message)
	if found == nil {
		w.Fatalf("want %q in\n%s", pattern, message)
	}
	return found[1]
}

func TestFromBeforeTheFirstMonth(t *testing.T) {
	for name, args := range map[string]string{
		"same files":      "--session run.yaml --codes four.yaml --log RISK-MONTH" + fourBanks,
		"edited template": "--session edited.yaml --codes four.yaml --log RISK-MONTH" + fourBanks,
		"one public file": "a/a.pub.yaml",
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.start("--log RISK-MONTH --from " + month(0))
			stderr := w.invite("--from " + month(-2) + " " + args)
			w.wantMember("a", month(-1), false)
			w.run(cli.StatusOK, w.find(stderr, `warning: .*first month, `+month(0)+`.* riskprop (invite .*\d) `))
			w.wantMember("a", month(-3), false)
			got, first := w.terms("a", month(-2)), w.terms("a", month(0))
			if got.Consortium == nil || got.Codes != first.Codes || got.Excerpt().Log != "RISK-"+month(-2) {
				t.Errorf("the added month has the terms %+v", got)
			}
			if m, _ := got.Session.Propagation(); (m.MinAmount != 0) != (name == "edited template") {
				t.Errorf("min_amount is %d", m.MinAmount)
			}
		})
	}
}

// An earlier first month changes no other month, and inherits neither a repeat nor replaced keys.
func TestEarlierFirstMonthKeepsLaterEditions(t *testing.T) {
	w := newWorkspace(t)
	w.start("--log RISK-MONTH --from " + month(-2))
	w.invite("--repeat " + month(-2) + " --codes three.yaml" + threeBanks)
	w.invite("--from " + month(2) + " --log NEXT --session edited.yaml --codes three.yaml" + threeBanks)
	w.join(cli.StatusOK, "a")
	w.run(cli.StatusOK, "init a --dir new --renew a/identity.yaml")
	clitest.Check(t, os.Rename("new/identity.yaml", "a/identity.yaml"))
	w.invite("new/a.pub.yaml")
	w.join(cli.StatusOK, "a")
	before := w.accepted("a")

	if stderr := w.invite("--from " + month(-3)); strings.Contains(stderr, "warning: --from") {
		t.Error(stderr)
	}
	for n := -2; n <= 3; n++ {
		want, err := before.Terms(month(n))
		if err != nil || w.terms("a", month(n)).Digest != want.Digest {
			t.Errorf("the terms of %s have changed: %v", month(n), err)
		}
	}
	w.wantMember("dave", month(-3), true)
	if got := w.terms("a", month(-3)); got.MaxRuns != 1 || got.Session.ID != "run-"+month(-3) {
		t.Errorf("the added month allows %d runs, as %s", got.MaxRuns, got.Session.ID)
	}
	if got := w.accepted("a").Repeated(); !slices.Equal(got, []string{month(-2)}) {
		t.Errorf("repeated months: %v", got)
	}
}

// The added months get the terms that the first month had before its repeats, not a later month's.
func TestEarlierFirstMonthAfterARepeat(t *testing.T) {
	w := newWorkspace(t)
	w.invite("--server tls://127.0.0.1:1 --session run.yaml --from " + month(-2) + threeBanks)
	codes := w.terms("a", month(-2)).Codes
	w.invite("--from " + month(-1) + " --session edited.yaml --codes four.yaml" + fourBanks)
	w.invite("--repeat " + month(-2) + " --codes three.yaml")
	w.invite("--repeat " + month(-2))
	w.invite("--from " + month(-3))

	w.wantMember("dave", month(-3), false)
	w.wantMember("dave", month(-1), true)
	got := w.terms("a", month(-3))
	if m, _ := got.Session.Propagation(); m.MinAmount != 0 || got.MaxRuns != 1 || got.Codes != codes {
		t.Errorf("the added month has the terms %+v", got.Excerpt())
	}
}

// New members and a new template make an earlier month complete. Its other settings must not be
// dropped because the later months already have them.
func TestEarlierMonthWithOtherTerms(t *testing.T) {
	w := newWorkspace(t)
	const settings = " --codes three.yaml --log RISK-MONTH"
	w.invite("--server tls://127.0.0.1:1 --session run.yaml --from " + month(0) + settings + threeBanks)
	w.invite("--session edited.yaml --from " + month(-1) + settings + fourBanks)
	got := w.terms("a", month(-1))
	if got.Codes != w.terms("a", month(0)).Codes || got.Excerpt().Log != "RISK-"+month(-1) {
		t.Errorf("the added month has the terms %+v", got.Excerpt())
	}
}

func TestPostponeAChange(t *testing.T) {
	long.Gate(t)
	const remove, readmit = "--codes three.yaml" + threeBanks, "--codes four.yaml" + fourBanks
	for name, x := range map[string]struct{ start, change, former string }{
		"removal":                    {"", remove, readmit},
		"removal in the first month": {"--from " + month(-1), remove, readmit},
		"template":                   {"", "--session edited.yaml", "--session run.yaml"},
		"log":                        {"", "--log NEXT", "--log RISK"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t)
			w.start(x.start)
			original := w.terms("dave", month(-1)).Digest
			w.invite("--from " + month(-1) + " " + x.change)
			w.invite("--from " + month(0) + " --server tls://127.0.0.1:2") // an unrelated edition
			changed := w.terms("dave", month(1)).Digest

			later := "--from " + month(1) + " " + x.change
			since := w.find(w.invite(later), `warning: .*postpone.* (--from `+month(-1)+`) `)
			if stderr := w.invite(since+" "+x.former) + w.invite(later); strings.Contains(stderr, "warning: --from") {
				t.Error(stderr)
			}
			if w.terms("dave", month(-1)).Digest != original || w.terms("dave", month(1)).Digest != changed {
				t.Error("the change was not postponed")
			}
		})
	}
}

// Dave's removal restores the first month's members. Postponing it must not add him to that month.
func TestPostponeARemovalThatUndidAnAddition(t *testing.T) {
	const remove, admit = " --codes three.yaml" + threeBanks, " --codes four.yaml" + fourBanks
	w := newWorkspace(t)
	w.invite("--server tls://127.0.0.1:1 --session run.yaml --from " + month(-2) + remove)
	w.invite("--repeat " + month(-2))
	w.invite("--from " + month(-1) + admit)
	w.invite("--from " + month(-1) + remove)

	later := "--from " + month(0) + remove
	w.invite(w.find(w.invite(later), `warning: .*postpone.* (--from \S+) `) + admit)
	w.invite(later)
	for n, want := range map[int]bool{-2: false, -1: true, 0: false} {
		w.wantMember("dave", month(n), want)
	}
}

// The attempt to postpone changes only a later month, whose template it replaces.
func TestPostponeBeforeALaterChange(t *testing.T) {
	w := newWorkspace(t)
	w.write("later.yaml", w.read("run.yaml")+"min_amount: 9\n")
	w.start("")
	original := w.terms("a", month(-1)).Digest
	w.invite("--session edited.yaml --from " + month(-1))
	w.invite("--session later.yaml --from " + month(2))
	changed := w.terms("a", month(1)).Digest

	later := "--session edited.yaml --from " + month(1)
	w.invite("--session run.yaml " + w.find(w.invite(later), `warning: .*postpone.* (--from \S+) `))
	if stderr := w.invite(later); strings.Contains(stderr, "warning: --from") {
		t.Error(stderr)
	}
	if w.terms("a", month(-1)).Digest != original || w.terms("a", month(1)).Digest != changed {
		t.Error("the change was not postponed")
	}
}

func TestRepeatAMonthOfARetiredLog(t *testing.T) {
	w := newWorkspace(t)
	w.start("--log RISK-MONTH --from " + month(-2))
	p, err := config.Load("op/config.yaml", config.ParseParty)
	clitest.Check(t, err)
	heads := p.Store().HeadsFile("RISK-" + month(-2))
	clitest.Check(t, os.MkdirAll(filepath.Dir(heads), 0o700))
	w.write(heads, "")
	next := w.terms("a", month(-1)).Digest

	repeat := "--repeat " + month(-2)
	stderr := w.run(cli.StatusFailed, "invite -c op "+repeat)
	w.invite(w.find(stderr, `(--log NEW --from \S+),`))
	w.invite(strings.Replace(w.find(stderr, `(--log FORMER --from \S+),`), "FORMER", "RISK-MONTH", 1))
	w.invite(repeat)
	if got := w.terms("a", month(-2)); got.Excerpt().Log != "NEW" || got.MaxRuns != 2 {
		t.Errorf("the repeat has the terms %+v", got.Excerpt())
	}
	if w.terms("a", month(-1)).Digest != next {
		t.Error("the next month has changed")
	}
}

// Dave was expelled by mistake, and invite --accounts does not restore a leaving bank's login.
func TestReadmitALeavingBank(t *testing.T) {
	w := newWorkspace(t)
	w.start("")
	w.invite("--from " + month(1) + " --codes three.yaml" + threeBanks)
	w.run(cli.StatusOK, "server-config --accounts conf --out nats"+threeBanks)
	w.run(cli.StatusOK, w.find(w.invite("--accounts nats"), `dave is not in .* run riskprop (.*)`))
	if !strings.Contains(w.read("nats/accounts.conf"), "dave") {
		t.Error("dave has no login")
	}
}

func TestFromWithoutEffect(t *testing.T) {
	w := newWorkspace(t)
	w.start("")
	from := "--from " + month(1)
	for _, x := range []struct{ args, want string }{
		{"", ""},
		{"-q", ""},
		{"--codes four.yaml", ""},
		{from, "by itself"},
		{from + " --codes four.yaml", "in every month"},
		{from + " --server tls://127.0.0.1:2", "all months"},
		{from + " --log NEXT", ""},
		{from + " --log NEXT -q", "from " + month(1) + " on"},
	} {
		stderr := w.invite(x.args)
		warns := strings.Contains(stderr, "warning: --from")
		if warns != (x.want != "") || !strings.Contains(stderr, x.want) || strings.Contains(stderr, "postpone") {
			t.Errorf("invite %s: want %q, got\n%s", x.args, x.want, stderr)
		}
	}
}

// Bank b has sent the public file of an identity that it then replaced.
func TestCorrectAPublicFile(t *testing.T) {
	for name, files := range map[string]string{"one file": "b/b.pub.yaml", "all files": fourBanks} {
		for _, adviser := range []string{"invite", "party"} {
			t.Run(name+", advised by "+adviser, func(t *testing.T) {
				w := newWorkspace(t)
				w.start("")
				clitest.Check(t, os.RemoveAll("b"))
				w.run(cli.StatusOK, "init b")
				from := w.find(w.invite(files), `warning: .*keys of b.* (--from `+month(-1)+`)\n`)
				w.join(cli.StatusOK, "b")
				if adviser == "party" {
					from = w.find(w.memberError("b", month(-1)), `riskprop invite (--from MONTH) `)
					from = strings.Replace(from, "MONTH", month(-1), 1)
				}
				if stderr := w.invite(from + " " + files); strings.Contains(stderr, "keeps its terms") {
					t.Error(stderr)
				}
				if got := w.memberError("b", month(-1)); got != "" {
					t.Error(got)
				}
			})
		}
	}
}

// memberError makes bank join, and returns the error, if any, from checking its keys for month.
func (w workspace) memberError(bank, month string) string {
	w.Helper()
	terms := w.terms(bank, month)
	p, err := config.Load(bank+"/config.yaml", config.ParseParty)
	clitest.Check(w, err)
	c, err := client.Open(w.Context(), p, client.Hooks{})
	clitest.Check(w, err)
	c.Consortium = terms.Consortium
	if _, err := c.Member(); err != nil {
		return err.Error()
	}
	return ""
}

func TestUndoARepeatWithoutABank(t *testing.T) {
	w := newWorkspace(t)
	w.start("")
	original := w.terms("dave", month(0)).Digest
	stderr := w.invite("--repeat " + month(0) + " --codes three.yaml" + threeBanks)
	w.wantMember("dave", month(0), false)
	files := strings.NewReplacer("TEMPLATE", "run.yaml", "CODES", "four.yaml", "PUBLIC-FILES", fourBanks)
	w.run(cli.StatusOK, files.Replace(w.find(stderr, `undo this repeat with riskprop ([^(,]*)`)))
	if w.terms("dave", month(0)).Digest != original {
		t.Error("the month does not have its former terms")
	}
}

// The operator is restored from a backup that is missing an edition, and invites again.
func TestRepairAForkedInvitation(t *testing.T) {
	w := newWorkspace(t)
	w.invite("--server tls://127.0.0.1:1 --session run.yaml" + threeBanks)
	change := "--log NEXT --from " + month(1) + fourBanks
	backup := w.read("op/accepted-invitation.txt")
	w.invite("--session edited.yaml")
	w.join(cli.StatusOK, "a")
	w.write("op/accepted-invitation.txt", backup)
	w.invite(change)
	w.join(cli.StatusOK, "dave") // a new bank cannot notice the fork

	file := w.find(w.join(cli.StatusFailed, "a"), `the operator must replace its (\S+) with a member's copy`)
	agreed := w.read("a/" + file)
	w.write("op/"+file, agreed)
	w.invite(change)
	w.find(w.join(cli.StatusFailed, "dave"), `docs/operations.md#(restoring-the-operator)`)
	w.write("dave/"+file, agreed)
	for _, bank := range []string{"a", "dave"} {
		if got := w.terms(bank, month(1)).Excerpt().Log; got != "NEXT" {
			t.Errorf("%s has the log %s", bank, got)
		}
	}
}

// A new limit changes no other line of the configuration, so the store and certificates stay.
func TestChangeAServerSetting(t *testing.T) {
	w := newWorkspace(t)
	if stderr := w.run(cli.StatusOK, "server-config --dev-ca --out nats"+fourBanks); strings.Contains(stderr, "copy") {
		t.Error(stderr)
	}
	const change = "server-config --dev-ca --max-store 90GB" + fourBanks
	home := w.find(w.run(cli.StatusFailed, change+" --out nats"), `a new --out, with (--home \S+)\. `)
	w.find(w.run(cli.StatusOK, change+" --out new "+home), `warning: .*(copy only the new nats-\*.conf)`)
	limit := regexp.MustCompile(`\s*max_file_store: 90000000000`)
	got := w.read("new/nats-1.conf")
	if !limit.MatchString(got) || limit.ReplaceAllString(got, "") != w.read("nats/nats-1.conf") {
		t.Errorf("the new configuration is\n%s", got)
	}
}

// The operator's invitation does not show which open months have run, so the hint names the oldest.
func TestHintNamesAnOpenMonth(t *testing.T) {
	for _, change := range []string{"--codes three.yaml", "--session edited.yaml", "--codes three.yaml" + threeBanks} {
		w := newWorkspace(t)
		w.write("run.yaml", w.read("run.yaml")+"deadline: 70d after MONTH\n")
		w.start("--from " + month(-6))
		before := w.terms("a", month(-2)).Digest
		hint := w.find(w.invite(change), `(.*keeps its terms.*)`)
		from := w.find(hint, `--from (\d+-\d+)`)
		if w.terms("a", from).Expired() || !w.terms("a", dates.AddMonths(from, -1)).Expired() {
			t.Error(hint)
		}
		w.invite(change + " --from " + from)
		if w.terms("a", month(-2)).Digest == before {
			t.Errorf("%s: the open month keeps its terms", change)
		}
	}
}

func TestHintNamesTheOldestMonthOfAPilot(t *testing.T) {
	w := newWorkspace(t)
	w.write("late.yaml", w.read("run.yaml")+"deadline: 1d after MONTH\n")
	w.start("--log RISK-MONTH --from " + month(-9))
	want := func(oldest int) {
		t.Helper()
		if got := w.find(w.invite("--session edited.yaml --dry-run"), `--from (\d+-\d+)`); got != month(oldest) {
			t.Errorf("got %s, want %s", got, month(oldest))
		}
	}
	want(-9)
	w.invite("--session late.yaml --from " + month(-3))
	want(-9)

	p, err := config.Load("op/config.yaml", config.ParseParty)
	clitest.Check(t, err)
	heads := p.Store().HeadsFile("RISK-" + month(-9))
	clitest.Check(t, os.MkdirAll(filepath.Dir(heads), 0o700))
	w.write(heads, "")
	want(-8)
}

// After start_by, three of four banks could use up the only run of a pilot's month.
func TestStartByHasPassed(t *testing.T) {
	w := newWorkspace(t)
	template := w.read("run.yaml")
	w.write("run.yaml", template+"start_by: 10d after MONTH\ndeadline: 200d after MONTH\n")
	first := "invite -c op --server tls://127.0.0.1:1 --session run.yaml --from " + month(-3) + fourBanks
	advice := clitest.MustRun(t, strings.Fields(first)...)
	w.write("TEMPLATE", template+w.find(advice, `with "(deadline: .*)" and no start_by`)+"\n")
	again := clitest.MustRun(t, strings.Fields(w.find(advice, `must run riskprop (invite .* TEMPLATE)`))...)
	terms := w.terms("a", month(-3))
	if terms.Spare() != 0 || terms.Expired() || strings.Contains(again, "has passed.") {
		t.Errorf("%+v: %s", terms, again)
	}
}
