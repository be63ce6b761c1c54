package logadmin_test

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// finishedSite returns a site whose log has a finished key generation and a finished run.
func finishedSite(t *testing.T) *logSite {
	s, sessions := newSite(t).start(), testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(nil)
	sessions.BeginRun()
	sessions.Play(nil)
	s.Publish(sessions)
	s.Configure("oscar")
	s.Configure("alice")
	return s
}

// A recreated common stream has its heads grouped by member, which makes sessions unreadable. "log
// check" and doctor fail until a restore reorders the heads.
func TestLostCommonStream(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := finishedSite(t)
	s.lose("store/jetstream/RISKPROP/streams/RISK")
	s.log(cli.StatusEnded, "create")
	wantInOrder(t, s.log(cli.StatusEnded, "check").Stderr, "log backup", "log restore")
	type finding struct{ Check, Verdict string }
	var report struct{ Findings []finding }
	s.must(json.Unmarshal([]byte(s.run("doctor", "--json", "--config=alice.yaml").Stdout), &report))
	if !slices.Contains(report.Findings, finding{"order", "FAILED"}) {
		t.Errorf("doctor finds %+v", report.Findings)
	}
	s.log(cli.StatusOK, "backup", "--out=backups")
	s.log(cli.StatusEnded, "check", "--from=backups")

	s.lose("store")
	s.log(cli.StatusOK, "restore", "--from=backups")
	s.log(cli.StatusOK, "check")
	s.mustRun("doctor", "--config=alice.yaml")
	for _, session := range []string{"keys-2026", "run-2026"} {
		s.mustRun("audit", "--config=alice.yaml", "--session="+session)
	}
}

// The members' streams suffice for a restore, whatever has happened to the common stream.
func TestBackupWithoutCommonStream(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for name, damage := range map[string]func(*logSite){
		"lost":    func(s *logSite) { s.lose("store/jetstream/RISKPROP/streams/RISK") },
		"damaged": func(s *logSite) { s.corrupt("RISK", ".all.bob.head") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := finishedSite(t)
			damage(s)
			wantInOrder(t, s.log(cli.StatusFailed, "backup", "--out=repair").Stderr, "--without-common")
			s.log(cli.StatusUsage, "backup", "--out=repair", "--without-common", "--keep=1")
			s.log(cli.StatusOK, "backup", "--out=repair", "--without-common")
			s.lose("store/jetstream/RISKPROP/streams/RISK-PARTS-bob")
			s.log(cli.StatusFailed, "backup", "--out=partial", "--without-common")

			s.lose("store")
			s.log(cli.StatusOK, "restore", "--from=repair")
			s.log(cli.StatusOK, "check")
			s.mustRun("audit", "--config=alice.yaml", "--session=run-2026")
		})
	}
}

// The common stream is backed up first, so a backup may contain rounds that appear only in the
// members' streams.
func TestRestoreOfLaggingHeads(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s, sessions := newSite(t).start(), testbed.NewSessions(t)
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
	s.appendAsSenders(sessions, published)
	s.log(cli.StatusOK, "backup", "--out=backups")

	s.lose("store")
	s.log(cli.StatusOK, "restore", "--from=backups")
	s.mustRun("audit", "--config=alice.yaml", "--session=keys-2026")
	old := s.backups()[0]
	s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	if _, err := os.Stat(old); err == nil {
		t.Error("the restored log does not continue its backup")
	}
}

// appendAsSenders appends the records in sessions.Log.Order[from:], each as its sender, without
// waiting for the common stream to catch up.
func (s *logSite) appendAsSenders(sessions *testbed.Sessions, from int) {
	t := s.t
	logs := make(map[string]bus.Log)
	for _, member := range sessions.Consortium.Roster().Names() {
		logs[member] = s.openAs(member)
	}
	for _, subject := range sessions.Log.Order[from:] {
		slot, _ := schema.ParseSubject(subject)
		if err := logs[slot.From].Append(t.Context(), subject, sessions.Log.Records[subject]); err != nil {
			t.Fatal(err)
		}
	}
}
