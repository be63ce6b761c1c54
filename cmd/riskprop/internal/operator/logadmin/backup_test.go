package logadmin_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// Backup files are readable only by their owner, --keep prunes old backups, and both "log check"
// and "log restore" reject a modified backup.
func TestBackups(t *testing.T) {
	t.Parallel()
	s := newConsortium(t, 1)
	stop := clitest.Serve(t, s.path("servers/nats-1.conf"))
	s.mustRun("log", "create", "--config=operator.yaml")
	s.mustRun("log", "retire", "--config=alice.yaml", "OLD") // puts one record on the log
	if got := s.run("log", "restore", "--config=operator.yaml", "--from=."); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, "/. contains no backup of the log RISK") {
		t.Errorf("%+v", got)
	}
	s.mustRun("log", "backup", "--config=operator.yaml", "--out=backups")
	if err := os.Mkdir(s.path("backups/.RISK.partial"), 0o700); err != nil { // left by an interrupted backup
		t.Fatal(err)
	}
	s.mustRun("log", "backup", "--config=operator.yaml", "--out=backups", "--keep=1")
	all, err := filepath.Glob(s.path("backups/RISK-*"))
	if err != nil || len(all) != 1 {
		t.Fatal(all, err)
	}
	folder := all[0]
	entries, err := os.ReadDir(folder)
	if err != nil || len(entries) != 8 {
		t.Fatal(entries, err)
	}
	for _, e := range entries {
		if info, err := e.Info(); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", e.Name(), info.Mode(), err)
		}
	}
	stop()
	if err := os.RemoveAll(s.path("servers/store-1")); err != nil {
		t.Fatal(err)
	}
	clitest.Serve(t, s.path("servers/nats-1.conf"))
	heads, manifest := folder+"/RISK-HEADS-alice.snapshot", folder+"/backup.json"
	edit := func(file, old, by string) func() error {
		return func() error {
			text, err := os.ReadFile(file)
			if err != nil || !strings.Contains(string(text), old) {
				t.Fatalf("%s has no %q: %v", file, old, err)
			}
			return os.WriteFile(file, []byte(strings.Replace(string(text), old, by, 1)), 0o600)
		}
	}
	for name, c := range map[string]struct {
		file   string
		change func() error
		status int
		want   string
	}{
		"a changed snapshot": {heads, edit(heads, "state.json", "stats.json"), cli.StatusEnded, "damaged"},
		"a lost one":         {heads, func() error { return os.Remove(heads) }, cli.StatusEnded, "no such file"},
		"a link": {heads, func() error {
			if err := os.Remove(heads); err != nil {
				return err
			}
			return os.Symlink(s.path("operator/identity.yaml"), heads)
		}, cli.StatusEnded, "is not a regular file"},
		"one of another size": {manifest, edit(manifest, `"bytes": `, `"bytes": 1`), cli.StatusEnded, "does not match the size, hash or message count"},
		"a path":              {manifest, edit(manifest, "RISK-HEADS-alice", "RISK-HEADS-../../x"), cli.StatusEnded, "are not the streams of another member"},
		"another log":         {manifest, edit(manifest, `"log": "RISK"`, `"log": "NEXT"`), cli.StatusFailed, "this is a backup of the log NEXT"},
		"a stream of another": {manifest, edit(manifest, "RISK-HEADS-alice", "NEXT-HEADS-alice"), cli.StatusEnded, "are not the streams of another member"},
		"another version":     {manifest, edit(manifest, `"version": 1`, `"version": 2`), cli.StatusFailed, "version 2"},
		"an unknown field":    {manifest, edit(manifest, `"log"`, `"path": "/", "log"`), cli.StatusEnded, "unknown field"},
		"an impossible quota": {manifest, edit(manifest, `"quota": 1000000000`, `"quota": -7`), cli.StatusEnded, "invalid quota -7"},
		"an endless manifest": {manifest, func() error { return os.Truncate(manifest, 1<<30) }, cli.StatusEnded, "the file is larger than"},
	} {
		whole, err := os.ReadFile(c.file)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.change(); err != nil {
			t.Fatal(err)
		}
		for _, command := range []string{"check", "restore"} {
			if got := s.run("log", command, "--config=operator.yaml", "--from=backups"); got.Status != c.status || !strings.Contains(got.Stderr, c.want) {
				t.Errorf("%s: %s: %+v", name, command, got)
			}
		}
		if err := os.RemoveAll(c.file); err != nil {
			t.Fatal(err)
		}
		s.write(c.file, string(whole))
	}
	s.mustRun("log", "check", "--config=operator.yaml", "--from="+folder)
}

