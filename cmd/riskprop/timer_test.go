package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
)

// The systemd service and the CronJob for riskprop monthly must make the files from init and join
// read-only. Both must stop retrying on the same exit statuses.
func TestMonthlyServicesFitAJoinedFolder(t *testing.T) {
	t.Parallel()
	const home = "/var/lib/riskprop/"
	service := readPage(t, "configs/systemd/riskprop-monthly.service")
	job := readPage(t, "configs/kubernetes/monthly.yaml")
	bank := joinedBank(t)
	p, err := config.Load(bank, config.ParseParty)
	if err != nil {
		t.Fatal(err)
	}
	protected := strings.Join(captures(`(?m)^ReadOnlyPaths=(.*)`, service), " ")
	mounted := captures(`mountPath: (\S+), readOnly: true`, job)
	for _, path := range []string{bank, p.Identity, p.Consortium, p.Monthly.Mapping} {
		path = home + filepath.Base(path)
		if !slices.Contains(captures(`(/\S+)`, protected), path) || !slices.Contains(mounted, path) {
			t.Errorf("%s is not read-only in both %q and %q", path, protected, mounted)
		}
	}
	want := []string{fmt.Sprint(cli.StatusUsage, cli.StatusEnded)}
	for pattern, text := range map[string]string{
		`(?m)^RestartPreventExitStatus=(.*)`: service,
		`operator: In values: \[(.*)\]`:      strings.ReplaceAll(job, ",", ""),
	} {
		if got := captures(pattern, text); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", pattern, got, want)
		}
	}
}

// joinedBank sets up a bank with init and join, and returns its configuration file's path.
func joinedBank(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	in := func(party, file string) string { return filepath.Join(dir, party, file) }
	run := func(args ...string) string {
		got := clitest.Run(t, args...)
		if got.Status != cli.StatusOK {
			t.Fatal(got)
		}
		return strings.TrimSpace(got.Stdout)
	}
	invite := []string{"invite", "--quiet", "--config", in("op", "config.yaml"), "--server", "tls://127.0.0.1:4222",
		"--session", configsFolder + "/neighbourhood.yaml"}
	for party, role := range map[string]string{"op": "operator", "alice": "member", "bob": "member", "charlie": "member"} {
		run("init", party, "--dir", in(party, ""), "--role", role)
		invite = append(invite, in(party, party+".pub.yaml"))
	}
	run("join", in("op", "invitation.txt"), "--config", in("alice", "config.yaml"), "--fingerprint", run(invite...))
	return in("alice", "config.yaml")
}

// A bank that crashes must be back before the others continue without it.
func TestGraceOutlastsARestart(t *testing.T) {
	t.Parallel()
	// Kubernetes doubles the delay before a Job's next pod, up to ten minutes. No manifest can
	// change that.
	delays := map[string]time.Duration{"a Kubernetes Job": 10 * time.Minute}
	for _, unit := range globConfigs(t, "systemd/*.service") {
		delay, err := time.ParseDuration(strings.Replace(submatch(t, unit, `^RestartSec=(.+)`), "min", "m", 1))
		clitest.Check(t, err)
		delays[unit] = delay
	}
	for _, template := range []string{"configs/monthly.yaml", "configs/neighbourhood.yaml", "configs/pilot.yaml"} {
		text := strings.ReplaceAll(readPage(t, template), "MONTH", "2026-12")
		session, err := config.ParseSession(template, []byte(text))
		clitest.Check(t, err)
		for unit, delay := range delays {
			// The restarted party also needs time to read its data and the log.
			if session.Grace < 2*delay {
				t.Errorf("%s has a grace of %v, and %s restarts after %v", template, session.Grace, unit, delay)
			}
		}
	}
}
