package riskprop

import (
	"strings"
	"testing"

	"riskprop/party/ledger"
)

// TestPartyWithDataOfLastMonth: a party does not begin the session of a month with the data of
// another one. It can repeat the month, and start a session again that has begun.
func TestPartyWithDataOfLastMonth(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	for session, covers := range map[string]string{"november": "2026-11", "again": "2026-11", "december": "2026-12", "year": "2026"} {
		b.write(t, session+".yaml", strings.Replace(testPropagate, "session: run", "session: "+session, 1)+"covers: "+covers+"\n")
	}
	for _, session := range []string{"november", "november", "again", "year"} {
		if err := b.prepared(t, session+".yaml").checkFresh(); err != nil {
			t.Errorf("%s: %v", session, err)
		}
		b.succeed(t, session+".yaml")
	}
	err := b.prepared(t, "december.yaml").checkFresh()
	if err == nil || !strings.Contains(err.Error(), ", which was about 2026-11: put the files for 2026-12 there") {
		t.Errorf("%v", err)
	}
	b.data(t, "alice", "acc-a1,0.5\n", "id_source,bank_source,id_destination,bank_destination,amount\n")
	if err := b.prepared(t, "december.yaml").checkFresh(); err != nil {
		t.Error(err)
	}
}

// A program that passes its data and takes no files is refused another month too.
func TestPartyInMemoryWithDatesOfLastMonth(t *testing.T) {
	b := newBanks(t)
	b.edit(t, "run.yaml", "run.yaml", "covers: 2026-11")
	p, err := LoadParty(b.path("alice.yaml"), b.path("run.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	p.Config.Scores, p.Config.Servers = "", nil
	p.Data = ledger.Files{
		Accounts: ledger.File{Name: "accounts", Data: []byte("id,risk_score\na,0\n")},
		Transactions: ledger.File{Name: "payments", Data: []byte(
			"id_source,bank_source,id_destination,bank_destination,amount,date\na,alice,b,bob,1,2026-10-31\n")},
	}
	if _, err := p.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "payments has 1 rows dated 2026-10") {
		t.Error(err)
	}
}
