package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"
	"github.com/rogpeppe/go-internal/testscript"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/ledger"
)

// ensemble is what a script has running, and all that its commands have printed.
type ensemble struct {
	t      testscript.T
	pace   time.Duration // how long it took to make the banks' files, in a process for each
	said   transcript
	shares []string     // of keys, that were in files
	stop   func() error // ends the server; nil: none runs
	reload func() error // has the server read its files again
}

// transcript is an output that several processes share.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (w *transcript) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.Write(p)
}

func (w *transcript) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text.String()
}

type ensembleKey struct{}

func ensembleOf(ts *testscript.TestScript) *ensemble { return ts.Value(ensembleKey{}).(*ensemble) }

// hear keeps what a command has printed, if it must be discreet. Some show accounts to those whose
// data they read.
func (e *ensemble) hear(args []string, texts ...string) {
	if len(args) > 0 && slices.Contains([]string{"plain", "demo", "doctor"}, args[0]) {
		return
	}
	fmt.Fprint(&e.said, strings.Join(texts, ""))
}

// patience is how long a script waits for a process that ends by itself, or that is asked to.
const patience = 2 * time.Minute

// program is the real main, as a process of its own in the script's folder.
func program(ctx context.Context, ts *testscript.TestScript, args ...string) *exec.Cmd {
	path, err := os.Executable()
	ts.Check(err)
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Args[0] = "riskprop" // what makes the test binary the program, see TestMain
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = append(os.Environ(), "TMPDIR="+ts.Getenv("TMPDIR"))
	return cmd
}

// makeBanks: banks makes the files of alice, bob and charlie, of an operator and an auditor, and of
// one server on a free port, SERVER, with the configurations that a consortium begins with.
// SPARE_PORT is free too.
func makeBanks(ts *testscript.TestScript, _ bool, _ []string) {
	start := time.Now()
	free, err := linktest.FreePorts(2)
	ts.Check(err)
	ts.Setenv("SPARE_PORT", strconv.Itoa(free+1))
	port := strconv.Itoa(free)
	ts.Setenv("SERVER", "127.0.0.1:"+port)
	puts := []string{"consortium"}
	for _, name := range []string{"alice", "bob", "charlie", "operator", "auditor"} {
		init := []string{"init", name, "--dir", name}
		if name == "operator" || name == "auditor" {
			init = append(init, "--role", name)
		}
		ts.Check(ts.Exec("riskprop", init...))
		puts = append(puts, name+"/"+name+".pub.yaml")
		text, err := os.ReadFile(filepath.Join(configsFolder, name+".yaml"))
		ts.Check(err)
		text = bytes.ReplaceAll(text, []byte(":4222"), []byte(":"+port))
		text = bytes.ReplaceAll(text, []byte("monitor:"), []byte("# monitor:")) // the port is not the test's

		// The releases that TestCompat runs on these files refuse this key.
		text = bytes.ReplaceAll(text, []byte("hub_limit:"), []byte("# hub_limit:"))
		ts.Check(os.WriteFile(ts.MkAbs(name+".yaml"), text, 0o600))
	}
	ts.Check(ts.Exec("riskprop", puts...))
	ts.Check(os.WriteFile(ts.MkAbs("consortium.yaml"), []byte(ts.ReadFile("stdout")), 0o600))
	ts.Check(ts.Exec("riskprop", "server-config", "--consortium", "consortium.yaml", "--out", "nats", "--dev-ca", "--port", port, "--monitor-port", "0"))
	ensembleOf(ts).pace = time.Since(start)
}

// told is an output that passes on every text that it gets.
type told struct {
	all   bytes.Buffer
	texts chan string
}

func (w *told) Write(p []byte) (int, error) {
	w.texts <- string(p)
	return w.all.Write(p)
}

