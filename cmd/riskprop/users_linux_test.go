package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"riskprop/cmd/riskprop/internal/bank/doctor"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
)

// These users and groups need not exist.
const (
	serviceUser, investigatorUser    = 65532, 61001
	engineerUser, secondEngineerUser = 62001, 62002
	investigators, engineers         = 61000, 62000
)

// host is a folder in which scripts run as several users.
type host struct {
	*testing.T
	dir       string
	manyUsers bool // whether this process can act as other users; if not, all scripts run as the caller
}

// newHost returns an empty host. It skips the test if one of the tools is missing.
func newHost(t *testing.T, tools ...string) *host {
	for _, tool := range tools {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	clitest.Check(t, err)
	clitest.Check(t, os.Chmod(filepath.Dir(dir), 0o755))
	clitest.Check(t, os.Chmod(dir, 0o755))
	h := &host{T: t, dir: dir, manyUsers: true}
	h.manyUsers = os.Geteuid() == 0 && h.command(serviceUser, "true").Run() == nil // fails in a user namespace
	return h
}

func (h *host) command(uid uint32, script string) *exec.Cmd {
	cmd := exec.CommandContext(h.Context(), "sh", "-ec", "umask 022\n"+script)
	cmd.Dir = h.dir
	cmd.Env = append(os.Environ(), "HOME="+h.dir, "PATH="+h.dir+":"+os.Getenv("PATH"))
	if h.manyUsers && uid != 0 {
		group := uint32(engineers)
		if uid == investigatorUser {
			group = investigators
		}
		credential := &syscall.Credential{Uid: uid, Gid: uid, Groups: []uint32{group}}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: credential}
	}
	return cmd
}

// run runs script as the user uid.
func (h *host) run(uid uint32, script string) clitest.Outcome {
	var stdout, stderr strings.Builder
	cmd := h.command(uid, script)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		h.Fatal(err)
	}
	return clitest.Outcome{Status: cmd.ProcessState.ExitCode(), Stdout: stdout.String(), Stderr: stderr.String()}
}

// must is like run, but the script must succeed.
func (h *host) must(uid uint32, script string) clitest.Outcome {
	h.Helper()
	got := h.run(uid, script)
	if got.Status != 0 {
		h.Fatalf("%s: %+v", script, got)
	}
	return got
}

// fakeKubectl stands in for "kubectl exec" and "kubectl cp". Like the latter, cp nests a folder in
// an existing one.
const fakeKubectl = `#!/bin/sh
case $1 in
exec) shift 3; cd exports; exec "$@" ;;
cp) exec cp -r "$2" ".${3#*:}" ;;
esac
exit 2
`

// TestDeliveryRecipes runs the manual's commands for delivering and replacing an export.
func TestDeliveryRecipes(t *testing.T) {
	t.Parallel()
	blocks := codeBlocks(readPage(t, "docs/services.md"), "sh")
	for _, c := range []struct {
		name, marker  string // marker occurs in both recipes, and in no other block
		first, second uint32
	}{
		{"systemd", "~/payments.csv", engineerUser, secondEngineerUser},
		{"Kubernetes", ":/exports/new", engineerUser, engineerUser},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := newHost(t, "id", "install", "mktemp")
			var recipes []string
			for _, block := range blocks {
				if strings.Contains(block, c.marker) {
					block = strings.ReplaceAll(block, "/srv/riskprop-exports", `"$HOME/exports"`)
					recipes = append(recipes, "set +e\n"+block) // a terminal's shell continues after a failure
				}
			}
			if len(recipes) != 2 {
				t.Fatalf("recipes: %q", recipes)
			}
			deliver, replace := recipes[0], recipes[1]
			h.must(0, "cat >kubectl <<'END'\n"+fakeKubectl+"END\nchmod 755 kubectl; mkdir exports")
			if h.manyUsers {
				h.must(0, fmt.Sprintf("chgrp %d exports; chmod 2770 exports", engineers))
			}
			// step supplies an export with the given text, if any, and runs a recipe.
			step := func(uid uint32, recipe, text string, succeeds bool, want string) {
				t.Helper()
				h.must(0, "rm -rf payments.csv 2026-11")
				if text != "" {
					h.must(0, "mkdir 2026-11; echo "+text+" >payments.csv; cp payments.csv 2026-11")
				}
				got := h.run(uid, recipe)
				content := h.must(0, "grep -r '' exports/2026-11").Stdout
				if (got.Status == 0) != succeeds || content != "exports/2026-11/payments.csv:"+want+"\n" {
					t.Fatalf("export %q: %+v left %q", text, got, content)
				}
			}
			const abort = `for new in exports/new exports/new-$(id -u); do mkdir -p $new; echo x >$new/stale.csv; done`
			h.must(c.first, abort)
			step(c.first, deliver, "wrong", true, "wrong")
			step(c.first, deliver, "again", false, "wrong")
			step(c.second, deliver, "again", false, "wrong")
			step(c.second, replace, "", false, "wrong")
			h.must(c.first, abort)
			step(c.second, replace, "right", true, "right")
			step(c.first, replace, "final", true, "final")
			h.must(0, "test ! -e exports/old*")
		})
	}
}

