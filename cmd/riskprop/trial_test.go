package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"riskprop/cmd/internal/cluster"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/exampledata"
	"riskprop/party/analysis"
	"riskprop/party/partytest/long"
)

var serverBinary = flag.String("nats-server", "", "binary for a terminal's nats-server, in place of that in go.mod")

// terminal runs shell command lines in a temporary directory, with riskprop and a stock nats-server
// on the PATH.
type terminal struct {
	*testing.T
	dir string
	env []string
}

func newTerminal(t *testing.T, env ...string) *terminal {
	dir := t.TempDir()
	clitest.Check(t, os.Symlink(build(t), filepath.Join(dir, "riskprop")))
	server := *serverBinary
	if server == "" {
		server = clitest.Build(t, clitest.StockServer)
	}
	clitest.Check(t, os.Symlink(server, filepath.Join(dir, "nats-server")))
	return &terminal{t, dir, append(env, "PATH="+dir+":"+os.Getenv("PATH"), "TMPDIR="+dir, "HOME="+dir)}
}

// command returns an unstarted command for line. The process is killed when the test ends.
func (s *terminal) command(line string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(s.Context(), clitest.Timeout)
	cmd := exec.CommandContext(ctx, "bash", "-c", "exec "+line)
	cmd.Dir, cmd.Env = s.dir, s.env
	s.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // fails harmlessly if already waited for or never started
	})
	return cmd
}

func (s *terminal) start(line string) *exec.Cmd {
	cmd := s.command(line)
	cmd.Stderr = s.Output()
	clitest.Check(s, cmd.Start())
	return cmd
}

