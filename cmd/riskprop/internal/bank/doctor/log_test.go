package doctor

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/bus/mem"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// fakeRights grants or denies write and read access regardless of the subject.
type fakeRights struct{ write, read bool }

func (p fakeRights) MayWrite(string) bool { return p.write }
func (p fakeRights) MayRead(string) bool  { return p.read }

// failSteps returns a hook that fails each log operation for which breaks returns true.
func failSteps(breaks func(mem.Step) bool) mem.Hook {
	return func(step mem.Step) error {
		if breaks(step) {
			return testbed.ErrBroken
		}
		return nil
	}
}

// TestLog checks the findings when a log operation fails. want lists the check names, suffixed with
// ! for a warning, !! for a failure or ? for unknown.
func TestLog(t *testing.T) {
	ids, consortium := testbed.KnownIdentities(t)
	own := func(step mem.Step, op mem.Op, phase mem.Phase) bool {
		return step.Op == op && step.Phase == phase && strings.Contains(step.Subject, ".alice.")
	}
	unknown := func(context.Context) (rights, error) { return nil, testbed.ErrBroken }
	only := func(p fakeRights) func(context.Context) (rights, error) {
		return func(context.Context) (rights, error) { return p, nil }
	}
	for name, c := range map[string]struct {
		hook   mem.Hook
		rights func(context.Context) (rights, error)
		want   string
	}{
		"all is in order":        {nil, only(fakeRights{}), "log rights publish read skew? peers!"},
		"everybody may write":    {nil, only(fakeRights{write: true}), "log rights!! publish read skew? peers!"},
		"everybody may read":     {nil, only(fakeRights{read: true}), "log rights!! publish read skew? peers!"},
		"no answer about rights": {nil, unknown, "log rights! publish read skew? peers!"},
		"a full disk": {failSteps(func(step mem.Step) bool { return own(step, mem.Append, mem.Before) }), only(fakeRights{}),
			"log rights publish!! peers!"},
		"no record can be read": {failSteps(func(step mem.Step) bool { return step.Op == mem.Get }), only(fakeRights{}),
			"log!!"},
		"no head is delivered": {failSteps(func(step mem.Step) bool { return step.Op == mem.Deliver }), only(fakeRights{}),
			"log rights publish read!! peers!"},
		"the written record cannot be read": {failSteps(func(step mem.Step) bool { return own(step, mem.Get, mem.After) }), only(fakeRights{}),
			"log rights publish read!! skew? peers!"},
	} {
		stdout := new(bytes.Buffer)
		u := ui.New(stdout, io.Discard, nil)
		checker := &checker{ui: u, logger: zerolog.Nop(), now: time.Now, timeout: 30 * time.Second,
			consortium: consortium, roster: consortium.Roster(), id: ids[0], party: new(config.Party)}
		store := mem.NewStore()
		l, err := newLogCheck(checker, store.Open(c.hook), c.rights)
		if err != nil {
			t.Fatal(err)
		}
		l.checkAll(t.Context())
		marks := map[verdict]string{verdictWarning: "!", verdictFailed: "!!", verdictUnknown: "?"}
		var got []string
		for _, f := range checker.Findings {
			got = append(got, f.Check+marks[f.Verdict])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %s, want %s\n%s", name, strings.Join(got, " "), c.want, stdout)
		}
		if n := len(store.Records()); n > 2 {
			t.Errorf("%s: %d records", name, n)
		}
	}
}

// TestServerGone checks the findings about a server that stops between two checks.
func TestServerGone(t *testing.T) {
	s := newSite(t).start(true)
	s.Configure("alice")
	before, _ := s.check("alice")
	s.Server.Shutdown()
	for _, one := range []struct {
		want  string
		check func(*checker)
	}{
		{"account FAILED", func(c *checker) { c.checkAccount(t.Context(), s.URL) }},
		{"log FAILED", func(c *checker) { c.checkLog(t.Context(), []string{s.URL}) }},
		{"log FAILED", func(c *checker) {
			c.id = s.IDs["oscar"]
			c.party.Name = "oscar"
			c.checkLog(t.Context(), []string{s.URL})
		}},
	} {
		party := *before.party
		c := &checker{ui: before.ui, logger: before.logger, now: before.now, timeout: time.Second,
			consortium: before.consortium, roster: before.roster, id: s.IDs["alice"], party: &party}
		one.check(c)
		if len(c.Findings) != 1 || c.Findings[0].Check+" "+string(c.Findings[0].Verdict) != one.want {
			t.Errorf("%s: %+v", one.want, c.Findings)
		}
	}
}

// TestReplicas checks that doctor warns when a replica is still catching up, as during a rolling
// restart.
func TestReplicas(t *testing.T) {
	c := &checker{ui: ui.New(io.Discard, io.Discard, nil)}
	c.checkReplicas([]jet.StreamState{{Replicas: 3}, {Replicas: 3}})
	if len(c.Findings) > 0 {
		t.Errorf("all servers have everything: %v", c.Findings)
	}
	c.checkReplicas([]jet.StreamState{{Replicas: 3, Behind: 1}, {Replicas: 3}})
	if len(c.Findings) != 1 || c.Findings[0].Verdict != verdictWarning || !strings.Contains(c.Findings[0].Detail, "1 of 2 streams") {
		t.Errorf("one server is behind: %v", c.Findings)
	}
}
