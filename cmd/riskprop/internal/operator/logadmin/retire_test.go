package logadmin_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// "log retire" deletes a log only if its heads are saved, or with --force.
func TestRetireKeepsALogWithUnsavedHeads(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	p.announceDone("alice")
	operator, _ := p.loadParty("oscar")
	forced, incomplete := "RISK", operator.Log
	p.amend(config.Amendment{From: "2020-01", Log: "NEXT"})
	p.runLogCommand(cli.StatusOK, "create")
	retire := func(status int, log string, flags ...string) {
		t.Helper()
		p.runLogCommand(status, append([]string{"retire", log}, flags...)...)
		if kept := p.stored()[log].Streams != nil; kept != (status != cli.StatusOK) {
			t.Fatalf("status %d, and %s is kept: %v", status, log, kept)
		}
	}
	for _, log := range []string{p.log, forced, incomplete} {
		for _, name := range []string{"alice", "bob", "charlie"} {
			p.mustRun("log", "retire", log, "--config="+name+".yaml")
		}
	}

	archive := filepath.Dir(operator.Store().HeadsFile(p.log))
	p.write(archive, "a file in the way")
	retire(cli.StatusFailed, p.log)
	retire(cli.StatusOK, forced, "--force")
	p.must(os.Remove(archive))
	retire(cli.StatusOK, p.log)
	heads, err := os.ReadFile(operator.Store().HeadsFile(p.log))
	p.must(err)

	// A missing common stream is either lost, or was deleted after the heads were saved.
	p.site.AsOperator(func(nc *jet.Conn, _ jet.LogConfig) error {
		js, err := jetstream.New(nc)
		p.must(err)
		return js.DeleteStream(t.Context(), incomplete)
	})
	retire(cli.StatusFailed, incomplete)
	p.write(operator.Store().HeadsFile(incomplete), "")
	retire(cli.StatusFailed, incomplete)
	p.write(operator.Store().HeadsFile(incomplete), string(heads))
	retire(cli.StatusOK, incomplete)
}

// "log retire" needs --force only while a repeat can still run on the log.
func TestRetireKeepsTheLogOfAnOpenRepeat(t *testing.T) {
	t.Parallel()
	for _, outcome := range []string{"forced", "finished", "expired", "undone", "moved"} {
		t.Run(outcome, func(t *testing.T) {
			if outcome != "forced" {
				long.Gate(t)
			}
			t.Parallel()
			p := newMonthlyLogs(t)
			p.amend(config.Amendment{Repeat: p.month})
			if outcome == "finished" { // before the consents, which do not cover later records
				p.announceDone("alice", "bob", "charlie")
			}
			for _, name := range []string{"alice", "bob", "charlie"} {
				p.mustRun("log", "retire", p.log, "--config="+name+".yaml")
			}
			retire := []string{"log", "retire", p.log, "--config=oscar.yaml"}
			if outcome != "finished" {
				got := p.run(retire...)
				advises := strings.Contains(got.Stderr, p.month+"-2") && strings.Contains(got.Stderr, "--force")
				if got.Status != cli.StatusFailed || !advises || p.stored()[p.log].Streams == nil {
					t.Fatalf("%+v", got)
				}
			}

			template := "version: 4\nkind: propagate\ncovers: MONTH\nmethod: neighbourhood\nsession: run-MONTH"
			switch outcome {
			case "forced":
				retire = append(retire, "--force")
			case "expired":
				p.write("template.yaml", template+"-2\nmax_runs: 2\ndeadline: 1d after MONTH\n")
				p.amend(config.Amendment{From: p.month, Session: p.path("template.yaml")})
				if !slices.Contains(p.invitation.Repeated(), p.month) {
					t.Fatal("the month is no longer repeated")
				}
			case "undone":
				p.write("template.yaml", template+"\n")
				p.amend(config.Amendment{From: p.month, Session: p.path("template.yaml")})
			case "moved":
				operator, _ := p.loadParty("oscar")
				p.amend(config.Amendment{From: p.month, Log: operator.Log})
			}
			p.mustRun(retire...)
			if p.stored()[p.log].Streams != nil {
				t.Error("the log was not deleted")
			}
		})
	}
}

// Releases up to 0.9.0 write a consent as a text note. Consenting again succeeds if that note says
// the same, although its bytes differ.
func TestConsentAfterATextNote(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	operator, _ := p.loadParty("oscar")
	writeTextNote := func(name, text string) {
		p.writeHead(operator.Log, "retire-"+p.log, name, name, schema.Head{Abort: &schema.Abort{Reason: text}})
	}
	writeTextNote("alice", "the log "+p.log+" may be deleted")
	writeTextNote("bob", "the log OTHER may be deleted")
	for name, want := range map[string]int{"alice": cli.StatusOK, "bob": cli.StatusFailed, "charlie": cli.StatusOK} {
		if got := p.run("log", "retire", p.log, "--config="+name+".yaml"); got.Status != want {
			t.Errorf("%s: %+v, want status %d", name, got, want)
		}
	}
	got := p.run("log", "retire", p.log, "--config=oscar.yaml")
	if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, ": bob must consent") {
		t.Errorf("the operator should be missing only bob's consent: %+v", got)
	}
}

func TestConsentToAnUnknownLog(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	p := newMonthlyLogs(t)
	next := "RISK-" + dates.AddMonths(p.month, 3)
	for log, want := range map[string]bool{"RIKS-" + p.month: true, p.log: false, "RISK": false, next: false} {
		got := p.run("log", "retire", log, "--config=alice.yaml")
		if got.Status != cli.StatusOK || strings.Contains(got.Stderr, "warning: no edition") != want {
			t.Errorf("%s: %+v", log, got)
		}
	}
	got := p.run("log", "retire", "RIKS-"+p.month, "--config=oscar.yaml")
	if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "warning: no edition") {
		t.Errorf("the operator: %+v", got)
	}
}
