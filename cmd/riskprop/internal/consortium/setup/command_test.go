package setup_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
)

// init makes the folder and identity file private and the public file world-readable. Both files
// must load and describe the same identity.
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

// init writes a valid configuration for each role, even for names that YAML could parse as
// non-strings.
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

// initParties changes to a new folder, and creates the template run.yaml, the members a, b and c,
// and the operator op. It returns the paths of their public files.
func initParties(t *testing.T) (public []string) {
	t.Helper()
	t.Chdir(t.TempDir())
	template := "version: 5\nkind: propagate\nsession: run-MONTH\ncovers: MONTH\nmethod: neighbourhood\n"
	clitest.Check(t, os.WriteFile("run.yaml", []byte(template), 0o600))
	for name, role := range map[string]string{"a": "member", "b": "member", "c": "member", "op": "operator"} {
		clitest.MustRun(t, "init", name, "--role", role)
		public = append(public, name+"/"+name+".pub.yaml")
	}
	return public
}

// Outside a party's folder, join suggests adding -c. With -c, its output starts with a summary of
// the main terms.
func TestJoinWithoutConfig(t *testing.T) {
	invite := []string{"invite", "-c", "op", "--session=run.yaml", "--server=tls://127.0.0.1:4222"}
	invite = append(invite, initParties(t)...)
	fingerprint := regexp.MustCompile(`(?m)^[0-9a-f-]{39}$`).FindString(clitest.Run(t, invite...).Stdout)
	join := []string{"join", "op/invitation.txt", "--fingerprint", fingerprint}
	const remedy = "config.yaml: no such file or directory: add -c FOLDER, with the folder that riskprop init created\n"
	if got := clitest.Run(t, join...); !strings.HasSuffix(got.Stderr, remedy) {
		t.Errorf("without -c: %+v", got)
	}
	const summary = "Main terms in every month:\n  Banks: a, b and c."
	if got := clitest.Run(t, append(join, "-c", "a")...); !strings.HasPrefix(got.Stdout, summary) {
		t.Errorf("with -c: %+v", got)
	}
}

// Each command prints only the fingerprint that its user needs next: the operator passes on the one
// that join checks, and the parties then compare the full one.
func TestOneFingerprintAtATime(t *testing.T) {
	public := initParties(t)
	fingerprint := regexp.MustCompile(`([0-9a-f]{4,8}-){7}[0-9a-f]{4,8}`)
	printed := func(args ...string) []string {
		got := clitest.Run(t, args...)
		return fingerprint.FindAllString(got.Stdout+got.Stderr, -1)
	}
	server := printed(append([]string{"server-config", "--out=nats", "--dev-ca"}, public...)...)
	invite := []string{"invite", "-c", "op", "--session=run.yaml", "--server=tls://127.0.0.1:1"}
	invited := printed(append(invite, public...)...)
	if len(server) != 0 || len(invited) != 1 {
		t.Fatalf("server-config prints %q, and invite %q", server, invited)
	}
	v, err := config.LoadInvitation("op/invitation.txt", invited[0])
	clitest.Check(t, err)
	joined := printed("join", "op/invitation.txt", "--fingerprint", invited[0], "-c", "a")
	checked := printed("doctor", "-c", "a")
	if want := []string{v.Digest()}; !slices.Equal(joined, want) || !slices.Equal(checked, want) {
		t.Errorf("join prints %q, and doctor %q, want %q", joined, checked, want)
	}
}
