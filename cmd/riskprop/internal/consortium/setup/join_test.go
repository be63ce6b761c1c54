package setup_test

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// joinLine returns the command line with which party joins the operator's latest invitation.
func (w workspace) joinLine(party string) string {
	return "join op/invitation.txt -c " + party + " --fingerprint " + w.accepted("op").Fingerprint()
}

// files returns the time and content of every file and folder in the workspace.
func (w workspace) files() map[string]string {
	w.Helper()
	files := make(map[string]string)
	clitest.Check(w, filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		clitest.Check(w, err)
		info, err := entry.Info()
		clitest.Check(w, err)
		files[path] = info.ModTime().String()
		if !entry.IsDir() {
			files[path] += w.read(path)
		}
		return nil
	}))
	return files
}

// runReadOnly runs a command line, and checks its exit status and that it changes no file.
func (w workspace) runReadOnly(status int, line string) clitest.Outcome {
	w.Helper()
	before := w.files()
	got := clitest.Run(w, strings.Fields(line)...)
	if got.Status != status {
		w.Fatalf("%s: want status %d, got %+v", line, status, got)
	}
	if !maps.Equal(before, w.files()) {
		w.Fatalf("%s has changed files", line)
	}
	return got
}

// termsToAccept returns the sorted terms for which a JSON report requires --accept.
func (w workspace) termsToAccept(stdout string) string {
	w.Helper()
	var report struct{ Warnings []config.TermWarning }
	clitest.Check(w, json.Unmarshal([]byte(stdout), &report))
	var terms []string
	for _, warning := range report.Warnings {
		if warning.NeedsAccept {
			terms = append(terms, warning.Term)
		}
	}
	slices.Sort(terms)
	return strings.Join(slices.Compact(terms), " ")
}

// replaceIdentity gives party new keys, or with --renew only a new login.
func (w workspace) replaceIdentity(party, flags string) {
	w.Helper()
	w.run(cli.StatusOK, "init "+party+" --dir new "+flags)
	for _, file := range []string{"identity.yaml", party + ".pub.yaml"} {
		clitest.Check(w, os.Rename("new/"+file, party+"/"+file))
	}
}

// newJoinedWorkspace returns a workspace in which bank a has accepted a release of 2 %.
func newJoinedWorkspace(t *testing.T, flags string) workspace {
	w := newWorkspace(t)
	template := w.read("run.yaml")
	w.write("all.yaml", template+"alert_share: 1\n")
	w.write("less.yaml", template+"alert_share: 0.01\n")
	w.write("run.yaml", template+"alert_share: 0.02\n")
	w.start(flags)
	w.run(cli.StatusOK, w.joinLine("a"))
	return w
}