// serve: serve CONF runs a server, which is ready when the next command begins, and ends with the
// script at the latest. ! serve ends it. Either way it must stop in order.
func serve(ts *testscript.TestScript, neg bool, args []string) {
	e := ensembleOf(ts)
	switch {
	case neg && len(args) == 0 && e.stop != nil:
		ts.Check(e.stop())
		return
	case neg || len(args) != 1 || e.stop != nil:
		ts.Fatalf("want serve CONF while no server runs, or ! serve while one does")
	}
	ctx, cancel := context.WithCancel(context.Background())
	conf, old := strings.CutPrefix(args[0], "old:") // see TestCompat
	setMaxStore(ts, conf)
	cmd := program(ctx, ts, "server", "--config", conf)
	if old {
		cmd.Path = ts.Getenv("OLD")
	}
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(os.Interrupt) }, patience
	ended, stdout := make(chan error, 1), &told{texts: make(chan string, 1000)}
	until := func(text string) error {
		for late := time.After(patience); ; {
			select {
			case <-late:
				return fmt.Errorf("the server does not say %q", text)
			case said := <-stdout.texts:
				if strings.Contains(said, text) {
					return nil
				}
			case err := <-ended:
				ended <- err
				return fmt.Errorf("the server has ended without saying %q", text)
			}
		}
	}
	var stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = io.MultiWriter(&e.said, stdout), io.MultiWriter(&e.said, &stderr)
	ts.Check(cmd.Start())
	go func() { ended <- cmd.Wait() }()
	e.stop = func() error {
		e.stop, e.reload = nil, nil
		cancel()
		err := <-ended
		if cmd.ProcessState.ExitCode() != cli.StatusOK || !strings.HasSuffix(stdout.all.String(), "Stopped.\n") {
			return fmt.Errorf("the server: %w: %s%s", err, stdout.all.String(), stderr.String())
		}
		return nil
	}
	ts.Defer(func() {
		if e.stop == nil {
			return
		}
		if err := e.stop(); err != nil { // such as a crash or a data race
			e.t.Fatal(err)
		}
	})
	e.reload = func() error {
		return errors.Join(cmd.Process.Signal(syscall.SIGHUP), until("Reloaded "+conf+" and the certificates."))
	}
	if err := until("Ready on "); err != nil {
		ts.Check(errors.Join(err, e.stop()))
	}
}

// setMaxStore adds [clitest.MaxStore] to a server configuration that has no storage limit.
func setMaxStore(ts *testscript.TestScript, conf string) {
	text, err := os.ReadFile(ts.MkAbs(conf))
	if err != nil || bytes.Contains(text, []byte("max_file_store")) {
		return // the server reports a file that it cannot read
	}
	text = bytes.Replace(text, []byte("store_dir:"), []byte("max_file_store: "+clitest.MaxStore+"\nstore_dir:"), 1)
	ts.Check(os.WriteFile(ts.MkAbs(conf), text, 0o600))
}

// reload has the server read its files again.
func reload(ts *testscript.TestScript, _ bool, _ []string) {
	if ensembleOf(ts).reload == nil {
		ts.Fatalf("no server runs")
	}
	ts.Check(ensembleOf(ts).reload())
}

// take: take STATUS SESSION MEMBER[=SESSION]... lets members take part in a session, at the same
// time, until all have ended, and each with STATUS; what alice has printed is in alice.stdout and
// alice.stderr. Each runs with --json, and logs all that can be logged.
func take(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	type part struct {
		name           string
		cmd            *exec.Cmd
		stdout, stderr bytes.Buffer
		err            error
	}
	var parts []*part
	for _, arg := range args[2:] {
		arg, old := strings.CutPrefix(arg, "old:") // see TestCompat
		name, session, differs := strings.Cut(arg, "=")
		if !differs {
			session = args[1]
		}
		p := &part{name: name, cmd: program(ctx, ts, "--verbose", "party", "--json", "--config", name+".yaml", "--session", session)}
		if old {
			p.cmd.Path = ts.Getenv("OLD")
		}
		p.cmd.Stdout, p.cmd.Stderr = &p.stdout, &p.stderr
		parts = append(parts, p)
	}
	var all sync.WaitGroup
	for _, p := range parts {
		all.Go(func() { p.err = p.cmd.Run() })
	}
	all.Wait()
	for _, p := range parts {
		for name, text := range map[string]string{p.name + ".stdout": p.stdout.String(), p.name + ".stderr": p.stderr.String()} {
			ensembleOf(ts).hear(p.cmd.Args[1:], text)
			ts.Check(os.WriteFile(ts.MkAbs(name), []byte(text), 0o600))
		}
		ts.Logf("%s: %s%s", p.name, p.stdout.String(), lastLine(p.stderr.String()))
	}
	for _, p := range parts {
		if err := clitest.Exited(p.err, p.stderr.String(), want); err != nil {
			ts.Fatalf("%s: %v: %s", p.name, err, p.stderr.String())
		}
	}
}

