package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/certificate"
)

// speaker is a command that runs in this process, with all that it has said and nobody has waited
// for.
type speaker struct {
	t     *testing.T
	mu    sync.Mutex
	more  sync.Cond
	text  string
	ended bool
}

// speak runs a command until the end of the test, when it must end well.
func speak(t *testing.T, args ...string) *speaker {
	t.Helper()
	s := &speaker{t: t}
	s.more.L = &s.mu
	ctx, cancel := context.WithCancel(t.Context())
	status := make(chan int, 1)
	go func() {
		status <- run(ctx, args, s, s)
		s.mu.Lock()
		defer s.mu.Unlock()
		s.ended = true
		s.more.Broadcast()
	}()
	t.Cleanup(func() {
		cancel()
		if got := <-status; got != statusOK {
			t.Errorf("%v: status %d: %s", args, got, s.text)
		}
	})
	return s
}

func (s *speaker) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text += string(p)
	s.more.Broadcast()
	return len(p), nil
}

// until waits until the command says something.
func (s *speaker) until(text string) {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		if _, rest, found := strings.Cut(s.text, text); found {
			s.text = rest
			return
		}
		if s.ended {
			s.t.Fatalf("it ended without %q: %s", text, s.text)
		}
		s.more.Wait()
	}
}

// certify gives the server and the parties new certificates, which begin at a time.
func certify(t *testing.T, begin time.Time) {
	t.Helper()
	ca, pairs, err := certificate.Development([]string{"127.0.0.1"}, begin)
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"ca": ca, "nats-1": pairs[0].Cert, "nats-1-key": pairs[0].Key} {
		if err := os.WriteFile("servers/"+name+".pem", data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// TestRenewal: at SIGHUP a server takes its new certificate, and parties stay connected. One that
// will not do is refused, at SIGHUP as at the start, and the server goes on.
func TestRenewal(t *testing.T) {
	chdirTemp(t)
	makeConsortium(t, 1)
	expired := time.Now().AddDate(-2, 0, 0)
	certify(t, expired)
	if got := runHere(t, "server", "--config=servers/nats-1.conf"); got.status != statusFailed || !strings.Contains(got.stderr, "this certificate will not do: it expired at ") {
		t.Errorf("a server with an expired certificate: %+v", got)
	}
	certify(t, time.Now().AddDate(-1, 0, 10))
	server := speak(t, "server", "--config=servers/nats-1.conf")
	server.until("warning: the certificate for clients: it expires at ")
	server.until("Ready on ")
	mustRun(t, "log", "create", "--config=operator.yaml")
	alice := openAs(t, "alice")
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	hangup := func() {
		if err := self.Signal(syscall.SIGHUP); err != nil {
			t.Fatal(err)
		}
	}
	write := func(round int) {
		if err := alice.Append(t.Context(), fmt.Sprintf("risk.s.keygen.%d.all.alice.head", round), []byte("x")); err != nil {
			t.Error(err)
		}
	}

	certify(t, time.Now())
	hangup()
	server.until("Read servers/nats-1.conf and the certificates again.")
	write(0)
	openAs(t, "alice") // does not trust the old one any more
	authority, err := os.ReadFile("servers/ca.pem")
	if err != nil {
		t.Fatal(err)
	}

	certify(t, expired)
	hangup()
	server.until("the server goes on as before: servers/nats-1.conf: the certificate for clients: this certificate will not do: it expired at ")
	writeTestFile(t, "servers/ca.pem", string(authority))
	write(1)
	openAs(t, "alice")
}
