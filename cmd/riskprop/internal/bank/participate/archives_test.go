package participate_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/audit"
	"riskprop/party/partytest/long"
)

// history is a league that undergoes administrative changes and runs a session after each.
type history struct {
	*league
	stop    func() // stops the server
	members []string
	log     string
	runs    []pastRun
}

// pastRun describes a completed session.
type pastRun struct {
	id, month, log string
	members        []string
	identity       string // bob's identity file for this run, if since replaced
	data           string // bob's data directory
}

// newHistory returns a history whose first month has run.
func newHistory(t *testing.T, members ...string) *history {
	h := &history{league: newLeague(t), stop: func() {}, members: members, log: "RISK"}
	clitest.MustRun(t, "init", "dora", "--dir", h.path("dora"))
	h.write("dora/mapping.yaml", leagueMapping)
	h.write("passphrase", "four random words here\n")
	h.applyAndRun()
	return h
}

func (h *history) nextMonth() string { return fmt.Sprintf("2025-%02d", len(h.runs)+1) }

// applyAndRun issues an invitation for the current members and log, then runs the next month.
func (h *history) applyAndRun() {
	month := h.nextMonth()
	fingerprint := h.invite(append(h.roster(h.members...), "--from", month, "--log", h.log,
		"--session", h.path("template.yaml"), "--accounts", h.path("nats"))...)
	h.join(fingerprint, append([]string{"auditor"}, h.members...)...)
	h.stop()
	h.stop = h.serve()
	h.export(month, 4, h.members...)
	h.run(month)
}

func (h *history) run(month string) {
	id := h.runTogether(month, h.members...).Session
	h.runs = append(h.runs, pastRun{id: id, month: month, log: h.log, members: h.members,
		data: h.path("bob/data/" + month + "/bob")})
}

func (h *history) memberJoins() {
	h.members = append(founders(), "dora")
	h.applyAndRun()
}

func (h *history) memberLeaves() {
	last := h.runs[len(h.runs)-1].id
	file := h.path("charlie.rplog")
	h.mustRunAs("charlie", "audit", "export", "--session", last, "--file", file)
	h.members = []string{"alice", "bob", "dora"}
	h.applyAndRun()
	h.join(h.invite(), "charlie")
	h.mustRunAs("charlie", "audit", "--as=charlie", "--file", file)
}

func (h *history) repeatMonth() {
	last := &h.runs[len(h.runs)-1]
	last.data += "." + last.id
	fingerprint := h.invite("--repeat", last.month)
	h.join(fingerprint, append([]string{"auditor"}, h.members...)...)
	customers := "bob/exports/" + last.month + "/customers.csv"
	h.write(customers, h.read(customers)+fmt.Sprintf("%sforgotten-%d\n", accountMark, len(h.runs)))
	h.run(last.month)
}

func (h *history) newIdentity() {
	old := h.path("bob/identity.before-" + h.nextMonth())
	clitest.Check(h.t, os.Rename(h.path("bob/identity.yaml"), old))
	clitest.Check(h.t, os.Remove(h.path("bob/bob.pub.yaml")))
	clitest.MustRun(h.t, "init", "bob", "--dir", h.path("bob"))
	for i := range h.runs {
		if h.runs[i].identity == "" {
			h.runs[i].identity = old
		}
	}
	h.applyAndRun()
}

func (h *history) newLog() {
	h.log += "X"
	h.applyAndRun()
}

// configFlag returns a --config flag for a copy of the named party's configuration that selects
// log.
func (h *history) configFlag(log, name string) string {
	file := name + "/" + log + ".yaml"
	h.write(file, h.read(name+"/config.yaml")+"log: "+log+"\n")
	return "--config=" + h.path(file)
}