func TestJoinNeedsAccept(t *testing.T) {
	long.Gate(t)
	const shared = "--shared-account --allow-non-tls"
	for name, c := range map[string]struct {
		first    string            // flags of the accepted edition
		prepare  func(w workspace) // runs before the last edition is written
		last     string            // flags of the last edition
		want     string            // terms that need --accept
		noAdvice bool              // whether invite cannot know that the bank needs it
	}{
		"weaker":                  {last: "--session all.yaml", want: "alert_share"},
		"weaker in a later month": {last: "--session all.yaml --from " + month(9), want: "alert_share"},
		"stronger":                {last: "--session less.yaml"},
		"repeat":                  {last: "--repeat " + month(0), want: "max_runs repeat"},
		"leaver":                  {last: "--codes three.yaml" + threeBanks, want: "codes members"},
		"server":                  {last: "--server tls://127.0.0.1:2", want: "servers"},
		"shared account":          {last: "--shared-account", want: "shared_account"},
		"no TLS":                  {last: "--allow-non-tls --server tls://127.0.0.1:1", want: "allow_non_tls"},
		"still shared":            {first: shared, last: "--session less.yaml --from " + month(1)},
		"shared and weaker":       {first: shared, last: "--session all.yaml", want: "alert_share"},
		"skipped edition": {
			prepare: func(w workspace) { w.invite("--session all.yaml") },
			last:    "--log NEXT --from " + month(2), want: "alert_share", noAdvice: true,
		},
		"skipped and undone": {
			prepare: func(w workspace) { w.invite("--session all.yaml") },
			last:    "--session run.yaml",
		},
		"own login": {
			first:   shared,
			prepare: func(w workspace) { w.replaceIdentity("a", "--renew a/identity.yaml") },
			last:    "a/a.pub.yaml",
		},
		"own keys": {
			first:   shared,
			prepare: func(w workspace) { w.replaceIdentity("a", "") },
			last:    "a/a.pub.yaml --from " + month(1), want: "own_keys",
		},
		"another bank's keys": {
			prepare: func(w workspace) { w.replaceIdentity("b", "") },
			last:    "b/b.pub.yaml", want: "keys",
		},
		"operator's login": {
			prepare: func(w workspace) { w.replaceIdentity("op", "--role operator --renew op/identity.yaml") },
			last:    "op/op.pub.yaml", want: "operator",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newJoinedWorkspace(t, c.first)
			if c.prepare != nil {
				c.prepare(w)
			}
			advised := regexp.MustCompile(`--accept\b`).FindString(w.invite(c.last))
			if want := c.want != "" && !c.noAdvice; (advised != "") != want {
				t.Errorf("invite advises %q, want advice: %v", advised, want)
			}
			join := w.joinLine("a")
			if got := w.termsToAccept(w.runReadOnly(cli.StatusOK, join+" --dry-run --json").Stdout); got != c.want {
				t.Fatalf("a dry run needs --accept for %q, want %q", got, c.want)
			}
			w.runReadOnly(cli.StatusOK, join+" --dry-run --accept")
			var recommended string
			if c.want != "" {
				if got := w.termsToAccept(w.runReadOnly(cli.StatusFailed, join+" --json").Stdout); got != c.want {
					t.Errorf("join needs --accept for %q, want %q", got, c.want)
				}
				w.runReadOnly(cli.StatusFailed, join+" --quiet")
				recommended = w.find(w.runReadOnly(cli.StatusFailed, join).Stderr, `error: .*( --\w+)`)
			}
			w.run(cli.StatusOK, join+recommended)
			if w.accepted("a").Digest() != w.accepted("op").Digest() {
				t.Error("the invitation was not accepted")
			}
			w.run(cli.StatusOK, join)            // the flag is needed only once
			w.run(cli.StatusOK, w.joinLine("c")) // a first join needs none
			w.invite("--session less.yaml --from " + month(12))
			w.run(cli.StatusOK, w.joinLine("a")) // nor does a later, harmless edition
		})
	}
}

// A bank that follows the advice of invite needs only one invocation.
func TestInviteAdvisesAccept(t *testing.T) {
	w := newJoinedWorkspace(t, "")
	flag := w.find(w.invite("--session all.yaml"), `riskprop join( --\w+)`)
	w.run(cli.StatusOK, w.joinLine("a")+flag)
	if w.accepted("a").Digest() != w.accepted("op").Digest() {
		t.Error("the invitation was not accepted")
	}
}

// The flag accepts warnings, but overrides no refusal. In particular, a bank that has lost its
// accepted invitation does not count as joining for the first time.
func TestAcceptOverridesNoRefusal(t *testing.T) {
	const accepted = "a/accepted-invitation.txt"
	for name, spoil := range map[string]func(w workspace){
		"older edition": func(w workspace) {
			older := w.read("op/invitation.txt")
			w.invite("--session less.yaml")
			w.run(cli.StatusOK, w.joinLine("a"))
			w.write("op/invitation.txt", older)
			w.write("op/accepted-invitation.txt", older)
		},
		"missing":   func(w workspace) { clitest.Check(w, os.Remove(accepted)) },
		"empty":     func(w workspace) { w.write(accepted, "") },
		"truncated": func(w workspace) { w.write(accepted, w.read(accepted)[:200]) },
		"edited":    func(w workspace) { w.write(accepted, strings.Replace(w.read(accepted), ": 0.02", ": 1", 1)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newJoinedWorkspace(t, "")
			w.invite("--session all.yaml")
			w.run(cli.StatusOK, w.joinLine("a")+" --accept")
			spoil(w)
			w.runReadOnly(cli.StatusFailed, w.joinLine("a"))
			w.runReadOnly(cli.StatusFailed, w.joinLine("a")+" --accept")
		})
	}
}
