package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/testbed"
)

// lossSite is a server whose log holds the first rounds of a key generation.
type lossSite struct {
	*testbed.Site
	t    *testing.T
	good string // a backup of that log, in the folder backups
}

func newLossSite(t *testing.T) *lossSite {
	s, sessions := &lossSite{Site: testbed.NewSite(t).Start(true), t: t}, testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(testbed.Everybody(3))
	s.Publish(sessions)
	s.Configure("oscar")
	s.Configure("alice")
	s.log(statusOK, "backup", "--out=backups")
	s.good = s.backups()[0]
	return s
}

func (s *lossSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// log runs a log command as the operator and checks its exit status.
func (s *lossSite) log(status int, args ...string) outcome {
	s.t.Helper()
	got := runHere(s.t, slices.Concat([]string{"log"}, args, []string{"--config=oscar.yaml"})...)
	if got.status != status {
		s.t.Fatalf("log %v: want status %d: %+v", args, status, got)
	}
	return got
}

func (s *lossSite) backups() []string {
	all, err := filepath.Glob("backups/RISK-*")
	s.must(err)
	return all
}

// lose restarts the server without a file or folder.
func (s *lossSite) lose(path string) {
	_, err := os.Stat(path)
	s.must(err)
	s.restart(func() { s.must(os.RemoveAll(path)) })
}

// A stream that the server no longer lists fails every routine job. log create recovers it if its
// records are still on disk.
func TestLostStream(t *testing.T) {
	for path, afterCreate := range map[string]int{
		"RISK-HEADS-bob/meta.inf": statusOK,
		"RISK-PARTS-bob/meta.inf": statusOK,
		"RISK/meta.inf":           statusOK,
		"RISK-HEADS-bob":          statusEnded,
		"RISK-PARTS-bob":          statusEnded,
	} {
		t.Run(path, func(t *testing.T) {
			s := newLossSite(t)
			s.lose("store/jetstream/RISKPROP/streams/" + path)
			s.log(statusFailed, "backup", "--out=backups", "--keep=1")
			s.log(statusEnded, "check")
			s.log(statusFailed, "watch")
			s.log(afterCreate, "create")
			s.log(afterCreate, "create") // a second call does not forget the loss
			s.log(afterCreate, "check")
			s.log(afterCreate, "backup", "--out=elsewhere")
			s.log(afterCreate, "backup", "--out=backups", "--keep=1")
			if kept := slices.Contains(s.backups(), s.good); kept != (afterCreate != statusOK) {
				t.Errorf("the first backup was kept: %t", kept)
			}
		})
	}
}

// A backup without a member fails its check, whether or not the member has written anything.
func TestBackupWithoutAMember(t *testing.T) {
	s := newLossSite(t)
	dropBob := func(folder string) {
		var manifest map[string]any
		text, err := os.ReadFile(folder + "/backup.json")
		s.must(err)
		s.must(json.Unmarshal(text, &manifest))
		manifest["streams"] = slices.DeleteFunc(manifest["streams"].([]any), func(stream any) bool {
			return strings.HasSuffix(stream.(map[string]any)["name"].(string), "-bob")
		})
		text, err = json.Marshal(manifest)
		s.must(err)
		writeTestFile(t, folder+"/backup.json", string(text))
	}
	dropBob(s.good)
	s.log(statusEnded, "check", "--from=backups")
	s.lose("store")
	s.log(statusEnded, "restore", "--from=backups")

	s.must(os.RemoveAll(s.good))
	s.log(statusOK, "create")
	s.log(statusOK, "backup", "--out=backups")
	dropBob(s.backups()[0])
	s.log(statusFailed, "check", "--from=backups")
}

// The backup of a lost log survives any number of backups of its replacement, also larger ones.
func TestPruneAfterALostStore(t *testing.T) {
	s := newLossSite(t)
	records := s.Records()
	s.lose("store")
	s.log(statusOK, "create")
	for night := range 6 {
		s.log(statusEnded, "backup", "--out=backups", "--keep=2")
		if all := s.backups(); all[0] != s.good || len(all) != min(night+2, 3) {
			t.Fatalf("night %d: %v", night, all)
		}
		for _, name := range []string{"alice", "bob", "charlie"} {
			s.Configure(name)
			log := openAs(t, name)
			for i := range records / 6 {
				for _, part := range []string{"0", "head"} {
					s.must(log.Append(t.Context(), fmt.Sprintf("risk.s%d.keygen.%d.all.%s.%s", night, i, name, part), make([]byte, 20_000)))
				}
			}
		}
		s.Settle()
	}
	s.lose("store")
	for _, command := range []string{"check", "restore"} {
		if got := s.log(statusEnded, command, "--from=backups"); !strings.Contains(got.stderr, s.good) {
			t.Errorf("%s does not name %s: %+v", command, s.good, got)
		}
	}
	s.log(statusOK, "restore", "--from="+s.good)
	if got := s.Records(); got != records {
		t.Errorf("restored %d of %d records", got, records)
	}
	for _, folder := range s.backups()[1:] {
		s.must(os.RemoveAll(folder))
	}
	s.log(statusOK, "backup", "--out=backups", "--keep=1")
	if all := s.backups(); len(all) != 1 || all[0] == s.good {
		t.Errorf("pruning does not resume after a restore: %v", all)
	}
}

// Pruning keeps the new backup even if the clock was set back, and any backup that it cannot read.
func TestPruneKeeps(t *testing.T) {
	s := newLossSite(t)
	const future = "backups/RISK-29990101T000000.000Z"
	s.must(os.Rename(s.good, future))
	s.log(statusOK, "backup", "--out=backups", "--keep=1")
	all := s.backups()
	if len(all) != 1 || all[0] == future {
		t.Fatal(all)
	}
	s.must(os.Truncate(all[0]+"/RISK.snapshot", 10))
	s.log(statusEnded, "backup", "--out=backups", "--keep=1")
	if all := s.backups(); len(all) != 2 {
		t.Error(all)
	}
	s.log(statusOK, "check", "--from=backups")
}

// A consent does not cover what its member wrote afterwards, such as a new log with the old name.
func TestRetireAfterLaterRecords(t *testing.T) {
	s := newLossSite(t)
	old := openAs(t, "alice")
	s.Configure("oscar", "log: NEXT")
	s.log(statusOK, "create")
	for _, name := range []string{"alice", "bob", "charlie"} {
		s.Configure(name, "log: NEXT")
		got := runHere(t, "log", "retire", "--config="+name+".yaml", "RISK")
		if got.status != statusOK || !strings.Contains(got.stderr, "key export") { // no share was imported
			t.Errorf("%+v", got)
		}
	}
	s.must(old.Append(t.Context(), "risk.later.keygen.0.all.alice.head", []byte("x")))
	records := s.Records()
	if got := s.log(statusFailed, "retire", "RISK"); !strings.Contains(got.stderr, "alice") || s.Records() != records {
		t.Errorf("%+v", got)
	}
	s.log(statusOK, "retire", "RISK", "--force")
}

// Pruning deletes a backup's own files, and nothing that was put beside them.
func TestPruneKeepsForeignFiles(t *testing.T) {
	s := newLossSite(t)
	writeTestFile(t, s.good+"/alice-keys.age", "the only copy")
	for range 2 {
		s.log(statusOK, "backup", "--out=backups", "--keep=1")
	}
	left, err := filepath.Glob(s.good + "*/*")
	if want := []string{s.good + ".kept/alice-keys.age"}; err != nil || !slices.Equal(left, want) {
		t.Errorf("%v, %v, want %v", left, err, want)
	}
}

// log create keeps failing after it has recreated a member's streams without their records.
func TestCreateAfterALoss(t *testing.T) {
	s := newLossSite(t)
	s.lose("store/jetstream/RISKPROP/streams/RISK-HEADS-bob")
	for range 2 {
		s.log(statusEnded, "create")
	}
	got := runHere(t, "doctor", "--json", "--config=oscar.yaml")
	if got.status != statusFailed || strings.Contains(got.stdout, "log watch") {
		t.Errorf("log watch cannot repair this: %+v", got)
	}
}