// newBankHost returns a host on which the service's user owns the bank's folder, alice. The bank
// has joined, and reads root's file passphrase through its group. No server runs.
func newBankHost(t *testing.T) *host {
	h := newHost(t, "chown", "chgrp", "setpriv", "install", "realpath", "stat")
	if !h.manyUsers {
		t.Skip("needs root")
	}
	h.must(0, fmt.Sprintf(`install %q riskprop
		install -m 600 /dev/null passphrase
		echo 'correct horse battery staple' >passphrase
		for bank in alice bob charlie; do riskprop init $bank; done
		riskprop init op --role operator
		riskprop invite -c op --server tls://127.0.0.1:1 --session %q -q */*.pub.yaml >fingerprint
		riskprop join op/invitation.txt -c alice --fingerprint "$(cat fingerprint)"
		echo "passphrase_file: $PWD/passphrase" >>alice/config.yaml
		chown -R %d:%[3]d alice
		chgrp %[3]d passphrase
		chmod 640 passphrase`,
		build(t), filepath.Join(moduleRoot(t), "configs/neighbourhood.yaml"), serviceUser))
	return h
}

// giveStaffAccess runs access.sh, and adds an engineer's export and an investigator's private file.
func (h *host) giveStaffAccess() {
	h.must(0, fmt.Sprintf("umask 027; %q alice exports %d %d; install -m 600 -o %d /dev/null alice/notes",
		filepath.Join(moduleRoot(h.T), "configs/systemd/access.sh"), investigators, engineers, investigatorUser))
	h.must(engineerUser, "mkdir -m 770 exports/2026-11; install -m 640 /dev/null exports/2026-11/payments.csv")
}

// findings runs doctor as the user uid. It returns the details and the remedies of the warnings
// and failures of the given checks.
func (h *host) findings(uid uint32, checks ...string) (details string, remedies []string) {
	h.Helper()
	var report doctor.Report
	got := h.run(uid, "riskprop doctor -c alice --json")
	if err := json.Unmarshal([]byte(got.Stdout), &report); err != nil {
		h.Fatalf("%v: %+v", err, got)
	}
	for _, f := range report.Findings {
		if slices.Contains(checks, f.Check) && f.Remedy != "" {
			details += f.Detail + "\n"
			remedies = append(remedies, f.Remedy)
		}
	}
	return details, remedies
}

// advice returns the part of text that matches the only group of pattern.
func (h *host) advice(pattern, text string) string {
	h.Helper()
	found := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if found == nil {
		h.Fatalf("no %q in %q", pattern, text)
	}
	return found[1]
}

const rootWarning = "belongs to the user"

func TestRootIsWarnedBeforeItWrites(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newBankHost(t)
	const join = `join op/invitation.txt --fingerprint "$(cat fingerprint)" -c `
	for command, warns := range map[string]bool{
		join + "alice":                             true,
		"forget -c alice --hold 2020-01":           true,
		"forget -c alice --before 2020-01 --yes":   true,
		"monthly -c alice --dry-run":               true,
		"log retire OLD -c alice":                  true,
		"report -c alice --month last":             true,
		"report --scores alice/scores/run":         true,
		"alone --data none --out alice/scores/new": true,
		"init dave --dir alice":                    true,
		join + "bob":                               false,
		"forget -c alice --before 2020-01":         false,
		"doctor -c alice":                          false,
		"status -c alice":                          false,
		"explain x -c alice --month last":          false,
		"report -c alice --month last --out new":   false,
	} {
		got := h.run(0, "riskprop "+command)
		first, rest, _ := strings.Cut(got.Stderr, "\n")
		misplaced := strings.Contains(rest+got.Stdout, rootWarning)
		if strings.Contains(first, rootWarning) != warns || misplaced || got.Status == cli.StatusUsage {
			t.Errorf("%s: %+v", command, got)
		}
	}
	var line struct{ Level, Message string }
	first, _, _ := strings.Cut(h.run(0, "riskprop monthly -c alice --json-logs").Stderr, "\n")
	err := json.Unmarshal([]byte(first), &line)
	if err != nil || line.Level != "warn" || !strings.Contains(line.Message, rootWarning) {
		t.Errorf("%v: %s", err, first)
	}
}