// lastLine is where the error of a run is.
func lastLine(text string) string {
	lines := strings.SplitAfter(strings.TrimSuffix(text, "\n"), "\n")
	return lines[len(lines)-1]
}

// due: due SECONDS FILE gives a session's file a deadline so many seconds from now, and more on a
// slow machine: the parties begin in time.
func due(ts *testscript.TestScript, _ bool, args []string) {
	seconds, err := strconv.Atoi(args[0])
	ts.Check(err)
	line := "deadline: " + time.Now().Add(time.Duration(seconds)*time.Second+2*ensembleOf(ts).pace).UTC().Format(time.RFC3339) + "\n"
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(ts.ReadFile(args[1])+line), 0o600))
}

// quicken: quicken FILE makes a share's file one that is opened without the work that keeps off
// those who guess: with the same passphrase, which is in the file of that name.
func quicken(ts *testscript.TestScript, _ bool, args []string) {
	passphrase, _, _ := strings.Cut(ts.ReadFile("passphrase"), "\n")
	identity, err := age.NewScryptIdentity(passphrase)
	ts.Check(err)
	recipient, err := age.NewScryptRecipient(passphrase)
	ts.Check(err)
	recipient.SetWorkFactor(4)
	slow, err := age.Decrypt(armor.NewReader(strings.NewReader(ts.ReadFile(args[0]))), identity)
	ts.Check(err)
	text, err := io.ReadAll(slow)
	ts.Check(err)
	_, share, _ := strings.Cut(string(text), "\nshare: ")
	ensembleOf(ts).shares = append(ensembleOf(ts).shares, strings.TrimSpace(share))
	var file bytes.Buffer
	armored := armor.NewWriter(&file)
	quick, err := age.Encrypt(armored, recipient)
	ts.Check(err)
	_, err = quick.Write(text)
	ts.Check(errors.Join(err, quick.Close(), armored.Close()))
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), file.Bytes(), 0o600))
}

// discreet: discreet N checks that of N secrets of the banks or more none is in what the script's
// commands have printed: seeds, account ids, scores as they came and as they went, passphrases,
// shares of keys.
func discreet(ts *testscript.TestScript, _ bool, args []string) {
	least, err := strconv.Atoi(args[0])
	ts.Check(err)
	secrets := slices.Concat(seeds(ts), numbers(ts), ensembleOf(ts).shares)
	said := ensembleOf(ts).said.String()
	if len(secrets) < least || said == "" {
		ts.Fatalf("only %d secrets to look for, in %d bytes", len(secrets), len(said))
	}
	for _, secret := range secrets {
		if len(secret) < 5 {
			ts.Fatalf("%q is too short to be told from what is none", secret)
		}
		if at := strings.Index(said, secret); at >= 0 {
			ts.Fatalf("%q was printed or logged: ...%.200s", secret, said[max(at-100, 0):])
		}
	}
}

// found are the texts of the files of a pattern.
func found(ts *testscript.TestScript, pattern string) map[string]string {
	paths, err := filepath.Glob(ts.MkAbs(pattern))
	ts.Check(err)
	texts := make(map[string]string)
	for _, path := range paths {
		texts[path] = ts.ReadFile(path)
	}
	return texts
}

// seeds are those of all identities, and the passphrases.
func seeds(ts *testscript.TestScript) (secrets []string) {
	for _, text := range found(ts, "*/identity.yaml") {
		_, seed, _ := strings.Cut(text, "seed: ")
		secrets = append(secrets, strings.TrimSpace(seed))
	}
	for _, text := range found(ts, "*passphrase*") {
		secrets = append(secrets, strings.TrimSpace(text))
	}
	return secrets
}

// numbers are the accounts and their scores.
func numbers(ts *testscript.TestScript) (secrets []string) {
	for _, text := range found(ts, "data/*/accounts.csv") {
		for _, line := range strings.Fields(text)[1:] {
			secrets = append(secrets, strings.Split(line, ",")...)
		}
	}
	for path, text := range found(ts, "scores/*/*/scores.csv") {
		scores, err := ledger.ParseScores(ledger.File{Name: path, Data: []byte(text)})
		ts.Check(err)
		for _, score := range scores {
			secrets = append(secrets, fmt.Sprintf("%.12f", score.Final)[:10]) // however many digits are shown
		}
	}
	return secrets
}
