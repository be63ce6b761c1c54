package participate_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger"
	"riskprop/party/riskprop"
)

// leagueTemplate is the default session template. It has no deadline, so months never expire.
const leagueTemplate = "version: 5\nkind: propagate\nsession: run-MONTH\nkey_bits: 256\nperiods: 1\niterations: 1\n" +
	"delta: 0.8\ncovers: MONTH\n"

const leagueMapping = `version: 1
transactions:
  {source: Payer, source_bank: From, destination: Payee, destination_bank: To, amount: Amount, time: Date, kind: Kind}
accounts: {id: Account}
time: {layout: YYYY-MM-DD, period: month}
cash: {in: [cash]}
`

// leagueAccounts is the number of accounts of each bank.
const leagueAccounts = 16

// league is a test consortium set up with "riskprop invite" and "riskprop join". Each party has a
// directory named after it. Commands that re-execute the program run as separate processes.
type league struct {
	t     *testing.T
	dir   string
	banks []string // banks in the generated payments, including non-members
}

// newLeague sets up alice, bob and charlie, passing flags to "riskprop invite". It does not start
// the server.
func newLeague(t *testing.T, flags ...string) *league {
	t.Helper()
	l := newLeagueWith(t, founders(), leagueTemplate, flags...)
	l.banks = append(founders(), "dora")
	return l
}

// newLeagueWith is like newLeague, but uses the given members and template.
func newLeagueWith(t *testing.T, members []string, template string, flags ...string) *league {
	t.Helper()
	l := &league{t, t.TempDir(), members}
	port := clitest.FreePorts(t, 1)
	for _, name := range []string{"operator", "auditor"} {
		clitest.MustRun(t, "init", name, "--dir", l.path(name), "--role", name)
	}
	for _, name := range members {
		clitest.MustRun(t, "init", name, "--dir", l.path(name))
		l.write(name+"/mapping.yaml", leagueMapping)
	}
	clitest.MustRun(t, append([]string{"server-config", "--out", l.path("nats"), "--dev-ca", "--monitor-port=0",
		fmt.Sprint("--port=", port), "--max-store", clitest.MaxStore}, l.publicFiles(members...)...)...)
	l.write("template.yaml", template)
	flags = append(flags, "--session", l.path("template.yaml"), "--ca", l.path("nats/ca.pem"),
		fmt.Sprint("--server=tls://127.0.0.1:", port))
	l.join(l.invite(append(flags, l.roster(members...)...)...), append([]string{"auditor"}, members...)...)
	return l
}

func founders() []string { return []string{"alice", "bob", "charlie"} }

// in returns a copy of l for subtest t.
func (l *league) in(t *testing.T) *league { return &league{t, l.dir, l.banks} }

func (l *league) path(name string) string { return filepath.Join(l.dir, name) }

func (l *league) read(name string) string {
	l.t.Helper()
	return fileText(l.t, l.path(name))
}

// write replaces a file atomically, since a running process may read it.
func (l *league) write(name, text string) {
	l.t.Helper()
	if err := os.MkdirAll(filepath.Dir(l.path(name)), 0o700); err != nil {
		l.t.Fatal(err)
	}
	clitest.Check(l.t, os.WriteFile(l.path("draft"), []byte(text), 0o600))
	clitest.Check(l.t, os.Rename(l.path("draft"), l.path(name)))
}

// edit replaces the first occurrence of old, which the file must contain, with new.
func (l *league) edit(name, old, new string) {
	l.t.Helper()
	text := l.read(name)
	if !strings.Contains(text, old) {
		l.t.Fatalf("%s lacks %q:\n%s", name, old, text)
	}
	l.write(name, strings.Replace(text, old, new, 1))
}

// files returns the modification time and content of each file under folders, skipping missing
// folders.
func (l *league) files(folders ...string) map[string]string {
	found := make(map[string]string)
	for _, folder := range folders {
		_ = filepath.WalkDir(l.path(folder), func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				info, _ := entry.Info()
				found[path] = info.ModTime().String() + fileText(l.t, path)
			}
			return err
		})
	}
	return found
}

// publicFiles returns the public key files of members, the operator and the auditor.
func (l *league) publicFiles(members ...string) (files []string) {
	for _, name := range append([]string{"operator", "auditor"}, members...) {
		files = append(files, l.path(name+"/"+name+".pub.yaml"))
	}
	return files
}

