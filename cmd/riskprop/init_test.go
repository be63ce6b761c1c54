package main

import (
	"os"
	"testing"

	"riskprop/party/config"
)

// The folder and the secret are for their owner alone, the public file for everybody, and both are
// what the other commands read.
func TestInitFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	if got := runHere(t, "init", "alice", "--dir=banks/alice"); got.status != statusOK {
		t.Fatalf("%+v", got)
	}
	for path, want := range map[string]os.FileMode{
		"banks/alice": os.ModeDir | 0o700, "banks/alice/identity.yaml": 0o600, "banks/alice/alice.pub.yaml": 0o644,
	} {
		if info, err := os.Lstat(path); err != nil || info.Mode() != want {
			t.Errorf("%s: %v, want mode %v", path, err, want)
		}
	}
	id, err := config.ReadIdentity("banks/alice/identity.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	if public, err := config.Load("banks/alice/alice.pub.yaml", config.ParsePublic); err != nil || public != id.Public() {
		t.Errorf("%+v, %v, want %+v", public, err, id.Public())
	}
}
