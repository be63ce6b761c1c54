package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/party/partytest/testbed"
)

// TestBackups: backups are for their owner alone, old ones go if that is wanted, and one that was
// changed is refused before anything is written.
func TestBackups(t *testing.T) {
	chdirTemp(t)
	makeConsortium(t, 1)
	server := startServer(t, "servers/nats-1.conf")
	mustRun(t, "log", "create", "--config=operator.yaml")
	mustRun(t, "log", "retire", "--config=alice.yaml", "OLD") // a record
	if got := runHere(t, "log", "restore", "--config=operator.yaml", "--from=."); got.status != statusFailed || !strings.Contains(got.stderr, ". is no backup of the log RISK, and has none") {
		t.Errorf("%+v", got)
	}
	mustRun(t, "log", "backup", "--config=operator.yaml", "--out=backups")
	if err := os.Mkdir("backups/.RISK.partial", 0o700); err != nil { // of one that was killed
		t.Fatal(err)
	}
	mustRun(t, "log", "backup", "--config=operator.yaml", "--out=backups", "--keep=1")
	all, err := filepath.Glob("backups/RISK-*")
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
	server.stop()
	if err := os.RemoveAll("servers/store-1"); err != nil {
		t.Fatal(err)
	}
	startServer(t, "servers/nats-1.conf")
	const heads, manifest = "RISK-HEADS-alice.snapshot", "backup.json"
	edit := func(file, old, by string) func() error {
		return func() error {
			text, err := os.ReadFile(file)
			if err != nil || !strings.Contains(string(text), old) {
				t.Fatalf("%s has no %q: %v", file, old, err)
			}
			return os.WriteFile(file, []byte(strings.Replace(string(text), old, by, 1)), 0o600)
		}
	}
	home, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		file   string
		change func() error
		status int
		want   string
	}{
		"a changed snapshot": {heads, edit(heads, "state.json", "stats.json"), statusEnded, "damaged"},
		"a lost one":         {heads, func() error { return os.Remove(heads) }, statusEnded, "no such file"},
		"a link": {heads, func() error {
			if err := os.Remove(heads); err != nil {
				return err
			}
			return os.Symlink(filepath.Join(home, "operator", "identity.yaml"), heads)
		}, statusEnded, "is no regular file"},
		"one of another size": {manifest, edit(manifest, `"bytes": `, `"bytes": 1`), statusEnded, "is not the file that the backup was made with"},
		"a path":              {manifest, edit(manifest, "RISK-HEADS-alice", "RISK-HEADS-../../x"), statusEnded, "are not the streams of another member"},
		"another log":         {manifest, edit(manifest, `"log": "RISK"`, `"log": "NEXT"`), statusFailed, "this is a backup of the log NEXT"},
		"a stream of another": {manifest, edit(manifest, "RISK-HEADS-alice", "NEXT-HEADS-alice"), statusEnded, "are not the streams of another member"},
		"another version":     {manifest, edit(manifest, `"version": 1`, `"version": 2`), statusFailed, "version 2"},
		"an unknown field":    {manifest, edit(manifest, `"log"`, `"path": "/", "log"`), statusEnded, "unknown field"},
		"an impossible quota": {manifest, edit(manifest, `"quota": 1000000000`, `"quota": -7`), statusEnded, "a quota of -7"},
		"an endless manifest": {manifest, func() error { return os.Truncate(manifest, 1<<30) }, statusEnded, "it has more than"},
	} {
		whole, err := os.ReadFile(filepath.Join(folder, c.file))
		if err != nil {
			t.Fatal(err)
		}
		t.Chdir(folder)
		if err := c.change(); err != nil {
			t.Fatal(err)
		}
		t.Chdir(home)
		for _, command := range []string{"check", "restore"} {
			if got := runHere(t, "log", command, "--config=operator.yaml", "--from=backups"); got.status != c.status || !strings.Contains(got.stderr, c.want) {
				t.Errorf("%s: %s: %+v", name, command, got)
			}
		}
		if err := os.RemoveAll(filepath.Join(folder, c.file)); err != nil {
			t.Fatal(err)
		}
		writeTestFile(t, filepath.Join(folder, c.file), string(whole))
	}
	mustRun(t, "log", "check", "--config=operator.yaml", "--from="+folder)
}

