package participate_test

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/client"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// absenceTemplate lets any past month run without a missing bank after the minimum grace period.
const absenceTemplate = leagueTemplate + "start_by: 0d after MONTH\ngrace: 4s\n"

// newAbsenceLeague returns a league with a running server and exports for four banks, one of which
// may be absent.
func newAbsenceLeague(t *testing.T, name string) *league {
	t.Helper()
	l := newLeagueWith(t, append(founders(), "dora"), absenceTemplate)
	l.serve()
	l.export(name, 28, l.banks...)
	return l
}

func without(banks []string, absent string) []string {
	return slices.DeleteFunc(slices.Clone(banks), func(bank string) bool { return bank == absent })
}

// startAsTimer starts "riskprop monthly" without --month, as the shipped timer does.
func (l *league) startAsTimer(bank string, flags ...string) *invocation {
	l.t.Helper()
	return l.launch(bank, append([]string{"monthly", "--json"}, flags...)...)
}

// outcomeFor waits for the process to exit and returns its outcome for the named month.
func (c *invocation) outcomeFor(name string) riskprop.MonthOutcome {
	c.t.Helper()
	_ = c.wait() // the exit status may describe a different month
	report := decoded[struct {
		riskprop.MonthOutcome
		Earlier []riskprop.MonthOutcome
	}](c.t, c.stdout.String())
	for _, outcome := range append(report.Earlier, report.MonthOutcome) {
		if outcome.Month == name {
			return outcome
		}
	}
	c.t.Fatalf("the call has not served %s: %s%s", name, &c.stdout, c.stderr)
	return riskprop.MonthOutcome{}
}

// Each month, one of six banks is late, absent or killed. The others finish without manual
// intervention.
func TestStoryOfAYearWithMissingBanks(t *testing.T) {
	long.Test(t)
	long.NoRace(t)
	t.Parallel()
	banks := append(founders(), "dora", "emil", "frida")
	l := newLeagueWith(t, banks, absenceTemplate+"deadline: 999d after MONTH\n")
	l.serveStock()
	year, current, _ := time.Now().UTC().Date()
	for i, fault := range []string{
		"absent", "late", "killed in agree", "killed while ready", "absent", "killed in match",
		"late", "killed in accept", "absent", "late", "killed in agree", "killed while ready",
	} {
		name := time.Date(year, current+time.Month(i-12), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
		missing := banks[i%len(banks)]
		l.step(name+" "+missing+" "+fault, func(_ *testing.T, l *league) { l.runWithout(name, missing, fault) })
	}
}

// runWithout runs a month in which the bank named missing suffers the given fault.
func (l *league) runWithout(name, missing, fault string) {
	present := without(l.banks, missing)
	l.export(name, 28, present...)
	round, inSession := strings.CutPrefix(fault, "killed in ")
	var victim *invocation
	if fault != "absent" && fault != "late" {
		l.export(name, 28, missing)
		victim = l.startAsTimer(missing, "--verbose").says("to get ready for run-" + name)
	}
	if fault == "killed while ready" {
		victim.kill()
	}
	var calls []*invocation
	for _, bank := range present {
		calls = append(calls, l.startAsTimer(bank))
	}
	session := "run-" + name
	if inSession {
		victim.says(`"` + round + `"`).kill()
		session += "-try2"
	}
	for _, c := range calls {
		o := c.outcomeFor(name)
		if o.State != "done" || o.Session != session || !slices.Equal(o.Absent, []string{missing}) || o.Alarms != nil {
			l.t.Fatalf("%s%s", &c.stdout, c.stderr)
		}
		for _, m := range o.Run.Matching {
			if m.Bank == missing || m.OnlyHere+m.OnlyThere+m.AmountsDiffer > 0 {
				l.t.Errorf("%s: %+v", o.Party, m)
			}
		}
	}
	l.wantPlain(name, session, present...)
	if fault == "absent" {
		return
	}
	if fault == "late" {
		l.export(name, 28, missing)
	}
	o := l.startAsTimer(missing).outcomeFor(name)
	if o.State != "failed" || o.Report != "" || o.LocalReport == "" || !slices.Equal(o.Absent, []string{missing}) {
		l.t.Errorf("the latecomer: %+v", o)
	}
}

// A late bank can catch up only if the month is repeated. Until then, its retries write nothing to
// the log.
func TestLatecomerNeedsARepeat(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2026-01"
	l := newAbsenceLeague(t, name)
	l.edit("alice/config.yaml", "scores:", "metrics_folder: metrics\nscores:")
	clitest.Check(t, os.Mkdir(l.path("alice/metrics"), 0o700))
	l.runTogether(name, founders()...)
	l.wantMetric(`monthly_start_by_timestamp_seconds.* 1.769904e\+09$`, true)
	l.start("dora", name).ends(cli.StatusEnded, "failed")
	before := l.records()
	l.start("dora", name).ends(cli.StatusEnded, "failed")
	if o := l.runTogether(name, "alice"); !slices.Equal(o.Absent, []string{"dora"}) || l.records() != before {
		t.Errorf("%+v, and %d more records", o, l.records()-before)
	}
	view := decoded[month.View](t, l.mustRunAs("operator", "status", "--json", "--month", name))
	if view.Phase != month.PhaseDone || view.StandingOf("dora") != month.Absent {
		t.Errorf("%+v", view)
	}
	l.join(l.invite("--repeat", name), l.banks...)
	if o := l.runTogether(name, l.banks...); o.Absent != nil {
		t.Errorf("%+v", o)
	}
	l.wantPlain(name, "run-"+name+"-2", l.banks...)
}

// A bank whose round lasts several grace periods stays in the attempt, even if it originally
// connected only to report a missing export.
func TestLongRoundIsNotTreatedAsSilence(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2026-01"
	l := newAbsenceLeague(t, name)
	l.start("dora", name).waitsFor("alice").kill()
	export, away := l.path("dora/exports/"+name), l.path("away")
	clitest.Check(t, os.Rename(export, away))
	slow := l.month("dora", name)
	var calls []*invocation
	slow.Trace.Connected = func(*jet.Log) { // delay the others so that dora is ready within the grace period
		clitest.Check(t, os.Rename(away, export))
		calls = l.startAll(name, founders()...)
		l.awaitStanding(name, month.Starting, founders()...)
	}
	slow.Trace.Observe = func(e node.Event) {
		if e.Kind == node.Began && e.Name == "match" {
			l.awaitHeartbeats("alice", 12)
		}
	}
	o, err := slow.Run(t.Context())
	clitest.Check(t, err)
	if o.Session != "run-"+name || o.Absent != nil {
		t.Errorf("%+v", o)
	}
	for _, c := range calls {
		c.ends(cli.StatusOK, "done")
	}
}

// awaitHeartbeats waits until bank has published n heartbeats.
func (l *league) awaitHeartbeats(bank string, n int) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), clitest.Timeout)
	defer cancel()
	_, log := l.connect("auditor")
	err := log.Tail(ctx, 0, "risk.*.keygen.0.all."+bank+".head", func(r bus.Record) error {
		head, err := schema.DecodeHead(r.Data)
		if head.Month != nil && head.Month.State == schema.MonthAlive {
			n--
		}
		if n == 0 {
			cancel()
		}
		return err
	}, func() error { return nil })
	if n > 0 {
		l.t.Fatal(err)
	}
}

