package replaytest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"riskprop/party"
	"riskprop/party/partytest"
)

// Protocol tests must create their logs with this package, or give a reason for not doing so.
func TestScenariosAreReplayed(t *testing.T) {
	unwatched := regexp.MustCompile(`partytest\.NewLog\(.*`)
	var files []string
	for _, folder := range []string{".", "*", "internal/blackbox", "*/internal/blackbox"} {
		found := must(filepath.Glob(filepath.Join("../..", folder, "*_test.go")))
		if len(found) == 0 {
			t.Fatalf("there are no tests in party/%s", folder)
		}
		files = append(files, found...)
	}
	for _, file := range files {
		if filepath.Base(filepath.Dir(file)) == "partytest" {
			continue
		}
		source := string(must(os.ReadFile(file)))
		for _, line := range unwatched.FindAllString(source, -1) {
			if !strings.Contains(line, "// no replay: ") {
				t.Errorf(`%s: %s: use replaytest.NewLog, or add "// no replay: " and the reason`, file, line)
			}
		}
		if strings.Count(source, "partytest.Session{") > strings.Count(source, "replaytest.Watch(") {
			t.Errorf("%s: set Watch in each partytest.Session", file)
		}
	}
}

// recorder is a fake testing.T that counts failures.
type recorder struct {
	cleanup  func()
	failures int
}

func (r *recorder) Cleanup(f func())      { r.cleanup = f }
func (r *recorder) Errorf(string, ...any) { r.failures++ }

func TestReplayWithDifferentVerdictFails(t *testing.T) {
	roster, identities, err := partytest.Identities("alice", "bob", "charlie")
	if err != nil {
		t.Fatal(err)
	}
	s := &fixture{Session: party.Session{Proto: "keygen", ID: "s", Roster: roster}, identities: identities}
	s.first = func(int) (party.Round, error) { return &partytest.Vote{}, nil }
	for lost, want := range map[string]int{"": 0, "risk.s.keygen.0.all.bob.0": 3} {
		var r recorder
		p := s.begin(NewLog(&r, roster), -1, nil)
		p.run()
		delete(p.log.Records, lost)
		r.cleanup()
		if r.failures != want {
			t.Errorf("without %q: %d failures, want %d", lost, r.failures, want)
		}
	}
}