// run runs line, which must succeed, and returns its combined output.
func (s *terminal) run(line string) string {
	s.Helper()
	out, err := s.command(line).CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// startParty starts a party, and returns when it has completed a few rounds.
func (s *terminal) startParty(line string) *exec.Cmd {
	cmd := s.command(line + " --verbose")
	logs, writer, err := os.Pipe()
	clitest.Check(s, err)
	cmd.Stderr = writer
	clitest.Check(s, cmd.Start())
	clitest.Check(s, writer.Close())
	lines := bufio.NewScanner(logs)
	for rounds := 0; rounds < 5; {
		if !lines.Scan() {
			s.Fatalf("%s has ended after %d rounds", line, rounds)
		}
		if _, ok := cluster.ParseRound(lines.Bytes()); ok {
			rounds++
		}
	}
	go func() {
		defer logs.Close()
		for lines.Scan() {
		}
	}()
	return cmd
}

func (s *terminal) wait(processes ...*exec.Cmd) {
	s.Helper()
	for _, cmd := range processes {
		if err := cmd.Wait(); err != nil {
			s.Fatalf("%v: %v", cmd.Args, err)
		}
	}
}

// runReportCommand runs the first "riskprop request" command shown in an HTML report.
func (s *terminal) runReportCommand(report string) {
	s.Helper()
	page, err := os.ReadFile(filepath.Join(s.dir, report))
	clitest.Check(s, err)
	commands := captures(`<code class="command">(riskprop request [^<]*)</code>`, string(page))
	if len(commands) == 0 {
		s.Fatalf("%s has no command", report)
	}
	s.run(html.UnescapeString(commands[0]))
}

// readmeTrialEnd returns the README's commands that replay the trial and delete its streams. It
// fails the test unless the README gives them in that order.
func readmeTrialEnd(t *testing.T) (replay, teardown string) {
	t.Helper()
	commands := captures(`(\./riskprop (?:replay -c|demo --teardown) [\w/]+)`, readPage(t, "README.md"))
	if len(commands) != 2 || !strings.Contains(commands[0], "replay") || !strings.Contains(commands[1], "--teardown") {
		t.Fatalf("the README has the commands %q, want a replay and then the teardown", commands)
	}
	return commands[0], commands[1]
}

func TestReadmeReplaysBeforeTeardown(t *testing.T) {
	t.Parallel()
	readmeTrialEnd(t)
}

// TestTrialOfTheReadme runs the README's commands on a stock server without authentication. One
// bank is killed, and begins the next attempt from a different directory.
func TestTrialOfTheReadme(t *testing.T) {
	long.Test(t)
	t.Parallel()
	block := codeBlocks(pageSection(t, "README.md", "### Three parties on your NATS server"), "sh")[0]
	lines := captures(`(?m)^([^#&\n]*[^#&\s])`, block)
	if len(lines) != 4 {
		t.Fatalf("the README has the commands %q", lines)
	}
	const server, audit = "nats-server -js -a 127.0.0.1", "riskprop audit -c trial/auditor"
	setup, alice := lines[0], lines[3]
	port := clitest.FreePorts(t, 1)
	s := newTerminal(t, fmt.Sprint("NATS_URL=127.0.0.1:", port))
	s.start(fmt.Sprint(server, " -p ", port))
	next := s.run(setup)
	s.run("riskprop demo --setup second")

	var followed [2]strings.Builder
	var followers []*exec.Cmd
	for i, line := range []string{audit, strings.Replace(audit, "audit ", "replay ", 1)} {
		cmd := s.command(line + " --follow")
		cmd.Stdout = &followed[i]
		clitest.Check(t, cmd.Start())
		followers = append(followers, cmd)
	}
	bob := s.start(lines[1])
	charlie := s.start(lines[2])
	clitest.Check(t, s.startParty(alice).Process.Kill())
	s.run("cp -r trial/alice 'other place'")
	s.run("rm -r trial/alice")
	phases := captures(`(?m)^  (\w+) +\d+ rounds? `, s.run("riskprop party -c 'other place'"))
	// The kill comes during the key generation, so the first attempt ends after its setup.
	if want := "setup setup keygen encryption scores packing comparison opening"; strings.Join(phases, " ") != want {
		t.Errorf("the party has left the phases %q", phases)
	}
	s.wait(append(followers, bob, charlie)...)
	const row = `(?m)^ *(\d+(?:-\d+)?  \S+ .*→.*)$` // a wide range such as 106-107 has no leading space
	rows := captures(row, s.run("riskprop replay -c trial/bob"))
	for i := range followed {
		_, secondAttempt, _ := strings.Cut(followed[i].String(), "trial-try2")
		got := captures(row, secondAttempt)
		if len(rows) < 20 || len(got) < len(rows) || !slices.Equal(got[:len(rows)], rows) {
			t.Errorf("--follow shows\n%s\nand a later replay %q", &followed[i], rows)
		}
	}
	if got := s.run(audit + " --json"); !strings.Contains(got, `"protocol":8,`) ||
		!strings.Contains(got, `"holds":true`) {
		t.Errorf("the audit says %s", got)
	}
	for bank, folder := range map[string]string{"alice": "other place", "bob": "trial/bob",
		"charlie": "trial/charlie"} {
		checkJointDetection(t, bank, filepath.Join(s.dir, folder))
		s.runReportCommand(folder + "/scores/trial/report.html")
	}
	for _, command := range []string{"status", "doctor", "check", "audit --as bob", "audit export --file bob.rplog"} {
		s.run("riskprop " + command + " -c trial/bob")
	}
	s.run("riskprop explain NL-BOB-0001 -c trial/bob")
	replay, teardown := readmeTrialEnd(t)
	s.run(replay)
	if hinted := captures(`(?m)^  (riskprop demo --teardown .*)`, next)[0]; "./"+hinted != teardown {
		t.Errorf("the setup suggests %q, want the README's %q", hinted, teardown)
	}
	for _, deleted := range []string{`"deleted":true`, `"deleted":false`} {
		if got := s.run(teardown + " --json"); !strings.Contains(got, deleted) {
			t.Errorf("%s: got %s, want %s", teardown, got, deleted)
		}
	}
	s.run("riskprop doctor -c second/operator")
}

// checkJointDetection checks that the joint run gave bank a case for a launderer who ranks low on
// the bank's own data.
func checkJointDetection(t *testing.T, bank, folder string) {
	t.Helper()
	r, err := analysis.Read(filepath.Join(folder, "data", bank), filepath.Join(folder, "scores", "trial"))
	clitest.Check(t, err)
	launderers := exampledata.TrialMonth("2026-01").Launderers[bank]
	for _, c := range analysis.NewReport(r, analysis.Options{}).Cases() {
		if first := c.Alerts[0]; first.RankAlone > 50 && slices.Contains(launderers, first.ID) {
			return
		}
	}
	t.Errorf("%s finds no launderer that it would miss alone", bank)
}

func TestDemoReportCommand(t *testing.T) {
	long.Test(t)
	t.Parallel()
	s := newTerminal(t)
	s.run("riskprop demo --key-bits 512")
	s.runReportCommand("scores/bob/report.html")
}

// TestTrialOnACluster runs a trial on three password-protected stock servers, and kills the log's
// leader in the middle of the session.
func TestTrialOnACluster(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const password = "pass-4711"
	port := clitest.FreePorts(t, 6)
	s := newTerminal(t, "NATS_USER=team", "NATS_PASSWORD="+password,
		fmt.Sprintf("NATS_URL=127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d", port, port+1, port+2))
	var servers []*exec.Cmd
	for i := range 3 {
		servers = append(servers, s.start(fmt.Sprintf("nats-server -js -sd store%d -n n%[1]d -a 127.0.0.1 -p %d "+
			"--user team --pass %s --cluster_name c --cluster nats://127.0.0.1:%d "+
			"--routes nats://127.0.0.1:%d,nats://127.0.0.1:%d",
			i, port+i, password, port+3+i, port+3+(i+1)%3, port+3+(i+2)%3)))
	}
	said := s.run("riskprop demo --setup trial --key-bits 512")
	leader, err := strconv.Atoi(captures(`replicas: 3, led by n(\d)`,
		s.run("riskprop log create -v -c trial/operator"))[0])
	clitest.Check(t, err)

	bob, charlie := s.start("riskprop party -c trial/bob"), s.start("riskprop party -c trial/charlie")
	alice := s.startParty("riskprop party -c trial/alice")
	clitest.Check(t, servers[leader].Process.Kill())
	if _, err := os.Stat(filepath.Join(s.dir, "trial/alice/scores/trial")); err == nil {
		t.Fatal("the session has ended before the kill")
	}
	s.wait(alice, bob, charlie)
	said += s.run("riskprop audit -c trial/auditor --verbose")
	said += s.run("riskprop demo --teardown trial")
	checkJointDetection(t, "alice", filepath.Join(s.dir, "trial/alice"))
	if s.command("grep -r "+password+" trial").Run() == nil || strings.Contains(said, password) {
		t.Error("the password is in the trial's folder or in the output")
	}
}
