package main

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// configsFolder holds the example configuration files shipped with riskprop.
const configsFolder = "../../configs"

// build compiles riskprop and returns the binary's path.
func build(t testing.TB) string {
	t.Helper()
	return clitest.Build(t, "riskprop/cmd/riskprop")
}

// copyConfigs copies the example configuration to a temporary directory and returns it. It
// substitutes port and port+1 for the default ports, and shrinks the key, which could otherwise
// take a minute to generate.
func copyConfigs(t *testing.T, port int) string {
	t.Helper()
	dir := t.TempDir()
	change := strings.NewReplacer(":4222", fmt.Sprint(":", port), ":8222", fmt.Sprint(":", port+1), "key_bits: 2048", "key_bits: 512")
	for _, path := range globConfigs(t, "*.*") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, filepath.Base(path)), []byte(change.Replace(string(text))), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// TestConfigsScript runs configs/run.sh, which starts a server, three banks, an operator and an
// auditor as separate processes over TLS. The scores must match the plaintext computation, and the
// output must contain no secrets.
func TestConfigsScript(t *testing.T) {
	long.Test(t)
	t.Parallel()
	port, err := linktest.FreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	work := filepath.Join(t.TempDir(), "work")
	clone := t.TempDir()
	copyProjectFolder(t, clone, "exampledata")
	data := filepath.Join(clone, "exampledata")
	ctx, cancel := context.WithTimeout(t.Context(), clitest.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", filepath.Join(copyConfigs(t, port), "run.sh"), work)
	cmd.Env = append(os.Environ(), "RISKPROP="+build(t), "DATA="+data,
		fmt.Sprintf("SERVER_FLAGS=--port %d --monitor-port %d --route-port %d", port, port+1, port+2))
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // lets the script stop its children
	cmd.WaitDelay = 20 * time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if n := strings.Count(string(out), "The session ended with a result"); n != 1 {
		t.Errorf("%d sessions have ended well:\n%s", n, out)
	}
	compareWithPlain(t, work, data)
	checkNoSecrets(t, work, out)
}

// compareWithPlain checks every bank's scores against the plaintext computation.
func compareWithPlain(t *testing.T, work, data string) {
	t.Helper()
	clear := filepath.Join(t.TempDir(), "plain")
	if got := clitest.Run(t, "plain", "--data", data, "--out", clear, "--alert-share", "0.02"); got.Status != cli.StatusOK {
		t.Fatal(got)
	}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		private := parseScores(t, filepath.Join(work, "scores", bank, "run-2026-q4", "scores.csv"))
		if err := clitest.SameScores(private, parseScores(t, filepath.Join(clear, bank, "scores.csv")), 1e-6); err != nil {
			t.Errorf("%s: %v", bank, err)
		}
	}
}

func parseScores(t *testing.T, path string) []ledger.Score {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	scores, err := ledger.ParseScores(ledger.File{Name: path, Data: text})
	if err != nil {
		t.Fatal(err)
	}
	return scores
}

// checkNoSecrets checks that out contains no seeds, account IDs or scores, and that secret files
// under work are accessible only to their owner.
func checkNoSecrets(t *testing.T, work string, out []byte) {
	t.Helper()
	for _, bank := range []string{"alice", "bob", "charlie"} {
		identity, err := os.ReadFile(filepath.Join(work, bank, "identity.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		_, seed, _ := strings.Cut(string(identity), "seed: ")
		secrets := []string{strings.TrimSpace(seed)}
		for _, score := range parseScores(t, filepath.Join(work, "scores", bank, "run-2026-q4", "scores.csv")) {
			secrets = append(secrets, score.ID)
			if text := fmt.Sprintf("%.12f", score.Final); !strings.HasSuffix(text, "0000000") {
				secrets = append(secrets, text[:10]) // the prefix also matches output with more digits
			}
		}
		if len(secrets) < 50 {
			t.Errorf("%s: only %d secrets to look for", bank, len(secrets))
		}
		for _, secret := range secrets {
			if len(secret) < 8 || bytes.Contains(out, []byte(secret)) {
				t.Errorf("%s: %q was printed or logged", bank, secret)
			}
		}
	}
	err := filepath.WalkDir(work, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		secret := entry.Name() == "identity.yaml" || entry.Name() == "nats-1.conf" || strings.HasSuffix(entry.Name(), "-key.pem") ||
			strings.Contains(path, "/scores/")
		if secret && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestConfigsParse checks that the example party and session files are valid.
func TestConfigsParse(t *testing.T) {
	values := strings.NewReplacer("DEADLINE ", "10d after 2026-12 ", "MONTH", "2026-12")
	for _, path := range append(globConfigs(t, "*.yaml"), globConfigs(t, "systemd/*.yaml")...) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		text = []byte(values.Replace(string(text)))
		if filepath.Base(path) == "codes.yaml" { // an input to invite, covered by TestHandbook
			continue
		}
		if bytes.Contains(text, []byte("\nkind: ")) {
			_, err = config.ParseSession(path, text)
		} else {
			_, err = config.ParseParty(path, text)
		}
		if err != nil {
			t.Error(err)
		}
	}
}

// globConfigs returns the project's files in configsFolder that match pattern.
func globConfigs(t *testing.T, pattern string) (paths []string) {
	t.Helper()
	for _, name := range globProject(t, "configs/"+pattern) {
		paths = append(paths, filepath.Join(configsFolder, "..", name))
	}
	return paths
}

// A pilot must measure the terms that the banks would use in production.
func TestPilotHasTheTermsOfProduction(t *testing.T) {
	t.Parallel()
	settings := func(template string) []string {
		return captures(`(?m)^(\w+: [^#\n]*[^#\s])`, readPage(t, template))
	}
	isDeadline := regexp.MustCompile(`^deadline:`).MatchString
	want := slices.DeleteFunc(settings("configs/neighbourhood.yaml"), isDeadline)
	if got := settings("configs/pilot.yaml"); len(got) == 0 || !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
