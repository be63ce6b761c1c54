package participate_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/partytest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// withdrawingLog replaces a member's head in one round with an abort that has no code.
type withdrawingLog struct {
	bus.Log
	identity *party.Identity
	round    atomic.Int64 // 0 until the round is known
	stop     func()       // called after the abort
}

func (w *withdrawingLog) Append(ctx context.Context, subject string, data []byte) error {
	slot, err := schema.ParseSubject(subject)
	if err != nil || slot.Part != schema.HeadPart || slot.Round == 0 || int64(slot.Round) != w.round.Load() {
		return w.Log.Append(ctx, subject, data)
	}
	defer w.stop()
	head, err := schema.DecodeHead(data)
	if err != nil {
		return err
	}
	return w.Log.Append(ctx, subject, w.identity.SignAbort(slot, head.Transcript, "my export has changed", "test"))
}

// cheat plays charlie's side of the month's attempt with the given id, once alice and bob are ready
// for it. He sees the challenge, and then either withdraws or sends a false response. cheat returns
// the number of the round respond.
func (l *league) cheat(name, id string, withdraws bool) int {
	l.t.Helper()
	l.await(name, func(_ *month.Fold, v month.View) bool { return v.Session == id && v.OthersReady("charlie") })
	c, log := l.connect("charlie")
	roster := c.Consortium.Roster()
	identity, err := c.Member()
	clitest.Check(l.t, err)
	manifest, err := l.month("charlie", name).Session.Renamed(id).PropagateManifest(c.Consortium, [32]byte{})
	clitest.Check(l.t, err)
	files, err := config.ReadBank(l.path("charlie/data/" + name + "/charlie"))
	clitest.Check(l.t, err)
	books, err := files.Read(propagate.Rules(manifest), "charlie", roster.Names())
	clitest.Check(l.t, err)
	setup := propagate.Config{Manifest: manifest, Roster: roster, Ledger: books}
	first, err := propagate.Start(setup)
	clitest.Check(l.t, err)
	first = partytest.Cheat(first, func(round string, chunk party.Chunk) party.Chunk {
		if round == "respond" {
			chunk.Data = bytes.Clone(chunk.Data)
			chunk.Data[len(chunk.Data)-1] ^= 1
		}
		return chunk
	})
	named := party.Session{Proto: schema.Propagate, ID: id, Roster: roster}
	machine, err := party.NewMachine(named, identity, setup.Input(), first)
	clitest.Check(l.t, err)

	ctx, cancel := context.WithTimeout(l.t.Context(), clitest.Timeout)
	defer cancel()
	withdrawing := &withdrawingLog{Log: log, identity: identity, stop: cancel}
	respond := 0
	observe := func(e node.Event) {
		if e.Kind == node.Began && e.Name == "respond" {
			respond = e.Round
		}
		if withdraws {
			withdrawing.round.Store(int64(respond))
		}
	}
	_, err = node.Run(ctx,
		node.Config{Log: withdrawing, Roster: roster, Machine: machine, Logger: zerolog.Nop(), Observe: observe})
	if err == nil || respond == 0 {
		l.t.Fatalf("charlie ends in round %d (%s): %v", machine.Number(), machine.Name(), err)
	}
	return respond
}

// A member that sends false values, or keeps withdrawing once it has seen the challenge, gets no
// further attempt until a person at each bank has reviewed the abandoned ones.
func TestAbandonedKeysNeedReview(t *testing.T) {
	long.Test(t)
	t.Parallel()
	l := newLeague(t)
	l.serve()
	begin := func(l *league, name string) []*invocation {
		l.export(name, 28, founders()...)
		clitest.MustRun(t, "prepare", "--bank=charlie", "--month", name, "--out", l.path("charlie/data/"+name),
			"--map", l.path("charlie/mapping.yaml"), "--invitation", l.path("operator/invitation.txt"),
			l.path("charlie/exports/"+name))
		return l.startAll(name, "alice", "bob")
	}
	// review checks that both calls stop with the same alarms, also when restarted, and accepts
	// them.
	review := func(l *league, name string, calls []*invocation, alarms int) (view month.View) {
		var outcomes []riskprop.MonthOutcome
		for _, c := range calls {
			outcomes = append(outcomes, c.ends(cli.StatusFailed, "alarm"))
		}
		l.wantNoRecords(func() { outcomes = append(outcomes, l.start("alice", name).ends(cli.StatusFailed, "alarm")) })
		for _, o := range outcomes {
			if len(o.Alarms) != alarms || !slices.Equal(o.Alarms, outcomes[0].Alarms) {
				l.t.Errorf("%s has the alarms %q, want %d like those of alice", o.Party, o.Alarms, alarms)
			}
		}
		l.wantSent(name)
		view = decoded[month.View](l.t, l.runAs("auditor", "status", "--json", "--month", name).Stdout)
		if !view.Review || len(view.Closed) != alarms || view.Banks[0].Awaited || view.Banks[1].Awaited {
			l.t.Fatalf("%+v", view)
		}
		l.remove("charlie/data/" + name) // charlie returns to the unmodified program
		outcomes[2] = l.start("charlie", name).ends(cli.StatusFailed, "alarm")
		for _, o := range outcomes {
			l.start(o.Party, name, "--accept", o.AlarmCode).ends(cli.StatusOK, "accepted")
		}
		return view
	}

	l.step("false values", func(t *testing.T, l *league) {
		const name = "2025-01"
		calls := begin(l, name)
		respond := l.cheat(name, "run-2025-01", false)
		closed := review(l, name, calls, 1).Closed[0]
		if closed.Code != string(party.VerdictUnfit) || closed.KeyRound != respond+1 {
			t.Errorf("%+v, with respond in round %d", closed, respond)
		}
		for _, c := range calls {
			if !strings.Contains(c.stderr, "sent false values") || strings.Contains(c.stderr, "blames") {
				t.Error(c.stderr)
			}
		}
		l.finish("run-2025-01-try2", l.startAll(name, founders()...)...)
		l.wantSessions("*", "run-2025-01", "run-2025-01-try2")
	})

	l.step("withdrawals", func(t *testing.T, l *league) {
		const name = "2025-02"
		calls := begin(l, name)
		var rounds []int
		for _, id := range schema.Attempts("run-2025-02") {
			// A subtest closes its connections, of which the server allows only a few.
			l.step(id, func(_ *testing.T, l *league) { rounds = append(rounds, l.cheat(name, id, true)) })
			if len(rounds) == 1 { // a restart does not reset the count
				calls[0].says("charlie ended " + id).kill()
				calls[0] = l.start("alice", name)
			}
		}
		for i, closed := range review(l, name, calls, 9).Closed {
			alarm := closed.Warning + `. The abort gave the reason "my export has changed"`
			if !strings.Contains(calls[1].stderr, alarm) {
				t.Errorf("the alarm omits the reason: %s", calls[1].stderr)
			}
			if closed.EndedBy != "charlie" || closed.Code != "" || closed.KeyRound != rounds[i] {
				t.Errorf("%+v, want round %d", closed, rounds[i])
			}
		}
		// The ninth abandoned key is also followed by the first pause.
		l.startAll(name, "alice", "bob")
		l.awaitStanding(name, month.Paused, "alice", "bob")
	})
}
