package logadmin_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// monthlyLogs is a test consortium with one log per month, starting two months ago.
type monthlyLogs struct {
	folder
	site       *testbed.Site
	sessions   *testbed.Sessions
	invitation *config.Invitation
	published  int
	month, log string // the first month and its log
}

func newMonthlyLogs(t *testing.T) *monthlyLogs {
	p := &monthlyLogs{folder: folder{t, t.TempDir()}, sessions: testbed.NewSessions(t)}
	p.site = testbed.NewSiteIn(t, p.dir).Start(false)
	now := time.Now().UTC()
	p.month = now.AddDate(0, -2, 1-now.Day()).Format("2006-01")
	p.log = "RISK-" + p.month
	p.invitation = p.sessions.Invite("deadline: 900d after MONTH\n")
	p.amend(config.Amendment{From: p.month, Log: "RISK-MONTH"})
	for name := range p.site.IDs {
		p.site.Configure(name, "consortium:", "invitation: invitation.txt")
	}
	p.runLogCommand(cli.StatusOK, "create", "--quota=2")
	return p
}

func (p *monthlyLogs) amend(a config.Amendment) {
	var err error
	p.invitation, err = p.invitation.Amend(a)
	p.must(err)
	p.write("invitation.txt", string(p.invitation.Marshal()))
}

type logsReport struct {
	Log, Result, Backup string
	Held                string
	Logs                []logsReport
	Missing             []string `json:"missing_logs"`
	NoBackup            []string `json:"logs_without_backup"`
	Orphans             []string `json:"backups_without_log"`
}

func (r logsReport) of(log string) logsReport {
	for _, one := range r.Logs {
		if one.Log == log {
			return one
		}
	}
	return logsReport{}
}

func (p *monthlyLogs) runLogCommand(status int, args ...string) (r logsReport) {
	p.t.Helper()
	got := p.run(slices.Concat([]string{"log"}, args, []string{"--config=oscar.yaml", "--json"})...)
	if json.Unmarshal([]byte(got.Stdout), &r) != nil || got.Status != status {
		p.t.Fatalf("%v: %+v", args, got)
	}
	return r
}

// announceDone makes the named banks announce that the first month is done. The first call also
// publishes the initial rounds of that month's session.
func (p *monthlyLogs) announceDone(names ...string) {
	s := p.sessions
	terms := s.Terms(p.invitation, p.month)
	if p.published == 0 {
		s.BeginAttempt(terms, 1)
		s.Play(map[string]int{"bob": 2})
	}
	s.Announce(terms, schema.MonthDone, names...)
	for _, subject := range s.Log.Order[p.published:] {
		slot, err := schema.ParseSubject(subject)
		p.must(err)
		party, id := p.loadParty(slot.From)
		log, done, err := client.Dial(p.t.Context(), party.OnLog(p.log), id, zerolog.Nop())
		p.must(err)
		p.must(log.Append(p.t.Context(), subject, s.Log.Records[subject]))
		done()
		p.site.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
			log.Name = p.log
			return jet.Settle(p.t.Context(), nc, log)
		})
	}
	p.published = len(s.Log.Order)
}

func (p *monthlyLogs) stored() map[string]jet.Stored {
	logs, err := p.openAs("oscar").Logs(p.t.Context())
	p.must(err)
	return logs
}

// wantQuota checks that alice's quota on log is want, in units of 100 MB, rounded down.
func (p *monthlyLogs) wantQuota(log string, want int64) {
	p.t.Helper()
	if got := p.stored()[log].Stream(jet.PartsStream(log, "alice")).Quota; got <= 0 || got/1e8 != want {
		p.t.Errorf("%s has the quota %d, want %d × 100 MB", log, got, want)
	}
}

func (p *monthlyLogs) delete(log string) {
	p.site.AsOperator(func(nc *jet.Conn, _ jet.LogConfig) error {
		_, err := jet.Delete(p.t.Context(), nc, log)
		return err
	})
}

func (p *monthlyLogs) retire(log string) {
	operator, _ := p.loadParty("oscar")
	p.must(os.MkdirAll(filepath.Dir(operator.Store().HeadsFile(log)), 0o700))
	p.write(operator.Store().HeadsFile(log), "")
	p.delete(log)
}

