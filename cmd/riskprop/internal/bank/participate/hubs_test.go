package participate_test

import (
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/partytest/long"
)

func TestMonthKeepsItsHubLimit(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month, session = "2025-01", "run-2025-01"
	l := newLeagueWith(t, founders(), "version: 5\nkind: propagate\nsession: run-MONTH\nkey_bits: 256\n"+
		"method: neighbourhood\nalert_share: 0.25\ncovers: MONTH\n")
	l.export(month, 28, founders()...)
	l.serve()

	l.edit("alice/config.yaml", "hub_limit: 100", "hub_limit: 2")
	l.start("alice", month).says(wroteLocal).kill()
	l.edit("alice/config.yaml", "hub_limit: 2", "hub_limit: 1")
	l.label(reportsOf(0, 1, month+"-10"))
	l.start("alice", month).says(wroteLocal).kill()
	l.wantAlone(month, "--with=bob,charlie", "--method=neighbourhood", "--hub-limit=2")

	others := l.startAll(month, "bob", "charlie")
	l.runWith(month, inKeygen, func(stop func()) { stop() })
	l.edit("alice/config.yaml", "hub_limit: 1", "")
	l.finish(session, append(others, l.start("alice", month))...)
	for bank, want := range map[string]uint32{"alice": 1, "bob": 100} {
		if run := decoded[analysis.Run](t, l.read(bank+"/scores/"+session+"/run.json")); run.Rules.HubLimit != want {
			t.Errorf("%s has the limit %d, want %d", bank, run.Rules.HubLimit, want)
		}
	}
	l.mustRunAs("alice", "audit", "--session", session, "--as", "alice",
		"--scores", l.path("alice/scores/"+session+"/scores.csv"))
}
