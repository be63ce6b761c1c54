package cli

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

func adviserOf(name string) *adviser {
	args := []string{"riskprop report 2026/", "riskprop status"}
	return &adviser{"my dir", args, func() (string, bool) { return name, name == "op" }}
}

// Exactly the commands that take a party's configuration get the flag, where the parser accepts it.
func TestAdviserKnowsAllCommands(t *testing.T) {
	for _, command := range newParser(new(commandLine)).Model.Leaves(false) {
		text := "run riskprop " + command.Path()
		isConfig := func(f *kong.Flag) bool { return f.Name == "config" && f.Short == 'c' }
		want := slices.ContainsFunc(command.Flags, isConfig) && command.Name != "server"
		completed := []string{adviserOf("alice").complete(text), adviserOf("op").complete(text)}
		if got := slices.Contains(completed, text+" -c 'my dir'") ||
			slices.Contains(completed, text+` -c "my dir"`); got != want {
			t.Errorf("%s: %q", command.Path(), completed)
		}
	}
}

func TestAdviser(t *testing.T) {
	for _, c := range []struct{ user, text string }{ // @ marks the place of the flag
		{"alice", "details omitted: run riskprop monthly@ --month 2026-10 --dry-run"},
		{"alice", "Run riskprop monthly@ to continue.\nOr see riskprop status@\n(riskprop doctor@)"},
		{"alice", "check that the operator has run riskprop log create; if so, run riskprop doctor@"},
		{"alice", "ask the operator to run riskprop doctor, and to keep riskprop log watch running"},
		{"alice", "there is no log RISK: run riskprop log create"},
		{"alice", "run this again after another member has run riskprop doctor"},
		{"alice", "alice  stopped  it must run riskprop monthly@ again\nbob    stopped  it must run riskprop monthly"},
		{"alice", "2026-10 was deleted with riskprop forget, and not created by riskprop monthly"},
		{"alice", "riskprop audit sessions@ lists the sessions, and riskprop status@ --month 2026-10 shows it"},
		{"alice", "run riskprop check --data x, riskprop audit --file y or riskprop report --month last -c z"},
		{"alice", "run riskprop prepare --suggest, or riskprop server; riskprop reports nothing"},
		{"alice", `bob aborted: "a \" run riskprop doctor now": run riskprop doctor@`},
		{"alice", "cannot read exports/riskprop report 1.csv or riskprop report.csv"},
		{"alice", "Wrote riskprop report 2026/report.html: run riskprop report@ again (see riskprop report --help)"},
		{"op", "the operator must run riskprop invite@ --from 2026-10 and riskprop log create@, and all must join"},
		{"op", "ask the operator to run riskprop doctor@, and to keep riskprop log watch@ running"},
		{"op", "each reads its warnings, and only if it agrees runs riskprop join --accept"},
		{"op", "export the keys (riskprop key export); then run riskprop log restore@"},
		{"op", "The log is kept until released by bob with riskprop forget."},
		{"op", "use the file as riskprop invite wrote it"},
	} {
		a := adviserOf(c.user)
		a.file = "dir"
		want := strings.ReplaceAll(c.text, "@", " -c dir")
		if got := a.complete(strings.ReplaceAll(c.text, "@", "")); got != want || a.complete(got) != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestFolderNameCannotStartALine(t *testing.T) {
	a := adviserOf("alice")
	a.file = "a\nok"
	if got := a.complete("run riskprop doctor"); strings.Contains(got, "\n") || !strings.Contains(got, " -c ") {
		t.Errorf("%q", got)
	}
}

// The flag is printed only if the user needs it, and the command then finds the configuration.
func TestAdviceFollowsTheInvocation(t *testing.T) {
	t.Chdir(t.TempDir())
	run := func(line string) string {
		var out strings.Builder
		Run(t.Context(), strings.Fields(line), io.Discard, &out)
		return out.String()
	}
	command := regexp.MustCompile(`(?:with|run) riskprop (join.*)`)
	want := func(line, flag string) {
		t.Helper()
		if text := run(line); !strings.HasSuffix(command.FindString(text), "join"+flag) {
			t.Errorf("%s: %s", line, text)
		}
	}
	const flag = " -c alice/config.yaml"
	want("init alice", flag)
	want("monthly -c alice", flag)
	join := command.FindStringSubmatch(run("monthly -c alice"))[1]
	text := run(join + " missing.txt --fingerprint " + strings.Repeat("0", 32))
	if !strings.Contains(text, "missing.txt") {
		t.Error(text)
	}
	if text := run("audit -c alice"); !strings.Contains(text, "riskprop audit sessions"+flag) {
		t.Errorf("a usage error: %s", text)
	}
	t.Setenv(configVariable, "alice")
	want("monthly", "")
	want("init bob --dir .", "")
}
