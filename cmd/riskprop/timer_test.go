package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const (
	timerFile   = configsFolder + "/systemd/riskprop-party.timer"
	serviceFile = configsFolder + "/systemd/riskprop-party@.service"
)

// The timer fires at boot, and on every day until the template's deadline.
func TestTimerFiresUntilTheDeadline(t *testing.T) {
	submatch(t, timerFile, `^OnBootSec=(.+)`)
	last := submatch(t, timerFile, `^OnCalendar=\*-\*-05\.\.(\d+) 04:00$`)
	for _, template := range []string{"monthly.yaml", "neighbourhood.yaml", "version-2.yaml"} {
		if days := submatch(t, filepath.Join(configsFolder, template), `^deadline: (\d+)d after MONTH`); days != last {
			t.Errorf("%s waits for %s days, and the timer fires until day %s", template, days, last)
		}
	}
}

// unitCommand runs the shell command of a setting of the party's service as systemd expands it, at
// a time of the clock, and reports whether it has succeeded.
func unitCommand(t *testing.T, dir, setting, instance, now, exitStatus string) bool {
	t.Helper()
	script := submatch(t, serviceFile, `^`+setting+`=-?/bin/sh -c '([^']*)'$`)
	script = strings.NewReplacer("\\\n", " ", "%%", "%", "$$", "$", "%i", instance).Replace(script)
	cmd := exec.Command("/bin/sh", "-c", fmt.Sprintf(`date() { command date -d %q "$@"; }; %s`, now, script))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "EXIT_STATUS="+exitStatus)
	out, err := cmd.CombinedOutput()
	if len(out) > 0 || cmd.ProcessState == nil {
		t.Fatalf("%s: %v: %s", setting, err, out)
	}
	return err == nil
}

// The timer's instance starts until its session has ended, and then not before the next 5th.
func TestServiceStartsUntilTheSessionHasEnded(t *testing.T) {
	monthly, dir := submatch(t, timerFile, `^Unit=riskprop-party@(.+)\.service$`), t.TempDir()
	for _, step := range []struct {
		instance, start, stop, exitStatus string // stop is empty if the start is to be skipped
	}{
		{monthly, "2026-11-01 12:00", "", ""},
		{monthly, "2026-11-05 03:59", "", ""},
		{monthly, "2026-11-05 04:00", "2026-11-08 09:00", "1"}, // a shutdown
		{monthly, "2026-11-08 09:05", "2026-11-09 08:00", "KILL"},
		{monthly, "2026-11-09 08:01", "2026-11-10 12:00", "0"},
		{monthly, "2026-11-11 04:00", "", ""},
		{monthly, "2026-11-30 04:00", "", ""},
		{"monthly.yaml@2026-10", "2026-12-01 10:00", "2026-12-01 11:00", "0"},
		{"keygen.yaml", "2026-12-02 10:00", "2026-12-02 11:00", "0"},
		{"keygen.yaml", "2026-12-06 10:00", "2026-12-06 11:00", "0"},
		{monthly, "2026-12-22 10:00", "2027-01-02 00:00", "3"}, // a later deadline than the template's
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
		unitCommand(t, dir, "ExecStopPost", step.instance, step.stop, step.exitStatus)
	}
}
