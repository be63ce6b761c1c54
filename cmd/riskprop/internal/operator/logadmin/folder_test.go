package logadmin_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/client"
	"riskprop/party/config"
)

// folder is a test's temporary directory. Its methods resolve relative paths against it, including
// paths in command-line flags.
type folder struct {
	t   *testing.T
	dir string
}

func (f folder) path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(f.dir, name)
}

// public returns the path of a party's public file.
func (f folder) public(name string) string { return f.path(name + "/" + name + ".pub.yaml") }

func (f folder) must(err error) {
	f.t.Helper()
	clitest.Check(f.t, err)
}

func (f folder) write(name, text string) {
	f.t.Helper()
	f.must(os.WriteFile(f.path(name), []byte(text), 0o600))
}

// relativePath matches a flag whose value is a relative path.
var relativePath = regexp.MustCompile(`^--((config|consortium|dir|file|from|out)=[^/]|session=.*\.yaml$)`)

// resolveArgs returns a copy of args with the relative paths in --flag=path arguments resolved
// against f.dir. This avoids changing directory, so tests can run in parallel.
func (f folder) resolveArgs(args ...string) []string {
	args = slices.Clone(args)
	for i, arg := range args {
		if relativePath.MatchString(arg) {
			args[i] = strings.Replace(arg, "=", "="+f.dir+"/", 1)
		}
	}
	return args
}

func (f folder) run(args ...string) clitest.Outcome {
	return clitest.Run(f.t, f.resolveArgs(args...)...)
}

func (f folder) mustRun(args ...string) string {
	f.t.Helper()
	return clitest.MustRun(f.t, f.resolveArgs(args...)...)
}

// newConsortium creates a consortium in a temporary folder, with configurations for the operator,
// alice, and n servers on free ports.
func newConsortium(t *testing.T, n int) folder {
	t.Helper()
	f := folder{t, t.TempDir()}
	f.mustRun("init", "operator", "--dir=operator", "--role=operator")
	args := []string{"consortium", f.public("operator")}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		f.mustRun("init", bank, "--dir="+bank)
		args = append(args, f.public(bank))
	}
	f.write("consortium.yaml", f.mustRun(args...))
	port := clitest.FreePorts(t, 3*n)
	out := f.mustRun("server-config", "--consortium=consortium.yaml", "--out=servers", "--dev-ca", fmt.Sprint("--servers=", n),
		fmt.Sprint("--port=", port), fmt.Sprint("--route-port=", port+n), fmt.Sprint("--monitor-port=", port+2*n),
		"--max-store="+clitest.MaxStore)
	addresses := regexp.MustCompile(`servers: \[.*\]`).FindString(out)
	for _, name := range []string{"operator", "alice"} {
		f.write(name+".yaml", fmt.Sprintf("version: 1\nname: %[1]s\nidentity: %[1]s/identity.yaml\n"+
			"consortium: consortium.yaml\n%s\nca: servers/ca.pem\n", name, addresses))
	}
	return f
}

// loadParty loads the named party's configuration and identity.
func (f folder) loadParty(name string) (*config.Party, *config.Identity) {
	t := f.t
	t.Helper()
	p, err := config.Load(f.path(name+".yaml"), config.ParseParty)
	if err != nil {
		t.Fatal(err)
	}
	id, err := config.ReadIdentity(p.Identity, nil)
	if err != nil {
		t.Fatal(err)
	}
	return p, id
}

// openAs opens the log as the named party.
func (f folder) openAs(name string) *jet.Log {
	t := f.t
	t.Helper()
	p, id := f.loadParty(name)
	log, done, err := client.Dial(t.Context(), p, id, ui.NewLogger(io.Discard, false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(done)
	return log
}

// backgroundCommand is a command running in a goroutine. It buffers the command's output until
// waitFor consumes it.
type backgroundCommand struct {
	t     *testing.T
	mu    sync.Mutex
	more  sync.Cond
	text  string
	ended bool
}

// startCommand runs a command in the background. When the test ends, the command is cancelled and
// must exit successfully.
func (f folder) startCommand(args ...string) *backgroundCommand {
	t := f.t
	t.Helper()
	s := &backgroundCommand{t: t}
	s.more.L = &s.mu
	ctx, cancel := context.WithCancel(t.Context())
	status := make(chan int, 1)
	go func() {
		status <- cli.Run(ctx, f.resolveArgs(args...), s, s)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ended = true
		s.more.Broadcast()
	}()
	t.Cleanup(func() {
		cancel()
		if got := <-status; got != cli.StatusOK {
			t.Errorf("%v: status %d: %s", args, got, s.text)
		}
	})
	return s
}

func (s *backgroundCommand) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text += string(p)
	s.more.Broadcast()
	return len(p), nil
}

// waitFor blocks until the command prints text. It consumes the output through text, and returns
// the portion before it.
func (s *backgroundCommand) waitFor(text string) string {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if before, rest, found := strings.Cut(s.text, text); found {
			s.text = rest
			return before
		}
		if s.ended {
			s.t.Fatalf("it ended without %q: %s", text, s.text)
		}
		s.more.Wait()
	}
}
