package status_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// TestStatusOverAServer runs status over TLS as a member, an auditor and an operator, with server
// permissions derived from the consortium's files.
func TestStatusOverAServer(t *testing.T) {
	long.Gate(t)
	c := testbed.NewSite(t).Start(true)
	for name := range c.IDs {
		c.Configure(name)
	}
	const terms = "version: 1\nkind: propagate\nsession: run-2026\n" +
		"key_session: keys-2026\nperiods: 2\niterations: 2\ndelta: 0.5\nrules: reference\n"
	// The command reads the real clock, so a deadline that has not passed must be relative to it.
	c.Write("run.yaml", terms+"deadline: "+time.Now().Add(24*time.Hour).Format(time.RFC3339)+"\n")
	const silent = "\nNobody has sent anything.\nThe key generation keys-2026 is not on the log.\n"
	if got := clitest.Run(t, "status", "--config=alice.yaml", "--session=run.yaml"); got.Status != cli.StatusOK || !strings.HasSuffix(got.Stdout, silent) {
		t.Errorf("%+v", got)
	}
	sessions := testbed.NewSessions(t)
	sessions.BeginKeys()
	sessions.Play(nil)
	sessions.BeginRun()
	sessions.Play(map[string]int{"bob": 2})
	c.Publish(sessions)
	// Use the deadline that the members signed.
	c.Write("run.yaml", terms+"deadline: "+sessions.Run().Deadline.Format(time.RFC3339)+"\n")
	const waiting = "\nWaiting for bob in round 2 (scores.0.1).\nThe round began "
	for _, name := range []string{"alice", "audrey", "oscar"} {
		got := clitest.Run(t, "status", "--config="+name+".yaml", "--session=run.yaml")
		if got.Status != cli.StatusOK || got.Stderr != "" || !strings.Contains(got.Stdout, waiting) {
			t.Errorf("%s: %+v", name, got)
		}
		got = clitest.Run(t, "status", "--config="+name+".yaml", "--session=run.yaml", "--json")
		if got.Status != cli.StatusOK || strings.Contains(got.Stdout, "0001-01-01") || !strings.Contains(got.Stdout, `"state":"running"`) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	c.Configure("bob", "identity: charlie/identity.yaml")
	for _, refused := range [][3]string{
		{"alice", "missing.yaml", "missing.yaml"},
		{"bob", "run.yaml", "holds the identity of charlie"},
	} {
		got := clitest.Run(t, "status", "--config="+refused[0]+".yaml", "--session="+refused[1])
		if got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, refused[2]) || got.Stdout != "" {
			t.Errorf("%v: %+v", refused, got)
		}
	}
	for file, want := range map[string]string{"consortium.yaml": "consortium.yaml", "alice/identity.yaml": "alice/identity.yaml", "ca.pem": "ca.pem"} {
		if err := os.Rename(file, file+".away"); err != nil {
			t.Fatal(err)
		}
		if got := clitest.Run(t, "status", "--config=alice.yaml", "--session=run.yaml"); got.Status != cli.StatusFailed || !strings.Contains(got.Stderr, want) {
			t.Errorf("without %s: %+v", file, got)
		}
		if err := os.Rename(file+".away", file); err != nil {
			t.Fatal(err)
		}
	}
}

// status rejects invalid flags and configuration files before reading the log.
func TestStatusRejectsInvalidInput(t *testing.T) {
	clitest.ChdirTemp(t)
	if err := os.WriteFile("alice.yaml", []byte("version: 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args   []string
		status int
		want   string
	}{
		{[]string{"status"}, cli.StatusUsage, "--config"},
		{[]string{"status", "--config=a", "--session=b", "--watch", "--json"}, cli.StatusUsage, "--watch"},
		{[]string{"status", "--config=missing.yaml", "--session=b"}, cli.StatusFailed, "missing.yaml"},
		{[]string{"status", "--config=alice.yaml", "--session=b"}, cli.StatusFailed, "alice.yaml"},
	} {
		if got := clitest.Run(t, c.args...); got.Status != c.status || !strings.Contains(got.Stderr, c.want) || got.Stdout != "" {
			t.Errorf("%v: %+v", c.args, got)
		}
	}
}