func TestWatchMaintainsMonthlyLogs(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.announceDone("alice")
	watch := p.startCommand("log", "watch", "--config=oscar.yaml")
	watch.waitFor("Watching the log.")
	p.wantQuota(p.log, 20) // unchanged, since a single bank's announcement could be false
	p.announceDone("bob", "charlie")
	watch.waitFor(p.log + " is finished")
	p.wantQuota(p.log, 0)

	p.amend(config.Amendment{Repeat: p.month})
	watch.waitFor("Corrected the log " + p.log)
	p.wantQuota(p.log, 20)
	for flag, want := range map[string]string{
		"--all":                    `"session":"run-` + p.month + `-2"`,
		"--month=" + p.month:       `"state":"behind"`,
		"--session=run-" + p.month: `"awaited":["bob"]`,
	} {
		if got := p.mustRun("status", "--config=audrey.yaml", "--json", flag); !strings.Contains(got, want) {
			t.Errorf("status %s: %s", flag, got)
		}
	}

	operator, _ := p.loadParty("oscar")
	p.retire(p.log)
	p.delete(operator.Log)
	watch.waitFor(operator.Log + ": cannot check the whole log")
	p.amend(config.Amendment{From: "2200-01", Log: "NEXT"})
	watch.waitFor("Created the log NEXT")
	p.wantQuota("NEXT", 20)
	if logs := p.stored(); logs[p.log].Streams != nil || logs[operator.Log].Streams != nil {
		t.Error("a retired or lost log was created again")
	}
	got := p.run("status", "--config=oscar.yaml", "--json")
	want := `"missing_logs":["` + operator.Log + `"],"retired_logs":["` + p.log + `"]`
	if got.Status != cli.StatusFailed || !strings.Contains(got.Stdout, want) {
		t.Errorf("%+v", got)
	}
}

// "log watch --quota" does not undo a later increase, even if its first passes fail.
func TestWatchKeepsARaisedQuota(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	operator, _ := p.loadParty("oscar")
	p.retire(operator.Log) // every pass fails while the current log is retired
	watch := p.startCommand("log", "watch", "--config=oscar.yaml", "--quota=1")
	watch.waitFor("Watching the log.")
	p.wantQuota(p.log, 10)
	p.runLogCommand(cli.StatusFailed, "create", "--quota=3")
	unaudited := *p.sessions.Consortium
	unaudited.Auditor = nil
	p.amend(config.Amendment{From: "2020-01", Consortium: &unaudited})
	p.amend(config.Amendment{From: "2200-01", Log: "NEXT"})
	watch.waitFor("Created the log NEXT") // a pass updates the existing logs first
	p.wantQuota(p.log, 30)

	p.must(os.Remove(operator.Store().HeadsFile(operator.Log)))
	p.amend(config.Amendment{Repeat: p.month}) // triggers a pass
	watch.waitFor("Created the log " + operator.Log)
	p.runLogCommand(cli.StatusOK, "create", "--quota=2")
	p.amend(config.Amendment{From: "2201-01", Log: "LAST"})
	watch.waitFor("Created the log LAST")
	p.wantQuota("LAST", 20)
}

func TestBackupsOfMonthlyLogs(t *testing.T) {
	t.Parallel()
	p := newMonthlyLogs(t)
	backup := func(want string) logsReport {
		t.Helper()
		r := p.runLogCommand(cli.StatusOK, "backup", "--out=backups", "--keep=2")
		if got := r.of(p.log).Result; got != want || r.Result != "saved" {
			t.Fatalf("want %q: %+v", want, r)
		}
		return r
	}
	p.announceDone("alice", "bob", "charlie")
	p.runLogCommand(cli.StatusOK, "create")
	backup("saved")
	p.announceDone("alice") // adds a record to the finished log
	backup("saved")
	saved := backup("unchanged")
	if copies, _ := filepath.Glob(p.path("backups/" + p.log + "-*")); len(copies) != 1 {
		t.Errorf("copies of the finished log: %v", copies)
	}
	rotten := saved.of(p.log).Backup
	p.write(filepath.Join(rotten, jet.PartsStream(p.log, "bob")+".snapshot"), "rot")
	if r := p.runLogCommand(cli.StatusOK, "backup", "--out=backups"); r.of(p.log).Result != "saved" {
		t.Errorf("after damage to the only backup: %+v", r)
	}
	p.must(os.RemoveAll(rotten))

	p.retire("RISK") // this name is a prefix of the other logs' names
	p.delete(saved.Log)
	if r := p.runLogCommand(cli.StatusFailed, "check"); !slices.Contains(r.Missing, saved.Log) {
		t.Errorf("check: %+v", r)
	}
	r := p.runLogCommand(cli.StatusFailed, "backup", "--out=backups")
	if r.of(p.log).Result != "unchanged" || len(r.Orphans) != 3 {
		t.Errorf("backup: %+v", r)
	}

	for log := range p.stored() {
		p.delete(log)
	}
	p.runLogCommand(cli.StatusOK, "create") // creates empty logs with the default quota
	current, _ := filepath.Glob(p.path("backups/" + saved.Log + "-*"))
	for _, folder := range current {
		p.must(os.RemoveAll(folder))
	}
	p.runLogCommand(cli.StatusFailed, "restore", "--from="+saved.of("RISK").Backup)
	for _, want := range []string{"restored", "found"} {
		r := p.runLogCommand(cli.StatusOK, "restore", "--from=backups")
		if r.of(p.log).Result != want || r.of("RISK").Result != "" || !slices.Equal(r.NoBackup, []string{saved.Log}) {
			t.Errorf("want %s: %+v", want, r)
		}
	}
	p.wantQuota(p.log, 0)
	p.wantQuota(saved.Log, 20)
	p.runLogCommand(cli.StatusOK, "check", "--from=backups")
}