// roster returns the "riskprop invite" arguments for members and their bank codes.
func (l *league) roster(members ...string) []string {
	codes := "version: 1\nzone: Europe/Amsterdam\nbanks:\n"
	for _, name := range members {
		codes += fmt.Sprintf("  %s: %s\n", bicOf(name), name)
	}
	l.write("codes.yaml", codes)
	return append(l.publicFiles(members...), "--codes", l.path("codes.yaml"))
}

// invite issues an invitation and returns its fingerprint.
func (l *league) invite(args ...string) string {
	l.t.Helper()
	text := clitest.MustRun(l.t, append([]string{"invite", "--json", "--config", l.path("operator/config.yaml")}, args...)...)
	return decoded[struct{ Fingerprint string }](l.t, text).Fingerprint
}

// amend issues an invitation that replaces old with new in leagueTemplate, effective from month.
func (l *league) amend(month, old, new string) string {
	l.t.Helper()
	l.write("changed.yaml", strings.Replace(leagueTemplate, old, new, 1))
	return l.invite("--from", month, "--session", l.path("changed.yaml"))
}

func (l *league) join(fingerprint string, names ...string) {
	l.t.Helper()
	for _, name := range names {
		clitest.MustRun(l.t, "join", l.path("operator/invitation.txt"), "--fingerprint", fingerprint,
			"--accept", "--config", l.path(name+"/config.yaml"))
	}
}

// serve starts the server and creates any missing log streams.
func (l *league) serve() (stop func()) {
	l.t.Helper()
	stop = clitest.Serve(l.t, l.path("nats/nats-1.conf"))
	clitest.MustRun(l.t, "log", "create", "--config", l.path("operator/config.yaml"))
	return stop
}

// records returns the number of records on the log, which must be intact.
func (l *league) records() (n int) {
	l.t.Helper()
	text := clitest.MustRun(l.t, "log", "check", "--json", "--config", l.path("operator/config.yaml"))
	for _, stream := range decoded[struct{ Streams []struct{ Messages int } }](l.t, text).Streams {
		n += stream.Messages
	}
	return n
}

func bicOf(bank string) string { return strings.ToUpper(bank + "x")[:4] + "NL2A" }

// accountMark prefixes every account ID and appears nowhere else.
const accountMark = "ACCT-"

func accountOf(bank string, i int) string {
	return fmt.Sprintf("%s%s-%02d", accountMark, bank, i%leagueAccounts)
}

// export writes the banks' CSV files for the first days of month. Payments match across banks, and
// full months are similar enough to raise no alarm.
func (l *league) export(month string, days int, banks ...string) {
	l.t.Helper()
	all := l.banks
	start, _ := time.Parse("2006-01", month)
	for _, bank := range banks {
		random := rand.New(rand.NewPCG(uint64(start.Unix()), 0))
		payments, customers := "Date,Payer,From,Payee,To,Amount,Kind\n", "Account\n"
		for day := range days {
			for i := range len(all) * len(all) {
				from, to := all[i/len(all)], all[i%len(all)]
				payer, bic, kind := accountOf(from, day+i), bicOf(from), "transfer"
				if from == to {
					payer, bic, kind = "", "", "cash"
				}
				row := fmt.Sprintf("%s-%02d,%s,%s,%s,%s,%d,%s\n", month, 1+max(day, day*28/days), payer, bic,
					accountOf(to, day), bicOf(to), 500+random.IntN(500), kind)
				if from == bank || to == bank {
					payments += row
				}
			}
		}
		for i := range leagueAccounts {
			customers += accountOf(bank, i) + "\n"
		}
		l.write(bank+"/exports/"+month+"/payments.csv", payments)
		l.write(bank+"/exports/"+month+"/customers.csv", customers)
	}
}

// reportsOf returns lines of labels.csv for a range of alice's accounts. The date may be empty.
func reportsOf(first, last int, date string) (lines string) {
	for i := first; i <= last; i++ {
		lines += accountOf("alice", i) + ",reported," + date + "\n"
	}
	return lines
}

func (l *league) label(lines string) { l.write("alice/labels.csv", "id,label,date\n"+lines) }

// invocation is a riskprop subprocess, usually "riskprop monthly".
type invocation struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdout bytes.Buffer
	lines  *bufio.Scanner // scans standard error
	stderr string         // standard error read so far
}