// If a bank stops responding in an attempt that already excludes a late bank, the late bank
// replaces it. The abandoned attempt does not count as a run.
func TestLatecomerReplacesASilentBank(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name = "2026-01"
	l := newAbsenceLeague(t, name)
	calls := l.startAll(name, "alice", "bob")
	ctx, die := context.WithCancel(t.Context())
	defer die()
	dying := l.month("charlie", name)
	dying.Trace.Observe = func(e node.Event) {
		if e.Kind == node.Sent && strings.HasPrefix(e.Name, "moduli") { // before charlie publishes his parts
			die()
		}
	}
	if _, err := dying.Run(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	for _, c := range append(calls, l.start("dora", name)) {
		if o := c.ends(cli.StatusOK, "done"); !slices.Equal(o.Absent, []string{"charlie"}) {
			t.Errorf("%+v", o)
		}
	}
	l.wantPlain(name, "run-"+name+"-try2", "alice", "bob", "dora")
	if _, err := l.month("charlie", name).Run(t.Context()); !errors.Is(err, riskprop.ErrAbsent) {
		t.Error(err)
	}
}

// A ready bank is not excluded just because the common stream has stopped receiving its heads.
func TestLaggingBankIsNotLeftOut(t *testing.T) {
	long.Test(t)
	long.NoRace(t)
	t.Parallel()
	const name = "2026-01"
	l := newAbsenceLeague(t, name)
	calls := []*invocation{l.start("dora", name).waitsFor("alice")}
	reattach := l.detach("dora")
	calls = append(calls, l.startAll(name, founders()...)...)
	calls[1].says("log watch")
	reattach()
	for _, c := range calls {
		if o := c.ends(cli.StatusOK, "done"); o.Absent != nil {
			t.Errorf("%+v", o)
		}
	}
}

// detach removes member's heads stream from the common stream's sources.
func (l *league) detach(member string) (reattach func()) {
	t := l.t
	t.Helper()
	c, err := client.Load(t.Context(), l.path("operator/config.yaml"), client.Hooks{})
	clitest.Check(t, err)
	credentials, err := client.Credentials(c.Config, c.Identity)
	clitest.Check(t, err)
	nc, err := jet.Dial(t.Context(), c.Config.Servers, credentials, func(error) {})
	clitest.Check(t, err)
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	clitest.Check(t, err)
	common, err := js.Stream(t.Context(), c.Config.Log)
	clitest.Check(t, err)
	config := common.CachedInfo().Config
	all := config.Sources
	take := func(sources []*jetstream.StreamSource) {
		config.Sources = sources
		_, err := js.UpdateStream(t.Context(), config)
		clitest.Check(t, err)
	}
	take(slices.DeleteFunc(slices.Clone(all), func(s *jetstream.StreamSource) bool {
		return s.Name == jet.HeadsStream(c.Config.Log, member)
	}))
	return func() { take(all) }
}
