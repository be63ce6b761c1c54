package config

import (
	"os"
	"path/filepath"
	"testing"

	"riskprop/schema"
)

// partyWithData changes to a temporary directory, creates folders in it, and parses a minimal
// configuration with the given data setting.
func partyWithData(t *testing.T, file, data string, folders ...string) *Party {
	t.Helper()
	t.Chdir(t.TempDir())
	for _, folder := range folders {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	p, err := ParseParty(file, []byte(smallParty+"data: "+data+"\n"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestMonthOfSession(t *testing.T) {
	p := partyWithData(t, "p.yaml", "MONTH")
	for _, c := range []struct{ id, covers, want string }{
		{"november", "2026-11", "2026-11"},
		{"run-2026-12", "2026-11", "2026-11"},
		{"run-2026-11", "", "2026-11"},
		{"run-2026-11", "2026-Q4", "2026-11"},
		{"2026-11", "", "2026-11"},
		{"run-2026-11-2", "", "2026-11"},
		{"run-2026-2026-11_b", "", "2026-11"},
		{"2026-11-again-2026-11", "", "2026-11"},
		{"run", "", ""},
		{"run-2026-q4", "2026-Q4", ""},
		{"run-2026-13", "2026-1", ""},
		{"run-12026-11", "", ""},
		{"run-2026-110", "", ""},
		{"run-2026-10-2026-12", "", ""},
		{"run", "../2026-11", ""}, // covers is untrusted, as it comes from other members
	} {
		got, err := p.DataDir(schema.PropagateManifest{Session: c.id, Covers: c.covers})
		if got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s, covers %q: %q, %v, want %q", c.id, c.covers, got, err, c.want)
		}
		if c.want == "" {
			wantError(t, err, c.id, "covers")
		}
	}
}

func TestDataDir(t *testing.T) {
	for _, c := range []struct{ file, data, folder, session, want string }{
		{"etc/p.yaml", "data/alice", ".", "run", "etc/data/alice"},
		{"etc/p.yaml", "data/MONTH/alice", ".", "run-2026-11", "etc/data/2026-11/alice"},
		{"etc/p.yaml", "MONTH/alice-MONTH", ".", "run-2026-11", "etc/2026-11/alice-2026-11"},
		{"p.yaml", "data/MONTH/alice", "data/MONTH/alice", "run-2026-11", "data/MONTH/alice"},
		{"p.yaml", "MONTHLY", "MONTHLY", "run", "MONTHLY"},
		{"MONTH/p.yaml", "alice", ".", "run", "MONTH/alice"},
		{"MONTH/p.yaml", "MONTH/alice", ".", "run-2026-11", "MONTH/2026-11/alice"},
		{"MONTH/p.yaml", "../MONTH/alice", ".", "run-2026-11", "2026-11/alice"},
		{"MONTH/p.yaml", "MONTH/../alice", ".", "run", "MONTH/alice"},
	} {
		got, err := partyWithData(t, c.file, c.data, c.folder).DataDir(schema.PropagateManifest{Session: c.session})
		if err != nil || filepath.ToSlash(got) != c.want {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
	root := t.TempDir()
	p := partyWithData(t, "MONTH/p.yaml", filepath.Join(root, "MONTH"))
	if got, err := p.DataDir(schema.PropagateManifest{Covers: "2026-11"}); err != nil || got != filepath.Join(root, "2026-11") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestLatestDataDir(t *testing.T) {
	folders := []string{"2026-09", "[a]/2025-12/alice", "[a]/2026-10/alice", "[a]/2026-11/bob", "[a]/archive/alice", "in-2026-08.d"}
	for data, want := range map[string]string{
		"./[a]/MONTH/alice": "[a]/2026-10/alice", "MONTH": "2026-09", "in-MONTH.d": "in-2026-08.d", "alice": "alice",
		"./[a]/MONTH/charlie": "", "none/MONTH": "",
	} {
		p := partyWithData(t, "p.yaml", data, folders...)
		got, err := p.LatestDataDir()
		if filepath.ToSlash(got) != want || (err != nil) != (want == "") {
			t.Errorf("%s: %q, %v, want %q", data, got, err, want)
		}
		if want == "" {
			wantError(t, err, p.Data)
		}
	}
}
