package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
)

const (
	timerFile   = configsFolder + "/systemd/riskprop-party.timer"
	serviceFile = configsFolder + "/systemd/riskprop-party@.service"
)

// The systemd timer fires at boot, and daily from the 5th until the session templates' deadline.
func TestTimerFiresUntilTheDeadline(t *testing.T) {
	t.Parallel()
	submatch(t, timerFile, `^OnBootSec=(.+)`)
	last := submatch(t, timerFile, `^OnCalendar=\*-\*-05\.\.(\d+) 04:00$`)
	for _, template := range []string{"monthly.yaml", "neighbourhood.yaml"} {
		if days := submatch(t, filepath.Join(configsFolder, template), `^deadline: (\d+)d after MONTH`); days != last {
			t.Errorf("%s waits for %s days, and the timer fires until day %s", template, days, last)
		}
	}
}

// unitCommand runs the shell command of a setting in serviceFile, such as ExecCondition, and
// reports whether it succeeded. It expands the command as systemd would, and fakes date to return
// now.
func unitCommand(t *testing.T, dir, setting, instance, now, exitStatus string) bool {
	t.Helper()
	script := submatch(t, serviceFile, `^`+setting+`=-?/bin/sh -c '([^']*)'$`)
	script = strings.NewReplacer("\\\n", " ", "%%", "%", "$$", "$", "%i", instance).Replace(script)
	clock, err := time.Parse("2006-01-02 15:04", now)
	clitest.Check(t, err)
	// Only GNU date has -d, so fake it with a shell function that fills in the format.
	date := `date() { echo "$1" | sed '` + clock.Format("s/^+//; s/%Y/2006/; s/%m/01/; s/%d/02/; s/%H/15/") + `'; }; `
	cmd := exec.Command("/bin/sh", "-c", date+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "EXIT_STATUS="+exitStatus)
	out, err := cmd.CombinedOutput()
	if len(out) > 0 || cmd.ProcessState == nil {
		t.Fatalf("%s: %v: %s", setting, err, out)
	}
	return err == nil
}

// The timer may restart the service until the month's session has ended. Starts are then skipped
// until the 5th of the next month.
func TestServiceStartsUntilTheSessionHasEnded(t *testing.T) {
	t.Parallel()
	monthly, dir := submatch(t, timerFile, `^Unit=riskprop-party@(.+)\.service$`), t.TempDir()
	for _, step := range []struct {
		instance, start, stop, exitStatus string // stop is empty if the start is to be skipped
	}{
		{monthly, "2026-11-01 12:00", "", ""},
		{monthly, "2026-11-05 03:59", "", ""},
		{monthly, "2026-11-05 04:00", "2026-11-08 09:00", "1"}, // interrupted by a shutdown
		{monthly, "2026-11-08 09:05", "2026-11-09 08:00", "KILL"},
		{monthly, "2026-11-09 08:01", "2026-11-10 12:00", "0"},
		{monthly, "2026-11-11 04:00", "", ""},
		{monthly, "2026-11-30 04:00", "", ""},
		{"monthly.yaml@2026-10", "2026-12-01 10:00", "2026-12-01 11:00", "0"},
		{"run-2026-q4.yaml", "2026-12-02 10:00", "2026-12-02 11:00", "0"},
		{"run-2026-q4.yaml", "2026-12-06 10:00", "2026-12-06 11:00", "0"},
		{monthly, "2026-12-22 10:00", "2027-01-02 00:00", "3"}, // runs past the template's deadline
		{monthly, "2027-01-05 04:00", "2027-01-06 00:00", "3"},
		{monthly, "2027-01-06 04:00", "", ""},
	} {
		started := unitCommand(t, dir, "ExecCondition", step.instance, step.start, "")
		if started != (step.stop != "") {
			t.Fatalf("%+v: started: %t", step, started)
		}
		if started {
			unitCommand(t, dir, "ExecStartPre", step.instance, step.start, "")
		}
		unitCommand(t, dir, "ExecStopPost", step.instance, cmp.Or(step.stop, step.start), step.exitStatus)
	}
}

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
	// Kubernetes doubles the delay before a Job's next pod, up to six minutes. No manifest can
	// change that.
	delays := map[string]time.Duration{"a Kubernetes Job": 6 * time.Minute}
	for _, unit := range globConfigs(t, "systemd/*.service") {
		delay, err := time.ParseDuration(strings.Replace(submatch(t, unit, `^RestartSec=(.+)`), "min", "m", 1))
		clitest.Check(t, err)
		delays[unit] = delay
	}
	for _, template := range []string{"configs/monthly.yaml", "configs/neighbourhood.yaml"} {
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