// wantAuditPasses checks that an audit of r passes and lists r.members.
func (h *history) wantAuditPasses(r pastRun, flags ...string) *audit.Session {
	h.t.Helper()
	report := decoded[audit.Report](h.t, clitest.MustRun(h.t, append([]string{"audit", "--json"}, flags...)...))
	at := slices.IndexFunc(report.Sessions, func(s *audit.Session) bool { return s.Session == r.id })
	if at < 0 || !report.Holds || !report.Consortium.Compared || !slices.Equal(report.Consortium.Members, r.members) {
		h.t.Fatalf("%s with %q: %+v", r.id, flags, report)
	}
	return report.Sessions[at]
}

// checkLog audits r from its log and returns the path of bob's exported evidence.
func (h *history) checkLog(r pastRun) string {
	auditor := h.configFlag(r.log, "auditor")
	status := decoded[struct {
		State   string
		Members []string
	}](h.t, clitest.MustRun(h.t, "status", "--json", auditor, "--session", r.id))
	if status.State != "ended" || !slices.Equal(status.Members, r.members) {
		h.t.Errorf("the status of %s: %+v", r.id, status)
	}
	h.wantAuditPasses(r, auditor, "--session", r.id)
	file := h.path(r.id + ".rplog")
	clitest.MustRun(h.t, "audit", "export", h.configFlag(r.log, "bob"), "--session", r.id, "--file", file)
	return file
}

// checkBank replays bob's side of r from the evidence files, or from the log if none are given.
func (h *history) checkBank(r pastRun, files ...string) {
	var file, from []string
	for _, path := range files {
		file = append(file, "--file", path)
		from = append(from, "--from", path)
	}
	bob := []string{h.configFlag(r.log, "bob"), "--session", r.id}
	if r.identity != "" {
		got := clitest.Run(h.t, slices.Concat([]string{"audit", "--as=bob"}, bob, file)...)
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "--identity") {
			h.t.Errorf("%s with bob's new identity: %+v", r.id, got)
		}
		bob = append(bob, "--identity", r.identity)
	}
	scores := "--scores=" + h.path("bob/scores/"+r.id+"/scores.csv")
	if b := h.wantAuditPasses(r, slices.Concat(bob, file, []string{"--as=bob", scores})...).Bank; b.Data != r.data {
		h.t.Errorf("%s was replayed with %s", r.id, b.Data)
	}
	grant := h.t.TempDir() + "/bob.grant"
	passphrase := "--passphrase-file=" + h.path("passphrase")
	clitest.MustRun(h.t, slices.Concat([]string{"audit", "grant", "--file", grant, passphrase}, bob, from)...)
	source := append(file, "--consortium", h.path("operator/invitation.txt"))
	if files == nil {
		source = bob[:3]
	}
	if b := h.wantAuditPasses(r, append(source, "--grant", grant, passphrase, "--data", r.data, scores)...).Bank; !b.Granted {
		h.t.Errorf("%s was replayed without the grant", r.id)
	}
}

// check audits every run from both the log and exported evidence.
func (h *history) check() {
	var files []string
	byLog := make(map[string][]string)
	for _, r := range h.runs {
		files = append(files, h.checkLog(r))
		byLog[r.log] = append(byLog[r.log], r.id)
	}
	for log, want := range byLog {
		text := clitest.MustRun(h.t, "audit", "sessions", "--json", h.configFlag(log, "auditor"))
		holds := func(s auditedSession, id string) bool { return s.Holds && s.Session == id }
		if got := decoded[[]auditedSession](h.t, text); !slices.EqualFunc(got, want, holds) {
			h.t.Errorf("%s has %+v, want %s", log, got, want)
		}
		clitest.MustRun(h.t, "log", "check", h.configFlag(log, "operator"))
	}
	for _, r := range h.runs {
		h.checkBank(r)
		h.checkBank(r, files...)
	}
}

// Every session remains auditable after any two administrative changes.
func TestProceduresInPairs(t *testing.T) {
	long.Test(t)
	t.Parallel()
	procedures := map[string]func(*history){
		"join": (*history).memberJoins, "leave": (*history).memberLeaves, "repeat": (*history).repeatMonth,
		"identity": (*history).newIdentity, "log": (*history).newLog,
	}
	for first := range procedures {
		for second := range procedures {
			pair := first + "-" + second
			if pair == "join-join" || pair == "leave-leave" { // the fixture needs three or four members
				continue
			}
			t.Run(pair, func(t *testing.T) {
				t.Parallel()
				members := founders()
				if first == "leave" || (second == "leave" && first != "join") {
					members = append(members, "dora")
				}
				h := newHistory(t, members...)
				procedures[first](h)
				procedures[second](h)
				h.check()
			})
		}
	}
}

