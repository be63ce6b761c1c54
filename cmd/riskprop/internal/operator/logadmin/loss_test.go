package logadmin_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// logSite is a test server together with the parties' files.
type logSite struct {
	*testbed.Site
	folder
	good string // path of the intact backup made by newBackedUpSite
}

// newSite returns a site whose server has not been started.
func newSite(t *testing.T) *logSite {
	dir := t.TempDir()
	return &logSite{Site: testbed.NewSiteIn(t, dir), folder: folder{t, dir}}
}

// start starts the server, and creates an empty log.
func (s *logSite) start() *logSite {
	s.Start(true)
	return s
}

// newBackedUpSite returns a running site whose log holds the first rounds of a key generation and
// has been backed up.
func newBackedUpSite(t *testing.T) *logSite {
	s, sessions := newSite(t).start(), testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(testbed.Everybody(3))
	s.Publish(sessions)
	s.Configure("oscar")
	s.Configure("alice")
	s.log(cli.StatusOK, "backup", "--out=backups")
	s.good = s.backups()[0]
	return s
}

// log runs a log command as the operator and checks its exit status.
func (s *logSite) log(status int, args ...string) clitest.Outcome {
	s.t.Helper()
	got := s.run(slices.Concat([]string{"log"}, args, []string{"--config=oscar.yaml"})...)
	if got.Status != status {
		s.t.Fatalf("log %v: want status %d: %+v", args, status, got)
	}
	return got
}

func (s *logSite) backups() []string {
	all, err := filepath.Glob(s.path("backups/RISK-*"))
	s.must(err)
	return all
}

// lose stops the server, deletes the named file or folder, and restarts the server.
func (s *logSite) lose(name string) {
	path := s.path(name)
	_, err := os.Stat(path)
	s.must(err)
	s.restart(func() { s.must(os.RemoveAll(path)) })
}

// If the server no longer lists a stream, "log backup", "log check" and "log watch" fail. "log
// create" recovers the stream if its records are still on disk.
func TestLostStream(t *testing.T) {
	t.Parallel()
	for path, afterCreate := range map[string]int{
		"RISK-HEADS-bob/meta.inf": cli.StatusOK,
		"RISK-PARTS-bob/meta.inf": cli.StatusOK,
		"RISK/meta.inf":           cli.StatusOK,
		"RISK-HEADS-bob":          cli.StatusEnded,
		"RISK-PARTS-bob":          cli.StatusEnded,
	} {
		if long.Sampled() && path != "RISK-HEADS-bob" {
			continue
		}
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			s := newBackedUpSite(t)
			s.lose("store/jetstream/RISKPROP/streams/" + path)
			s.log(cli.StatusFailed, "backup", "--out=backups", "--keep=1")
			s.log(cli.StatusEnded, "check")
			s.log(cli.StatusFailed, "watch")
			s.log(afterCreate, "create")
			s.log(afterCreate, "create") // a second invocation still reports any loss
			s.log(afterCreate, "check")
			s.log(afterCreate, "backup", "--out=elsewhere")
			s.log(afterCreate, "backup", "--out=backups", "--keep=1")
			if kept := slices.Contains(s.backups(), s.good); kept != (afterCreate != cli.StatusOK) {
				t.Errorf("the first backup was kept: %t", kept)
			}
		})
	}
}

// A backup that omits a member's streams fails "log check", even if the member has written nothing.
func TestBackupWithoutAMember(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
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
		s.write(folder+"/backup.json", string(text))
	}
	dropBob(s.good)
	s.log(cli.StatusEnded, "check", "--from=backups")
	s.lose("store")
	s.log(cli.StatusEnded, "restore", "--from=backups")

	s.must(os.RemoveAll(s.good))
	s.log(cli.StatusOK, "create")
	s.log(cli.StatusOK, "backup", "--out=backups")
	dropBob(s.backups()[0])
	s.log(cli.StatusFailed, "check", "--from=backups")
}

