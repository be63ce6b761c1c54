package riskprop

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/client"
)

// TestLimitedRuns: with max_runs, sessions that cover the same data do not begin once so many have
// opened scores. One that has begun can be repeated, and other data count apart.
func TestLimitedRuns(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	text, err := os.ReadFile(b.path("run.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	session := func(id, covers string) string {
		b.write(t, id+".yaml", strings.Replace(string(text), "session: run", "session: "+id, 1)+
			fmt.Sprintf("covers: %s\nmax_runs: 2\n", covers))
		return id + ".yaml"
	}
	one, two := session("one", "Q4"), session("two", "Q4")
	b.succeed(t, one)
	b.edit(t, session("failed", "Q4"), "differs.yaml", "mismatch: fail")
	files := b.together("failed.yaml")
	files["charlie"] = "differs.yaml" // ends the session before scores are opened, so it does not count
	for name, a := range b.take(t, t.Context(), files, nil) {
		if a.err == nil {
			t.Errorf("%s has scores of a session that failed", name)
		}
	}
	b.succeed(t, two)
	for name, a := range b.take(t, t.Context(), b.together(session("three", "Q4")), nil) {
		const want = "three covers Q4, as one, two did, and max_runs allows 2 such sessions: each reveals more about the scores of other banks"
		if a.err == nil || a.err.Error() != want {
			t.Errorf("%s: %v", name, a.err)
		}
	}
	b.succeed(t, two)
	b.succeed(t, session("next", "2027-Q1"))
}

// TestRunsThatGoOn: a session that has neither opened scores nor ended counts as well. Otherwise
// any number could be begun at once.
func TestRunsThatGoOn(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	text, err := os.ReadFile(b.path("run.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"begun", "other"} {
		b.write(t, id+".yaml", strings.Replace(string(text), "session: run", "session: "+id, 1)+"covers: Q4\nmax_runs: 1\n")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	b.take(t, ctx, map[string]string{"alice": "begun.yaml", "bob": "begun.yaml"}, nil) // they wait for charlie
	a := b.one(t.Context(), "alice", "other.yaml", nil)
	if a.err == nil || !strings.Contains(a.err.Error(), "other covers Q4, as begun did, and max_runs allows 1") {
		t.Errorf("%v", a.err)
	}
	b.succeed(t, "begun.yaml")
}

// TestKindsOfAnotherBank: a bank is told when another one has left out transactions that it would
// count itself.
func TestKindsOfAnotherBank(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	b.edit(t, "run.yaml", "wages.yaml", "leave_out: [wages]\nmismatch: fail")
	b.data(t, "charlie", "acc-c1,0.3125\n", "id_source,bank_source,id_destination,bank_destination,amount,kind\nacc-b1,bob,acc-c1,charlie,20,wages\n")
	const want = "Transactions with charlie left out because one of the two banks lists them with a kind of leave_out: 1"
	if bob := b.succeed(t, "wages.yaml")["bob"]; !strings.Contains(bob.out, want) {
		t.Errorf("%s", bob.out)
	}
}

// TestDroppedIncome: a party keeps which income the paying bank has not confirmed.
func TestDroppedIncome(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	b.data(t, "charlie", "acc-c1,0.3125\n", "id_source,bank_source,id_destination,bank_destination,amount\nacc-b1,bob,acc-c1,charlie,21\n")
	b.succeed(t, "run.yaml")
	text, err := os.ReadFile(b.path("scores-charlie/run/run.json"))
	if err != nil || !strings.Contains(string(text), "income_not_agreed") {
		t.Errorf("%v\n%s", err, text)
	}
}

// A session whose manifest the log has lost may cover the same data, so max_runs admits no other.
func TestRunsOnADamagedLog(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	b.edit(t, "run.yaml", "run.yaml", "covers: Q4\nmax_runs: 1")
	b.succeed(t, "run.yaml")
	text, err := os.ReadFile(b.path("run.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	b.write(t, "again.yaml", strings.Replace(string(text), "session: run", "session: again", 1))
	b.hook = func(step mem.Step) error {
		if step.Op == mem.Get && bus.Match("risk.run.propagate.0.all.*.0", step.Subject) {
			return bus.ErrNone
		}
		return nil
	}
	before := len(b.store.Records())
	for name, a := range b.take(t, t.Context(), b.together("again.yaml"), nil) {
		if a.err == nil || len(b.store.Records()) != before {
			t.Errorf("%s has begun another session: %v", name, a.err)
		}
	}
}

// A dry run compares the file with what a member has signed who has begun the session already.
func TestDryRunAfterAPeerHasBegun(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	b.succeed(t, "run.yaml")
	b.edit(t, "run.yaml", "other.yaml", "min_sources: 2")
	for session, passes := range map[string]bool{"run.yaml": true, "other.yaml": false} {
		if err := b.dryRun(t, session); (err == nil) != passes || !passes && party.VerdictOf(err).Ended() {
			t.Errorf("%s: %v", session, err)
		}
	}
}

// A member that has signed an abort in place of a manifest has ended the session.
func TestDryRunAfterAnAbort(t *testing.T) {
	b := newBanks(t)
	bob, err := b.open(t.Context(), "bob", "keys.yaml", Hooks{})
	if err != nil {
		t.Fatal(err)
	}
	slot, abort, err := client.Note(bob.Identity, bob.roster(), "keys", "no")
	if err == nil {
		err = b.store.Open(nil).Append(t.Context(), slot.Subject(), abort)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := b.dryRun(t, "keys.yaml"); err == nil || party.VerdictOf(err).Ended() {
		t.Error(err)
	}
}

// A party says at once that its log seems rolled back, and a dry run fails on such a log.
func TestRollbackIsReportedEarly(t *testing.T) {
	b := newBanks(t)
	b.succeed(t, "keys.yaml")
	if err := b.dryRun(t, "keys.yaml"); err != nil {
		t.Fatal(err)
	}
	b.setBack(t, 0)
	if err := b.dryRun(t, "keys.yaml"); err == nil {
		t.Error("the dry run passes")
	}
	warned := errors.New("warned")
	ctx, cancel := context.WithCancelCause(t.Context())
	a := b.one(ctx, "alice", "keys.yaml", func(r *run) {
		r.Progress = func(e Event) {
			if e.Kind == Warning && strings.Contains(e.Text, ".watermark") {
				cancel(warned)
			}
		}
	})
	if !errors.Is(a.err, warned) {
		t.Error(a.err)
	}
}

func (b *banks) dryRun(t *testing.T, session string) error {
	t.Helper()
	r, err := b.open(t.Context(), "alice", session, Hooks{})
	if err == nil {
		err = r.prepare()
	}
	if err != nil {
		t.Fatal(err)
	}
	return r.rehearse(t.Context(), b.store.Open(nil))
}
