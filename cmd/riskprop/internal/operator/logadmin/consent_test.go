package logadmin_test

import (
	"crypto/rand"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// writeNote appends note to log under the name from, with the signature of signer.
func (p *monthlyLogs) writeNote(log, session, from, signer string, note schema.Note) {
	p.writeHead(log, session, from, signer, schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Note: &note})
}

// writeHead is like writeNote, but takes the whole head.
func (p *monthlyLogs) writeHead(log, session, from, signer string, head schema.Head) {
	_, id := p.loadParty(signer)
	identity, err := id.Party()
	p.must(err)
	slot := client.NoteSlot(session, from)
	data, err := identity.SignNote(p.sessions.Consortium.Roster(), slot, head)
	p.must(err)
	p.must(p.openAs(from).Sibling(log).Append(p.t.Context(), slot.Subject(), data))
}

// Neither "forget" nor "log retire" deletes a log until every member has signed a consent to that,
// whichever member is the last.
func TestDeletionNeedsEveryVerifiedConsent(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	banks := []string{"alice", "bob", "charlie"}
	for i, last := range banks {
		p := newMonthlyLogs(t)
		others := []string{banks[(i+1)%3], banks[(i+2)%3]}
		operator, _ := p.loadParty("oscar")
		wantKept := func(after string) {
			t.Helper()
			p.forget("oscar", cli.StatusOK, "awaited", "--yes")
			p.runLogCommand(cli.StatusFailed, "retire", p.log, "--force")
			if p.stored()[p.log].Streams == nil {
				t.Fatalf("the log was deleted without %s, after %s", last, after)
			}
		}
		consent := schema.Note{Topic: schema.NoteRetire, Name: p.log}

		p.writeNote(p.log, "early", last, last, consent)
		p.announceDone(banks...)
		for _, name := range others {
			p.writeNote(p.log, "consent", name, name, consent)
			p.mustRun("log", "retire", p.log, "--config="+name+".yaml")
		}
		wantKept("a consent that a later session withdrew")

		p.writeNote(p.log, "forged", last, others[0], consent)
		p.writeNote(operator.Log, "retire-"+p.log, last, others[0], consent)
		wantKept("a consent that another member signed")

		p.writeNote(p.log, "other", last, last, schema.Note{Topic: schema.NoteRetire, Name: operator.Log})
		p.writeNote(p.log, "probe", last, last, schema.Note{Topic: schema.NoteProbe, Name: p.log})
		p.writeNote(operator.Log, "elsewhere", last, last, consent)
		wantKept("notes that resemble a consent")

		p.writeNote(p.log, "consent", last, last, consent)
		p.forget("oscar", cli.StatusOK, "retired", "--yes")
		if p.stored()[p.log].Streams != nil {
			t.Errorf("the log remains after %s has consented too", last)
		}
	}
}

// A log whose banks have all left needs one consent, and a later session withdraws that too.
func TestFormerMembersConsent(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for _, withdrawn := range []bool{false, true} {
		p := newMonthlyLogs(t)
		for _, log := range []string{"RISK", p.log} {
			p.writeNote(log, "consent", "alice", "alice", schema.Note{Topic: schema.NoteRetire, Name: log})
		}
		status, want := cli.StatusOK, "retired"
		if withdrawn {
			p.announceDone()
			status, want = cli.StatusFailed, "failed"
		}
		parties := []config.Public{p.sessions.Consortium.Operator}
		for _, name := range []string{"dora", "erin", "frank"} {
			id, err := config.NewIdentity(name, config.Member, rand.Reader)
			p.must(err)
			parties = append(parties, id.Public())
		}
		successors, err := config.NewConsortium(parties, 1)
		p.must(err)
		p.amend(config.Amendment{From: dates.AddMonths(p.month, 1), Consortium: successors})
		p.forget("oscar", status, want, "--yes")
		if kept := p.stored()[p.log].Streams != nil; kept != withdrawn {
			t.Errorf("withdrawn: %v, and the log is kept: %v", withdrawn, kept)
		}
	}
}
