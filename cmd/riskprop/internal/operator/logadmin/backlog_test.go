package logadmin_test

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// pilot is a test consortium with one log per month, starting nine months ago. Its months are
// numbered from 0.
type pilot struct {
	*monthlyLogs
	first string
}

// newPilot starts a pilot whose template ends with rest, and runs "log create" once.
func newPilot(t *testing.T, rest string) pilot {
	logs := &monthlyLogs{folder: folder{t, t.TempDir()}, sessions: testbed.NewSessions(t)}
	p := pilot{logs, dates.AddMonths(dates.Month(time.Now()), -9)}
	p.site = testbed.NewSiteIn(t, p.dir).Start(false)
	p.invitation = new(config.Invitation)
	p.amend(config.Amendment{From: p.first, Log: "RISK-MONTH", Consortium: p.sessions.Consortium,
		Servers: []string{"nats://127.0.0.1:1"}, Session: p.template(rest)})
	for name := range p.site.IDs {
		p.site.Configure(name, "consortium:", "invitation: invitation.txt")
	}
	p.runLogCommand(cli.StatusOK, "create", "--quota=0.1")
	return p
}

func (p pilot) template(rest string) string {
	p.write("template.yaml", "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nkey_bits: 512\n"+
		"method: neighbourhood\nmin_amount: 1\nalert_share: 0.5\n"+rest)
	return p.path("template.yaml")
}

func (p pilot) logOf(month int) string { return "RISK-" + dates.AddMonths(p.first, month) }

// begin makes all banks begin a session in each of months.
func (p pilot) begin(months ...int) {
	for _, month := range months {
		p.month = dates.AddMonths(p.first, month)
		p.log = p.logOf(month)
		p.sessions = testbed.NewSessions(p.t)
		p.published = 0
		p.announceDone()
	}
}

// wantRegister checks party's strict audit. want has a letter for each month: . if its log exists,
// ? if it is missing without a deviation, and ! for a deviation.
func (p pilot) wantRegister(party, want string) {
	p.t.Helper()
	out := p.run("audit", "sessions", "--config="+party+".yaml", "--register", "--strict", "--json")
	var register struct {
		Notes  []string
		Months []struct {
			Log, State, Basis string
			Incomplete        bool
			Deviations        []string
		}
	}
	p.must(json.Unmarshal([]byte(out.Stdout), &register))
	got := ""
	for _, m := range register.Months {
		switch {
		case m.Deviations != nil:
			got += "!"
		case m.Basis != "none":
			got += "."
		case m.State == "unknown" && m.Incomplete && strings.Contains(fmt.Sprint(register.Notes), m.Log):
			got += "?"
		}
	}
	status := cli.StatusOK
	if strings.Contains(want, "!") {
		status = cli.StatusEnded
	}
	if got != want || out.Status != status {
		p.t.Errorf("%s: got %s, want %s with status %d: %+v", party, got, want, status, out)
	}
}

func TestPilotPassesTheStrictAudit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	p := newPilot(t, "")
	p.wantRegister("alice", "...?????.")
	p.wantRegister("audrey", "...?????.")
	text := p.mustRun("audit", "sessions", "--config=audrey.yaml", "--register")
	if rows := regexp.MustCompile(`unknown +\? +- +none +- +\? +\? +\?\n`).FindAllString(text, -1); len(rows) != 5 {
		t.Errorf("want 5 rows without numbers:\n%s", text)
	}

	p.begin(0, 1, 2)
	p.wantRegister("audrey", "...?????.")
	p.runLogCommand(cli.StatusOK, "create")
	p.wantRegister("audrey", "......??.")

	p.amend(config.Amendment{Session: p.template("deadline: 20d after MONTH\n")})
	p.begin(8)
	p.wantRegister("alice", "......??.")
	p.amend(config.Amendment{From: dates.AddMonths(p.first, 5), Session: p.template("deadline: 20d after MONTH\n")})
	p.amend(config.Amendment{From: dates.AddMonths(p.first, 8), Session: p.template("")})
	p.wantRegister("audrey", ".....!!!.")
}

func TestDeletedLogOfAPilotIsADeviation(t *testing.T) {
	long.Test(t)
	t.Parallel()
	p := newPilot(t, "")
	p.delete(p.logOf(2))
	p.wantRegister("audrey", "..!?????.")
	p.runLogCommand(cli.StatusOK, "create")
	p.begin(0, 1, 2)
	p.runLogCommand(cli.StatusOK, "create")
	p.begin(3)
	p.delete(p.logOf(3))
	p.delete(p.logOf(8))
	p.wantRegister("audrey", "...!..??!")
}

// A log that was created by name leaves no trace on the other logs.
func TestOnlyABankMissesALogCreatedByName(t *testing.T) {
	long.Test(t)
	t.Parallel()
	p := newPilot(t, "")
	operator, err := os.ReadFile(p.path("oscar.yaml"))
	p.must(err)
	p.write("one.yaml", string(operator)+"\nlog: "+p.logOf(6)+"\n")
	p.mustRun("log", "create", "--config=one.yaml")
	p.begin(6)
	alice, _ := p.loadParty("alice")
	sent, err := json.Marshal(store.Sent{Version: 1, Covers: p.month, Session: "run-" + p.month, Log: p.log})
	p.must(err)
	p.write(alice.Store().SentFile(p.month, 1), string(sent))
	p.wantRegister("alice", "...???.?.")

	p.delete(p.log)
	p.wantRegister("audrey", "...?????.")
	p.wantRegister("alice", "...???!?.")
}

func TestSavedHeadsShowThatALogExisted(t *testing.T) {
	long.Test(t)
	t.Parallel()
	p := newPilot(t, "")
	p.begin(0)
	p.runLogCommand(cli.StatusOK, "create")
	p.mustRun("forget", "--config=audrey.yaml", "--before="+dates.AddMonths(p.first, 4), "--yes")
	p.wantRegister("audrey", "....????.")
	p.delete(p.logOf(3))
	p.wantRegister("audrey", "...!????.")
	p.wantRegister("alice", "...?????.")
}
