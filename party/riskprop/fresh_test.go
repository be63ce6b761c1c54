package riskprop

import (
	"strings"
	"testing"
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
		b.succeed(t, session+".yaml")
	}
	records := len(b.store.Records())
	a := b.one(t.Context(), "alice", "december.yaml", nil)
	if a.err == nil || !strings.Contains(a.err.Error(), ", which was about 2026-11: put the files for 2026-12 there") || len(b.store.Records()) != records {
		t.Errorf("%v", a.err)
	}
	for _, name := range b.names {
		b.data(t, name, "acc-"+name[:1]+"1,0.5\n", "id_source,bank_source,id_destination,bank_destination,amount\n")
	}
	b.succeed(t, "december.yaml")
}