// TestRootsFilesAreRepaired follows the advice of the warning, and that of doctor.
func TestRootsFilesAreRepaired(t *testing.T) {
	long.Test(t)
	t.Parallel()
	for adviser, uid := range map[string]uint32{"warning": 0, "root's doctor": 0, "service's doctor": serviceUser} {
		for _, staff := range []bool{false, true} {
			t.Run(fmt.Sprint(adviser, ", staff: ", staff), func(t *testing.T) {
				h := newBankHost(t)
				if staff {
					h.giveStaffAccess()
				}
				// The repair must leave a secret that root shares with the service.
				h.must(0, "mv passphrase alice; ln -s alice/passphrase passphrase")
				const owners = "stat -Lc '%n %u %g %a' alice alice/*.yaml alice/notes passphrase exports/*/*"
				before := h.run(0, owners).Stdout
				warning := h.must(0, "riskprop forget -c alice --hold 2020-01").Stderr
				if h.run(serviceUser, "cat alice/*.hold").Status == 0 {
					t.Fatal("the service can read root's file")
				}
				repair := h.advice(`run (chown .*)`, warning)
				if adviser != "warning" {
					details, remedies := h.findings(uid, "access")
					h.advice(`(alice-2020-01\.hold)`, details)
					repair = h.advice(`run (chown .*)`, strings.Join(remedies, "\n"))
				}
				h.must(0, repair)
				h.must(serviceUser, "cat alice/*.hold")
				if staff {
					h.must(investigatorUser, "cat alice/notes alice/labels.csv")
				}
				if after := h.run(0, owners).Stdout; after != before {
					t.Errorf("%s changed\n%s\nto\n%s", repair, before, after)
				}
				for _, uid := range []uint32{0, serviceUser} {
					details, _ := h.findings(uid, "access")
					others := strings.Replace(details, h.dir+"/alice/notes", "", 1)
					if (others != details) != staff || strings.Contains(others, h.dir) {
						t.Errorf("user %d: %s", uid, details)
					}
				}
				runAs := h.advice(`with (.*) riskprop \.\.\.`, warning)
				if got := h.must(0, runAs+" riskprop forget -c alice --lift 2020-01"); got.Stderr != "" {
					t.Error(got.Stderr)
				}
			})
		}
	}
}

func TestRootIsToldToUseRunuser(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newBankHost(t)
	_, err := exec.LookPath("runuser")
	if _, unknown := user.Lookup("nobody"); err != nil || unknown != nil {
		t.Skip(err, unknown)
	}
	warning := h.must(0, "chown -R nobody bob; riskprop init dave --dir bob/dave").Stderr
	h.must(0, h.advice(`run (chown .*)`, warning))
	h.must(0, h.advice(`with (runuser -u nobody .*) riskprop \.\.\.`, warning)+" cat bob/dave/identity.yaml")
}

// TestDoctorsAdviceKeepsAccess makes one mistake at a time, and follows doctor's advice.
func TestDoctorsAdviceKeepsAccess(t *testing.T) {
	long.Test(t)
	t.Parallel()
	h := newBankHost(t)
	h.giveStaffAccess()
	h.must(0, "rm alice/notes")
	healthy := func() {
		t.Helper()
		details, _ := h.findings(serviceUser, "config", "access", "passphrase", "identity", "scores")
		if details != "" {
			t.Fatal(details)
		}
		h.must(investigatorUser, "cat alice/config.yaml; cd alice/scores")
		h.must(secondEngineerUser, "cat exports/2026-11/payments.csv; touch exports/2026-11")
	}
	healthy()

	details, remedies := h.findings(0, "passphrase")
	advice := strings.ReplaceAll(details+remedies[0], h.dir, "") // the folder's name has random digits
	if strings.Contains(advice, "600") {
		t.Errorf("root is advised: %s", advice)
	}
	h.advice(`(?m)^(ok +passphrase)`, h.run(0, h.advice(`, run (.*)`, remedies[0])).Stdout)

	for _, c := range []struct{ mistake, check string }{
		{"chmod 600 passphrase", "access"},
		{"chown 0 alice/config.yaml", "access"},
		{"chmod 700 exports/2026-11", "access"},
		{"chmod 2770 alice", "identity"},
		{"chmod 2755 alice/scores", "scores"},
	} {
		for _, uid := range []uint32{0, serviceUser} {
			h.must(0, c.mistake)
			if uid == 0 && c.check == "identity" { // root cannot read the identity without the passphrase
				continue
			}
			_, remedies := h.findings(uid, c.check)
			if len(remedies) != 1 {
				t.Fatalf("%s, user %d: %q", c.mistake, uid, remedies)
			}
			h.must(0, h.advice(`(ch(?:mod|own|grp) .*)`, remedies[0]))
			healthy()
		}
	}

	for _, uid := range []uint32{0, serviceUser} {
		h.must(0, "chmod 644 passphrase")
		details, _ = h.findings(uid, "passphrase")
		h.must(0, h.advice(`(chgrp \d+)`, details)+" passphrase; "+h.advice(`(chmod \d+)`, details)+" passphrase")
		healthy()
	}

	// A volume on Kubernetes belongs to root and the pod's group.
	h.must(0, fmt.Sprintf("rm alice/.riskprop-group-readable; chown 0:%d alice; chmod 2775 alice", serviceUser))
	_, remedies = h.findings(serviceUser, "identity")
	h.must(0, h.advice(`(chown .*)`, strings.Join(remedies, "\n")))
	if details, _ := h.findings(serviceUser, "identity"); details != "" {
		t.Error(details)
	}
	h.must(serviceUser, "touch alice/new")
}