// "log restore" verifies the members' signed records before it writes anything. Running sessions,
// aborted sessions and unsigned records do not prevent a restore.
func TestRestoreChecks(t *testing.T) {
	long.Gate(t)
	t.Parallel()
	for name, c := range map[string]struct {
		play   func(*testbed.Sessions)
		noise  string // subject of an unsigned record that alice appends
		change bool   // whether to alter a part after it was signed
		want   string // expected warning
	}{
		"running": {play: func(s *testbed.Sessions) { s.Until("moduli"); s.Play(map[string]int{"alice": 0}) }},
		"aborted": {play: func(s *testbed.Sessions) { s.Play(testbed.Everybody(2)); s.Abort("bob", "", "the deadline has passed") }},
		"noise":   {play: func(s *testbed.Sessions) { s.Play(nil) }, noise: "risk.keys-2026.keygen.900.all.alice.head", want: "ignored 1 head of alice that cannot be verified"},
		"changed": {play: func(s *testbed.Sessions) { s.Play(nil) }, change: true, want: "does not match what its sender signed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, sessions := newSite(t).start(), testbed.NewSessions(t)
			sessions.BeginKeys()
			c.play(sessions)
			for _, subject := range sessions.Log.Order {
				if c.change && strings.HasSuffix(subject, ".bob.alice.0") {
					sessions.Log.Records[subject] = []byte("something else")
				}
			}
			s.Publish(sessions)
			s.Configure("alice")
			s.Configure("oscar")
			if c.noise != "" {
				if err := s.openAs("alice").Append(t.Context(), c.noise, []byte("noise")); err != nil {
					t.Fatal(err)
				}
				s.Settle()
			}
			s.mustRun("log", "backup", "--config=oscar.yaml", "--out=backups")
			s.Server.Shutdown()
			if err := os.RemoveAll(s.path("store")); err != nil {
				t.Fatal(err)
			}
			s.Start(false)
			s.Configure("oscar")
			restore := []string{"log", "restore", "--config=oscar.yaml", "--from=backups"}
			if c.change {
				got := s.run(restore...)
				if got.Status != cli.StatusEnded || !strings.Contains(got.Stderr, c.want) || !strings.Contains(got.Stderr, "error: nothing was restored: damaged: ") {
					t.Errorf("%+v", got)
				}
				if got := s.run("log", "check", "--config=oscar.yaml"); !strings.Contains(got.Stderr, "there is no log RISK") {
					t.Errorf("%+v", got)
				}
				restore = append(restore, "--damaged")
			}
			got := s.run(restore...)
			if got.Status != cli.StatusOK || !strings.Contains(got.Stderr, c.want) || (c.want == "" && got.Stderr != "") {
				t.Errorf("%+v", got)
			}
			if got := s.run("log", "check", "--config=oscar.yaml"); (got.Status == cli.StatusOK) == c.change {
				t.Errorf("log check: %+v", got)
			}
			if got, want := s.Records(), uint64(len(sessions.Log.Order)); got < want {
				t.Errorf("%d records were restored, of %d", got, want)
			}
		})
	}
}

// A restored log has the consortium's current members. Their quota is taken from the backup, unless
// the operator has since created an empty log with a larger one.
func TestRestoredSettings(t *testing.T) {
	t.Parallel()
	s := newConsortium(t, 1)
	stop := clitest.Serve(t, s.path("servers/nats-1.conf"))
	s.mustRun("log", "create", "--config=operator.yaml", "--quota=2")
	s.mustRun("log", "backup", "--config=operator.yaml", "--out=backups")
	s.mustRun("init", "dave", "--dir=dave")
	s.write("consortium.yaml", s.mustRun("consortium", s.public("operator"), s.public("alice"),
		s.public("dave"), s.public("charlie")))
	for _, c := range []struct{ create, want string }{{"", "2.00 GB"}, {"--quota=1", "2.00 GB"}, {"--quota=3", "3.00 GB"}} {
		if long.Sampled() && c.create != "--quota=3" {
			continue
		}
		stop()
		if err := os.RemoveAll(s.path("servers/store-1")); err != nil {
			t.Fatal(err)
		}
		stop = clitest.Serve(t, s.path("servers/nats-1.conf"))
		if c.create != "" {
			s.mustRun("log", "create", "--config=operator.yaml", c.create)
		}
		got := s.mustRun("log", "restore", "-v", "--config=operator.yaml", "--from=backups")
		for _, member := range []string{"alice", "dave", "charlie"} {
			if !regexp.MustCompile("(?m)^" + member + " .* of " + c.want + "$").MatchString(got) {
				t.Errorf("log create %s: %s has no quota of %s in %s", c.create, member, c.want, got)
			}
		}
	}
}
