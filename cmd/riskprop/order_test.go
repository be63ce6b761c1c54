package main

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// finishedSite returns a site whose log has a finished key generation and a finished run.
func finishedSite(t *testing.T) *lossSite {
	s, sessions := &lossSite{Site: testbed.NewSite(t).Start(true), t: t}, testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(nil)
	sessions.BeginRun()
	sessions.Play(nil)
	s.Publish(sessions)
	s.Configure("oscar")
	s.Configure("alice")
	return s
}

// A recreated common stream takes the heads member by member, and no session can be read in that
// order. The checks fail until a restore has reordered them.
func TestLostCommonStream(t *testing.T) {
	s := finishedSite(t)
	s.lose("store/jetstream/RISKPROP/streams/RISK")
	s.log(statusEnded, "create")
	wantInOrder(t, s.log(statusEnded, "check").stderr, "log backup", "log restore")
	type finding struct{ Check, Verdict string }
	var report struct{ Findings []finding }
	s.must(json.Unmarshal([]byte(runHere(t, "doctor", "--json", "--config=alice.yaml").stdout), &report))
	if !slices.Contains(report.Findings, finding{"order", "FAILED"}) {
		t.Errorf("doctor finds %+v", report.Findings)
	}
	s.log(statusOK, "backup", "--out=backups")
	s.log(statusEnded, "check", "--from=backups")

	s.lose("store")
	s.log(statusOK, "restore", "--from=backups")
	s.log(statusOK, "check")
	mustRun(t, "doctor", "--config=alice.yaml")
	for _, session := range []string{"keys-2026", "run-2026"} {
		mustRun(t, "audit", "--config=alice.yaml", "--session="+session)
	}
}

// The members' streams suffice for a restore, whatever has happened to the common stream.
func TestBackupWithoutCommonStream(t *testing.T) {
	for name, damage := range map[string]func(*lossSite){
		"lost":    func(s *lossSite) { s.lose("store/jetstream/RISKPROP/streams/RISK") },
		"damaged": func(s *lossSite) { s.corrupt("RISK", ".all.bob.head") },
	} {
		t.Run(name, func(t *testing.T) {
			s := finishedSite(t)
			damage(s)
			wantInOrder(t, s.log(statusFailed, "backup", "--out=repair").stderr, "--without-common")
			s.log(statusUsage, "backup", "--out=repair", "--without-common", "--keep=1")
			s.log(statusOK, "backup", "--out=repair", "--without-common")
			s.lose("store/jetstream/RISKPROP/streams/RISK-PARTS-bob")
			s.log(statusFailed, "backup", "--out=partial", "--without-common")

			s.lose("store")
			s.log(statusOK, "restore", "--from=repair")
			s.log(statusOK, "check")
			mustRun(t, "audit", "--config=alice.yaml", "--session=run-2026")
		})
	}
}

// The common stream is saved first, so a backup can have rounds that only the members' streams
// hold.
func TestRestoreOfLaggingHeads(t *testing.T) {
	s, sessions := &lossSite{Site: testbed.NewSite(t).Start(true), t: t}, testbed.NewSessions(t)
	s.Configure("oscar")
	sessions.BeginKeys()
	sessions.Play(testbed.Everybody(2))
	s.Publish(sessions)
	published := len(sessions.Log.Order)
	sessions.Play(nil)
	for _, member := range s.Consortium.Roster().Names() {
		s.Configure(member)
		detach(s.Site, member)
	}
	appendAsSenders(t, sessions, published)
	s.log(statusOK, "backup", "--out=backups")

	s.lose("store")
	s.log(statusOK, "restore", "--from=backups")
	mustRun(t, "audit", "--config=alice.yaml", "--session=keys-2026")
	old := s.backups()[0]
	s.log(statusOK, "backup", "--out=backups", "--keep=1")
	if _, err := os.Stat(old); err == nil {
		t.Error("the restored log does not continue its backup")
	}
}

// appendAsSenders writes the records from an index on, without waiting for the common stream.
func appendAsSenders(t *testing.T, sessions *testbed.Sessions, from int) {
	logs := make(map[string]bus.Log)
	for _, member := range sessions.Consortium.Roster().Names() {
		logs[member] = openAs(t, member)
	}
	for _, subject := range sessions.Log.Order[from:] {
		slot, _ := schema.ParseSubject(subject)
		if err := logs[slot.From].Append(t.Context(), subject, sessions.Log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
}