// A new log has neither old sessions nor a departed bank's streams. The audit must not report this
// as an outage.
func TestOldSessionOnANewLog(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newHistory(t, append(founders(), "dora")...)
	h.memberLeaves()
	h.newLog()
	h.mustRunAs("auditor", "audit", "--session", h.runs[0].id) // the invitation selects the old log
	h.edit("auditor/config.yaml", "\ninvitation:", "\nlog: "+h.log+"\ninvitation:")
	got := h.runAs("auditor", "audit", "--session", h.runs[0].id)
	if got.Status != cli.StatusFailed || strings.Contains(got.Stderr, "charlie") {
		t.Errorf("%+v", got)
	}
}

// Log readers must not wait for a roster member whose streams do not exist.
func TestMemberWithoutStreams(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newHistory(t, founders()...)
	h.join(h.invite(append(h.roster("alice", "bob", "charlie", "dora"), "--from=2025-03")...), "alice", "auditor")
	h.announce("alice", "2025-03")
	if got := h.sessions(); len(got) != 2 || !got[0].Holds || got[1].Holds {
		t.Errorf("%+v", got)
	}
	for month, want := range map[string]int{"2025-02": 3, "2025-03": 4} {
		got := h.runAs("auditor", "status", "--json", "--session", h.path("operator/invitation.txt@"+month))
		if status := decoded[struct{ Members []string }](t, got.Stdout); len(status.Members) != want {
			t.Errorf("%s: %+v", month, got)
		}
	}
}

// One invocation can audit evidence from several rosters, given an invitation that contains them
// all.
func TestEvidenceOfSeveralRosters(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newHistory(t, founders()...)
	h.write("first.txt", h.read("operator/invitation.txt"))
	h.memberJoins()
	both := []string{"audit", "--file", h.checkLog(h.runs[0]), "--file", h.checkLog(h.runs[1])}
	if got := clitest.Run(t, both...); got.Status != cli.StatusEnded {
		t.Errorf("without an invitation: %+v", got)
	}
	if got := clitest.Run(t, append(both, "--consortium", h.path("first.txt"))...); got.Status != cli.StatusEnded {
		t.Errorf("with an invitation that lacks a roster: %+v", got)
	}
	r := decoded[struct {
		Invitation string
		Consortium audit.Consortium
		Others     []audit.Consortium `json:"other_consortia"`
	}](t, h.mustRunAs("auditor", append(both, "--json")...))
	if r.Invitation != h.invite() || len(r.Consortium.Members) != 3 || len(r.Others) != 1 ||
		len(r.Others[0].Members) != 4 {
		t.Fatalf("%+v", r)
	}
	text := h.mustRunAs("auditor", append(both, "--html", h.path("audit.html"))...)
	full := decoded[struct{ Digest string }](t, h.mustRunAs("auditor", "doctor", "--json")).Digest
	for _, want := range []string{full, r.Consortium.Fingerprint, r.Others[0].Fingerprint} {
		if !strings.Contains(h.read("audit.html"), want) {
			t.Errorf("the page lacks %s", want)
		}
		if shown := strings.Contains(text, want); shown != (want == full) {
			t.Errorf("the text shows %s: %t", want, shown)
		}
	}
	// Without --session, the grant determines the roster.
	later, grant := h.runs[1], h.path("bob.grant")
	passphrase := "--passphrase-file=" + h.path("passphrase")
	h.mustRunAs("bob", "audit", "grant", "--session", later.id, "--file", grant, passphrase)
	h.wantAuditPasses(later, append(both[1:], h.configFlag(h.log, "auditor"), "--grant", grant, passphrase, "--data", later.data)...)
}
