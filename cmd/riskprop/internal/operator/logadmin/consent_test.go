package logadmin_test

import (
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/client"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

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
		write := func(log, session, from, signer string, note schema.Note) {
			_, id := p.loadParty(signer)
			identity, err := id.Party()
			p.must(err)
			slot := client.NoteSlot(session, from)
			head := schema.Head{Protocol: schema.Protocol6, Kind: schema.Noted, Note: &note}
			data, err := identity.SignNote(p.sessions.Consortium.Roster(), slot, head)
			p.must(err)
			p.must(p.openAs(from).Sibling(log).Append(t.Context(), slot.Subject(), data))
		}
		wantKept := func(after string) {
			t.Helper()
			p.forget("oscar", cli.StatusOK, "awaited", "--yes")
			p.runLogCommand(cli.StatusFailed, "retire", p.log, "--force")
			if p.stored()[p.log].Streams == nil {
				t.Fatalf("the log was deleted without %s, after %s", last, after)
			}
		}
		consent := schema.Note{Topic: schema.NoteRetire, Name: p.log}

		write(p.log, "early", last, last, consent)
		p.announceDone(banks...)
		for _, name := range others {
			write(p.log, "consent", name, name, consent)
			p.mustRun("log", "retire", p.log, "--config="+name+".yaml")
		}
		wantKept("a consent that a later session withdrew")

		write(p.log, "forged", last, others[0], consent)
		write(operator.Log, "retire-"+p.log, last, others[0], consent)
		wantKept("a consent that another member signed")

		write(p.log, "other", last, last, schema.Note{Topic: schema.NoteRetire, Name: operator.Log})
		write(p.log, "probe", last, last, schema.Note{Topic: schema.NoteProbe, Name: p.log})
		write(operator.Log, "elsewhere", last, last, consent)
		wantKept("notes that resemble a consent")

		write(p.log, "consent", last, last, consent)
		p.forget("oscar", cli.StatusOK, "retired", "--yes")
		if p.stored()[p.log].Streams != nil {
			t.Errorf("the log remains after %s has consented too", last)
		}
	}
}
