package riskprop

import (
	"fmt"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest/long"
	"riskprop/party/session"
	"riskprop/schema"
)

// paddedBanks returns banks in which bob has 40 real accounts plus madeUp fake ones. run.yaml
// limits him to 50 accounts; open.yaml has the same manifest but no ceilings.
func paddedBanks(t *testing.T, madeUp int) *banks {
	b := newBanks(t)
	b.write(t, "open.yaml", strings.Replace(testAlerts, "alert_share: 1", "alert_share: 0.02", 1))
	b.edit(t, "open.yaml", "run.yaml", "max_accounts: {alice: 5000, bob: 50, charlie: 10}")
	b.padBob(t, madeUp)
	return b
}

func (b *banks) padBob(t *testing.T, madeUp int) {
	rows := []byte("id,risk_score\n")
	for i := range 40 {
		rows = fmt.Appendf(rows, "acc-b%d,0.%d\n", i, 10+i)
	}
	for i := range madeUp {
		rows = fmt.Appendf(rows, "PAD%04d,0\n", i)
	}
	b.write(t, "bob/accounts.csv", string(rows))
}

func TestCeilingBoundsTheAlerts(t *testing.T) {
	long.Gate(t)
	if got := paddedBanks(t, 1960).succeed(t, "open.yaml")["bob"].run.outcome.Alerts.Released; got != 40 {
		t.Errorf("without a ceiling, bob gets %d scores", got)
	}
	b := paddedBanks(t, 1960)
	if a := b.runParty(t.Context(), "bob", "run.yaml", nil); a.err == nil || len(b.store.Records()) > 0 {
		t.Fatalf("bob has begun above his ceiling: %v", a.err)
	}
	b.padBob(t, 10)
	for name, a := range b.succeed(t, "run.yaml") {
		if a.run.outcome.Alerts.Released != 1 || strings.Contains(a.out, "max_accounts") != (name == "bob") {
			t.Errorf("%s: %+v: %s", name, a.run.outcome.Alerts, a.out)
		}
	}
}

// Alice must refuse a session in which bob exceeds his ceiling. The others use a session file
// without ceilings, which simulates a program that ignores them.
func TestPaddingIsRefused(t *testing.T) {
	for _, madeUp := range []int{11, 1960} {
		b := paddedBanks(t, madeUp)
		files := map[string]string{"alice": "run.yaml", "bob": "open.yaml", "charlie": "open.yaml"}
		want := fmt.Sprintf("bob announces %d accounts, and its ceiling is 50", 40+madeUp)
		for range 2 { // a restart changes nothing
			for name, a := range b.runParties(t, t.Context(), files, nil) {
				verdict := party.VerdictAborted
				if name == "alice" {
					verdict = party.VerdictRefused
				}
				if o := a.run.outcome; o.Verdict != verdict || o.Culprit != "" || !strings.Contains(o.Reason, want) {
					t.Errorf("%+v", o)
				}
			}
		}
		for _, record := range b.store.Records() {
			if slot, _ := schema.ParseSubject(record.Subject); slot.Round > 1 {
				t.Errorf("the log has %s", record.Subject)
			}
		}
		if s := b.status(t); s.State != session.Aborted || s.Culprit != "" {
			t.Errorf("%+v", s)
		}
	}
}