// command returns a riskprop command for the named party's directory. Test cleanup kills it if
// necessary.
func (l *league) command(name string, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(l.t.Context(), clitest.Timeout)
	cmd := exec.CommandContext(ctx, "riskprop", args...)
	cmd.Dir = l.path(name)
	l.t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // the test may already have called Wait
	})
	return cmd
}

// start starts "riskprop monthly" for bank.
func (l *league) start(bank, month string, flags ...string) *invocation {
	l.t.Helper()
	return l.launch(bank, append([]string{"monthly", "--json", "--month", month}, flags...)...)
}

// launch starts a riskprop command in bank's directory.
func (l *league) launch(bank string, args ...string) *invocation {
	l.t.Helper()
	c := &invocation{t: l.t, cmd: l.command(bank, args...)}
	c.cmd.Stdout = &c.stdout
	stderr, err := c.cmd.StderrPipe()
	if err == nil {
		err = c.cmd.Start()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	c.lines = bufio.NewScanner(stderr)
	return c
}

// next reads a line of standard error.
func (c *invocation) next() bool {
	more := c.lines.Scan()
	c.stderr += c.lines.Text() + "\n"
	return more
}

// waitsFor blocks until the process reports that it is waiting for bank.
func (c *invocation) waitsFor(bank string) *invocation {
	c.t.Helper()
	for c.next() {
		if line := c.lines.Text(); strings.Contains(line, "Waiting") && strings.Contains(line, bank) {
			return c
		}
	}
	c.t.Fatalf("it does not wait for %s: %s", bank, c.stderr)
	return nil
}

// says blocks until the process prints text to standard error.
func (c *invocation) says(text string) *invocation {
	c.t.Helper()
	for c.next() {
		if strings.Contains(c.lines.Text(), text) {
			return c
		}
	}
	c.t.Fatalf("it does not say %q: %s", text, c.stderr)
	return nil
}

func (c *invocation) wait() error {
	for c.next() {
	}
	return c.cmd.Wait()
}

func (c *invocation) kill() {
	_ = c.cmd.Process.Kill() // the process may already have exited
	_ = c.wait()
}

// ends waits for the process and checks its exit status and reported state.
func (c *invocation) ends(status int, state string) riskprop.MonthOutcome {
	c.t.Helper()
	if err := clitest.Exited(c.wait(), c.stderr, status); err != nil {
		c.t.Fatalf("%s: %v: %s%s", c.cmd.Dir, err, &c.stdout, c.stderr)
	}
	o := decoded[riskprop.MonthOutcome](c.t, c.stdout.String())
	if o.State != state || (o.Reason == "") != (status == cli.StatusOK) {
		c.t.Fatalf("%s: want %s: %s%s", c.cmd.Dir, state, &c.stdout, c.stderr)
	}
	if status == cli.StatusEnded && o.Run != nil && o.LocalReport == "" {
		c.t.Errorf("%s has no local report: %s%s", c.cmd.Dir, &c.stdout, c.stderr)
	}
	return o
}

// runTogether runs month concurrently at banks and returns the first bank's outcome.
func (l *league) runTogether(month string, banks ...string) riskprop.MonthOutcome {
	l.t.Helper()
	var calls []*invocation
	for _, bank := range banks {
		calls = append(calls, l.start(bank, month))
	}
	first := calls[0].ends(cli.StatusOK, "done")
	for _, c := range calls[1:] {
		c.ends(cli.StatusOK, "done")
	}
	return first
}

// month loads bank's month with [riskprop.LoadMonth], for running in-process.
func (l *league) month(bank, month string) *riskprop.Month {
	l.t.Helper()
	m, err := riskprop.LoadMonth(l.path(bank+"/config.yaml"), month)
	if err != nil {
		l.t.Fatal(err)
	}
	return m
}

func decoded[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatalf("%v in %q", err, text)
	}
	return value
}

func fileText(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	clitest.Check(t, err)
	return string(data)
}

// scores returns the rows of a scores.csv.
func (l *league) scores(name string) []ledger.Score {
	l.t.Helper()
	scores, err := ledger.ParseScores(ledger.File{Name: name, Data: []byte(l.read(name))})
	clitest.Check(l.t, err)
	return scores
}