// The backup of a lost log is not pruned by backups of its replacement, however many or large they
// are.
func TestPruneAfterALostStore(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newBackedUpSite(t)
	records := s.Records()
	s.lose("store")
	s.log(cli.StatusOK, "create")
	for night := range 6 {
		s.log(cli.StatusEnded, "backup", "--out=backups", "--keep=2")
		if all := s.backups(); all[0] != s.good || len(all) != min(night+2, 3) {
			t.Fatalf("night %d: %v", night, all)
		}
		for _, name := range []string{"alice", "bob", "charlie"} {
			s.Configure(name)
			log := s.openAs(name)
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
		if got := s.log(cli.StatusEnded, command, "--from=backups"); !strings.Contains(got.Stderr, s.good) {
			t.Errorf("%s does not name %s: %+v", command, s.good, got)
		}
	}
	s.log(cli.StatusOK, "restore", "--from="+s.good)
	if got := s.Records(); got != records {
		t.Errorf("restored %d of %d records", got, records)
	}
	for _, folder := range s.backups()[1:] {
		s.must(os.RemoveAll(folder))
	}
	s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	if all := s.backups(); len(all) != 1 || all[0] == s.good {
		t.Errorf("pruning does not resume after a restore: %v", all)
	}
}

// Pruning keeps the new backup even if the clock was set back, and any backup that it cannot read.
func TestPruneKeepsNewAndUnreadableBackups(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	future := s.path("backups/RISK-29990101T000000.000Z")
	s.must(os.Rename(s.good, future))
	s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	all := s.backups()
	if len(all) != 1 || all[0] == future {
		t.Fatal(all)
	}
	s.must(os.Truncate(all[0]+"/RISK.snapshot", 10))
	s.log(cli.StatusEnded, "backup", "--out=backups", "--keep=1")
	if all := s.backups(); len(all) != 2 {
		t.Error(all)
	}
	s.log(cli.StatusOK, "check", "--from=backups")
}

// A member's consent to retire a log does not cover records it writes later, for example to a new
// log with the same name.
func TestRetireAfterLaterRecords(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	old := s.openAs("alice")
	s.Configure("oscar", "log: NEXT")
	s.log(cli.StatusOK, "create")
	for _, name := range []string{"alice", "bob", "charlie"} {
		s.Configure(name, "log: NEXT")
		got := s.run("log", "retire", "--config="+name+".yaml", "RISK")
		if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, "key export") { // no key share was imported
			t.Errorf("%+v", got)
		}
	}
	s.must(old.Append(t.Context(), "risk.later.keygen.0.all.alice.head", []byte("x")))
	records := s.Records()
	if got := s.log(cli.StatusFailed, "retire", "RISK"); !strings.Contains(got.Stderr, "alice") || s.Records() != records {
		t.Errorf("%+v", got)
	}
	s.log(cli.StatusOK, "retire", "RISK", "--force")
}

// Pruning deletes a backup's own files, but keeps any others in its folder.
func TestPruneKeepsForeignFiles(t *testing.T) {
	t.Parallel()
	s := newBackedUpSite(t)
	s.write(s.good+"/alice-keys.age", "the only copy")
	for range 2 {
		s.log(cli.StatusOK, "backup", "--out=backups", "--keep=1")
	}
	left, err := filepath.Glob(s.good + "*/*")
	if want := []string{s.good + ".kept/alice-keys.age"}; err != nil || !slices.Equal(left, want) {
		t.Errorf("%v, %v, want %v", left, err, want)
	}
}

// log create keeps failing after it has recreated a member's streams without their records.
func TestCreateAfterALoss(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	s := newBackedUpSite(t)
	s.lose("store/jetstream/RISKPROP/streams/RISK-HEADS-bob")
	for range 2 {
		s.log(cli.StatusEnded, "create")
	}
	got := s.run("doctor", "--json", "--config=oscar.yaml")
	if got.Status != cli.StatusFailed || strings.Contains(got.Stdout, "log watch") {
		t.Errorf("log watch cannot repair this: %+v", got)
	}
}