func TestAllSkippedBackupsAreListed(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	backup := p.backUp("backups")
	others := []string{"OTHER-2020-01", "OTHER-2020-02", "OTHER-2020-03", "OTHER-2020-04"}
	for _, log := range others {
		p.must(os.Mkdir(strings.Replace(backup, p.log, log, 1), 0o700))
	}
	if got := p.run("log", "check", "--config=oscar.yaml", "--from=backups"); !strings.Contains(got.Stderr, others[3]) {
		t.Errorf("%+v", got)
	}
}

func TestWatchOfEmptyServersWarnsOnce(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	for log := range p.stored() {
		p.delete(log)
	}
	said := p.startCommand("log", "watch", "--config=oscar.yaml").waitFor("Watching the log.")
	if strings.Count(said, "log restore") != 1 {
		t.Error(said)
	}
}

func TestDoctorChecksMonthlyLogs(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	last := "RISK-" + dates.AddMonths(p.month, 1)
	want := func(name, log, verdict string) {
		t.Helper()
		var r struct {
			Findings []struct{ Check, Verdict, Detail string }
		}
		p.must(json.Unmarshal([]byte(p.run("doctor", "--config="+name+".yaml", "--json").Stdout), &r))
		var got []string
		for _, f := range r.Findings {
			if f.Check == "peers" && f.Verdict != "ok" {
				t.Errorf("%s doubts a new period's empty log: %s", name, f.Detail)
			}
			if f.Check == "log" && strings.Contains(f.Detail, log) {
				got = append(got, f.Verdict)
			}
		}
		if strings.Join(slices.Compact(got), " ") != verdict {
			t.Errorf("%s finds %s %q, want %q", name, log, got, verdict)
		}
	}
	want("oscar", p.log, "ok")
	want("alice", last, "ok")
	p.retire(p.log)
	p.delete(last)
	want("oscar", p.log, "")
	want("oscar", last, "FAILED")
	want("alice", last, "FAILED")
}

func TestCreateNamesTheMonthThatKeepsAQuota(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	if got := p.mustRun("log", "create", "-v", "--config=oscar.yaml"); !strings.Contains(got, "until "+p.month) {
		t.Error(got)
	}
}

// "status" must be able to read more than 16 logs, although a generated NATS account allows only 16
// subscriptions.
func TestStatusOfManyLogs(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	first := dates.AddMonths(p.month, -24)
	p.amend(config.Amendment{From: first, Log: "RISK-MONTH"})
	p.site.AsOperator(func(nc *jet.Conn, log jet.LogConfig) error {
		for month := first; month < p.month; month = dates.AddMonths(month, 1) {
			log.Name = "RISK-" + month
			if err := jet.Prepare(t.Context(), nc, log); err != nil {
				return err
			}
		}
		return nil
	})
	got := p.run("status", "--config=alice.yaml", "--verbose")
	if got.Status != cli.StatusOK || strings.Contains(got.Stderr, "maximum subscriptions") {
		t.Errorf("%+v", got)
	}
}

// A month that is added before one that has run gets no log automatically, since a lost log looks
// the same.
func TestCreateTheLogOfAnAddedMonth(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.announceDone("alice", "bob", "charlie")
	const advice = "docs/operations.md#past-months"
	if got := p.run("log", "create", "--config=oscar.yaml"); strings.Contains(got.Stderr, advice) {
		t.Errorf("%+v", got)
	}
	month := dates.AddMonths(p.month, -1)
	log := "RISK-" + month
	p.amend(config.Amendment{From: month, Log: "RISK-MONTH"})
	for _, command := range []string{"create", "check"} {
		got := p.run("log", command, "--config=oscar.yaml")
		if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, log) || !strings.Contains(got.Stderr, advice) {
			t.Errorf("log %s: %+v", command, got)
		}
	}

	operator, err := os.ReadFile(p.path("oscar.yaml"))
	p.must(err)
	p.write("one.yaml", string(operator)+"\nlog: "+log+"\n")
	p.mustRun("log", "create", "--config=one.yaml")
	got := p.run("log", "create", "--config=oscar.yaml")
	if p.stored()[log].Streams == nil || got.Status != cli.StatusOK || strings.Contains(got.Stderr, advice) {
		t.Errorf("after creating %s: %+v", log, got)
	}
}