// TestRestoreChecks: what the members have signed is checked before anything is written. Sessions
// that are running or aborted, and records that nobody has signed, keep no backup from being
// restored.
func TestRestoreChecks(t *testing.T) {
	for name, c := range map[string]struct {
		play   func(*testbed.Sessions)
		noise  string // written by alice
		change bool   // a part is not what its sender has signed
		want   string // a warning
	}{
		"running": {play: func(s *testbed.Sessions) { s.Until("moduli"); s.Play(map[string]int{"alice": 0}) }},
		"aborted": {play: func(s *testbed.Sessions) { s.Play(testbed.Everybody(2)); s.Abort("bob", "", "the deadline has passed") }},
		"noise":   {play: func(s *testbed.Sessions) { s.Play(nil) }, noise: "risk.keys-2026.keygen.900.all.alice.head", want: "heads of alice that do not fit the consortium: 1;"},
		"changed": {play: func(s *testbed.Sessions) { s.Play(nil) }, change: true, want: "is not what its sender has signed"},
	} {
		t.Run(name, func(t *testing.T) {
			site, sessions := testbed.NewSite(t).Start(true), testbed.NewSessions(t)
			sessions.BeginKeys()
			c.play(sessions)
			for _, subject := range sessions.Log.Order {
				if c.change && strings.HasSuffix(subject, ".bob.alice.0") {
					sessions.Log.Records[subject] = []byte("something else")
				}
			}
			site.Publish(sessions)
			site.Configure("alice")
			site.Configure("oscar")
			if c.noise != "" {
				if err := openAs(t, "alice").Append(t.Context(), c.noise, []byte("noise")); err != nil {
					t.Fatal(err)
				}
				site.Settle()
			}
			mustRun(t, "log", "backup", "--config=oscar.yaml", "--out=backups")
			site.Server.Shutdown()
			if err := os.RemoveAll("store"); err != nil {
				t.Fatal(err)
			}
			site.Start(false)
			site.Configure("oscar")
			restore := []string{"log", "restore", "--config=oscar.yaml", "--from=backups"}
			if c.change {
				got := runHere(t, restore...)
				if got.status != statusEnded || !strings.Contains(got.stderr, c.want) || !strings.Contains(got.stderr, "error: nothing was restored: damaged: ") {
					t.Errorf("%+v", got)
				}
				if got := runHere(t, "log", "check", "--config=oscar.yaml"); !strings.Contains(got.stderr, "there is no log RISK") {
					t.Errorf("%+v", got)
				}
				restore = append(restore, "--damaged")
			}
			got := runHere(t, restore...)
			if got.status != statusOK || !strings.Contains(got.stderr, c.want) || c.want == "" && got.stderr != "" {
				t.Errorf("%+v", got)
			}
			if got := runHere(t, "log", "check", "--config=oscar.yaml"); (got.status == statusOK) == c.change {
				t.Errorf("log check: %+v", got)
			}
			if got, want := site.Records(), uint64(len(sessions.Log.Order)); got < want {
				t.Errorf("%d records were restored, of %d", got, want)
			}
		})
	}
}

// TestRestoredSettings: a restored log has the members of the consortium as it is now. Each has the
// quota of the log that was saved, or the one that the operator has given to an empty log since, if
// that is larger.
func TestRestoredSettings(t *testing.T) {
	chdirTemp(t)
	makeConsortium(t, 1)
	server := startServer(t, "servers/nats-1.conf")
	mustRun(t, "log", "create", "--config=operator.yaml", "--quota=2")
	mustRun(t, "log", "backup", "--config=operator.yaml", "--out=backups")
	mustRun(t, "init", "dave", "--dir=dave")
	writeTestFile(t, "consortium.yaml", mustRun(t, "consortium", "operator/operator.pub.yaml", "alice/alice.pub.yaml", "dave/dave.pub.yaml", "charlie/charlie.pub.yaml"))
	for _, c := range []struct{ create, want string }{{"", "2.00 GB"}, {"--quota=1", "2.00 GB"}, {"--quota=3", "3.00 GB"}} {
		server.stop()
		if err := os.RemoveAll("servers/store-1"); err != nil {
			t.Fatal(err)
		}
		server = startServer(t, "servers/nats-1.conf")
		if c.create != "" {
			mustRun(t, "log", "create", "--config=operator.yaml", c.create)
		}
		got := mustRun(t, "log", "restore", "--config=operator.yaml", "--from=backups")
		for _, member := range []string{"alice", "dave", "charlie"} {
			if !regexp.MustCompile("(?m)^" + member + " .* of " + c.want + "$").MatchString(got) {
				t.Errorf("log create %s: %s has no quota of %s in %s", c.create, member, c.want, got)
			}
		}
	}
}
