package setup_test

import (
	"os"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
)

// The folder and the secret are for their owner alone, the public file for everybody, and both are
// what the other commands read.
func TestInitFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	if got := clitest.Run(t, "init", "alice", "--dir=banks/alice"); got.Status != cli.StatusOK {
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

// The configuration of every role is valid as it is written, also for names that YAML could
// misread.
func TestInitConfiguration(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("phrase", []byte("a secret passphrase\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for role, name := range map[string]string{"member": "007", "auditor": "null", "operator": "true"} {
		clitest.MustRun(t, "init", name, "--dir", role, "--role", role, "--passphrase-file=phrase")
		p, err := config.Load(role+"/config.yaml", config.ParseParty)
		if err != nil || p.Name != name || p.Identity != role+"/identity.yaml" || (p.Data != "") != (role == "member") {
			t.Errorf("%s: %+v, %v", role, p, err)
		}
	}
}
