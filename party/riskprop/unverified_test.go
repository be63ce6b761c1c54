package riskprop

import (
	"context"
	"encoding/hex"
	"errors"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/errgroup"

	"riskprop/bus/natsserver"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/schema"
)

// These tests check that a bank never sends its first score under an unverified key, or in a
// session of version 4 with alerts.

// isRefusal reports whether err leaves the session as it is, and names the version that starts.
func isRefusal(err error) bool {
	return party.VerdictOf(err) == party.VerdictFailed && regexp.MustCompile(`version:? 5`).MatchString(err.Error())
}

// wantRefusal checks that alice refuses the session in file, writes nothing and counts no run.
func (b *banks) wantRefusal(t *testing.T, file string) {
	t.Helper()
	if a := b.runReading(t, "alice", file); !isRefusal(a.err) {
		t.Errorf("%s: got %v, want a refusal", file, a.err)
	}
	b.wantSent(t, 0)
}

// wantBobsScore checks the result of bob, whom alice pays in two iterations.
func wantBobsScore(t *testing.T, o *Outcome) {
	t.Helper()
	const own, payer, kept = 0.062590817263, 0.875204619537, (1 - 0.5) * (1 - 0.25)
	want := kept*own + (1-kept)*payer
	tolerance := 1e-8
	if o.Result.Run.AlertShare > 0 { // alerts have fewer bits
		tolerance = 1e-6
	}
	if got := o.Result.Accounts[0].Final; !(math.Abs(got-want) <= tolerance) {
		t.Errorf("bob's score is %v, want %v", got, want)
	}
}

// positionBeforeScores returns the number of the first scores round, and the transcript before it.
// The session must have stopped there.
func (b *banks) positionBeforeScores(t *testing.T) (round int, transcript [32]byte) {
	t.Helper()
	r, log := b.prepared(t, "run.yaml"), b.store.Open(nil)
	machine, err := r.bareMachine(t.Context(), log)
	if err != nil {
		t.Fatal(err)
	}
	_, err = node.Run(t.Context(), node.Config{Log: log, Roster: r.roster(), Machine: machine, ReadOnly: true})
	if !errors.Is(err, node.ErrIncomplete) || machine.Name() != firstScores {
		t.Fatalf("the log ends in %s: %v", machine.Name(), err)
	}
	return machine.Position()
}

// recordRuns counts run.yaml as a run at every bank, as a party does just before its first score.
func (b *banks) recordRuns(t *testing.T) {
	t.Helper()
	_, transcript := b.positionBeforeScores(t)
	for _, name := range b.names {
		r, err := b.open(t.Context(), name, "run.yaml", Hooks{})
		if err != nil {
			t.Fatal(err)
		}
		own := r.limit().OwnRun()
		own.Transcript = hex.EncodeToString(transcript[:])
		if err := r.claimRun(own, nil); err != nil {
			t.Fatal(err)
		}
	}
}

func TestUnverifiedSessionDoesNotBegin(t *testing.T) {
	for version := 1; version <= 4; version++ {
		b := newEarlierBanks(t, version)
		records := len(b.store.Records())
		b.wantRefusal(t, "run.yaml")
		if err := b.dryRun(t, "run.yaml"); !isRefusal(err) || len(b.store.Records()) != records {
			t.Errorf("version %d: the dry run wrote %d records: %v", version, len(b.store.Records())-records, err)
		}
	}
	b := newEarlierBanks(t, 1)
	b.rollBack(t, 0)
	b.wantRefusal(t, "keys.yaml")
}

func TestUnverifiedSessionDoesNotResumeBeforeItsScores(t *testing.T) {
	forEarlierVersions(t, func(t *testing.T, b *banks) { b.wantRefusal(t, "run.yaml") })
	for version, round := range map[int]string{2: "accept", 3: "moduli", 4: "moduli"} {
		b := newEarlierBanks(t, version)
		b.runEarlier(t, "run.yaml", before(round))
		b.wantRefusal(t, "run.yaml")
	}
}

// The others' scores do not oblige alice to send hers.
func TestUnverifiedSessionIsRefusedAfterOthersHaveSent(t *testing.T) {
	forEarlierVersions(t, func(t *testing.T, b *banks) {
		b.runEarlier(t, "run.yaml", func(_ string, slot schema.Slot) bool {
			return slot.From == "alice" || isHead(slot)
		})
		b.wantRefusal(t, "run.yaml")
	})
}

// A bank that has used up its run finishes the session, since another run would disclose more.
func TestUnverifiedSessionFinishesOnceItCounts(t *testing.T) {
	long.Gate(t)
	for name, reach := range map[string]func(*testing.T, *banks){
		"run recorded": func(t *testing.T, b *banks) { b.recordRuns(t) },
		"parts sent": func(t *testing.T, b *banks) {
			b.recordRuns(t)
			b.runEarlier(t, "run.yaml", stopsAt(firstScores, isHead))
		},
		"head signed, record lost": func(t *testing.T, b *banks) { b.runEarlier(t, "run.yaml", before("scores.0.1")) },
	} {
		t.Run(name, func(t *testing.T) {
			forEarlierVersions(t, func(t *testing.T, b *banks) {
				reach(t, b)
				if err := b.dryRun(t, "run.yaml"); isRefusal(err) {
					t.Errorf("the dry run refuses: %v", err)
				}
				wantBobsScore(t, &b.succeed(t, "run.yaml")["bob"].run.outcome)
				b.wantSent(t, 1, "run")
			})
		})
	}
}

// The record of a run admits the first score only under the key that the bank had then. A log that
// was rolled back does not obtain one under another key, nor from a bank without the record.
func TestLadderSendsNoFirstScoreAfterARollback(t *testing.T) {
	long.Gate(t)
	b := newEarlierBanks(t, 4)
	b.runEarlier(t, "run.yaml", before(firstScores))
	round, _ := b.positionBeforeScores(t)
	b.runEarlier(t, "run.yaml", before("scores.0.1"))
	b.rollBack(t, round)
	b.wantRefusal(t, "run.yaml")

	firstKey := b.store
	b.rollBack(t, 0)
	b.runEarlier(t, "run.yaml", before(firstScores))
	b.recordRuns(t)
	b.store = firstKey
	if a := b.runReading(t, "alice", "run.yaml"); !isRefusal(a.err) {
		t.Errorf("got %v, want a refusal", a.err)
	}
	b.wantSent(t, 1, "run")
}

// The refusal tells the banks to start a session of version 5. The refused session can never send
// scores, so it must not take that session's place under max_runs.
func TestUnverifiedSessionCountsOnlyWithScores(t *testing.T) {
	forEarlierVersions(t, func(t *testing.T, b *banks) {
		next := b.limitedSession(t, "next", "")
		if !b.admits(t, next, nil) {
			t.Error("a session without scores counts as a run")
		}
		b.runEarlier(t, "run.yaml", stopsAt(firstScores, isHead))
		if b.admits(t, next, nil) {
			t.Error("a session with scores does not count as a run")
		}
	})
}

// Parts are unsigned, so the operator or a member with its login could have written them.
func TestUnsignedPartsDoNotMakeABankSendScores(t *testing.T) {
	forEarlierVersions(t, func(t *testing.T, b *banks) {
		round, _ := b.positionBeforeScores(t)
		for _, to := range []string{"charlie", "bob", "alice"} {
			slot := schema.Slot{Session: "run", Proto: schema.Propagate, Round: round, To: to, From: "alice"}
			if err := b.store.Open(nil).Append(t.Context(), slot.Subject(), []byte("forged")); err != nil {
				t.Fatal(err)
			}
			// She never sends to charlie, so only that part does not collide with one of her own.
			if a := b.runReading(t, "alice", "run.yaml"); a.err == nil || (to == "charlie" && !isRefusal(a.err)) {
				t.Errorf("with a part for %s: got %v, want a refusal", to, a.err)
			}
			b.wantSent(t, 0)
		}
	})
}

func TestUnverifiedScoresAreRecovered(t *testing.T) {
	forEarlierVersions(t, func(t *testing.T, b *banks) {
		b.runEarlier(t, "run.yaml", nil)
		bob := b.runReading(t, "bob", "run.yaml")
		if bob.err != nil {
			t.Fatal(bob.err)
		}
		wantBobsScore(t, &bob.run.outcome)
		b.wantFiles(t, "scores-bob/run", completeResult...)
	})
}

// Bob and charlie disagree on a payment and abort, while alice stops before she has accepted.
func TestAbortedUnverifiedSessionGivesItsVerdict(t *testing.T) {
	for version := 1; version <= 3; version++ {
		b := newEarlierBanks(t, version)
		b.edit(t, "run.yaml", "run.yaml", "mismatch: fail")
		const payments = "charlie/transactions.csv"
		b.write(t, payments, strings.Replace(b.read(t, payments), "acc-b1", "acc-b9", 1))
		err := b.runReducers(t, b.forAll("run.yaml"), func(round string, slot schema.Slot) bool {
			return slot.From == "alice" && (round == "accept" || round == firstScores)
		})
		if !party.VerdictOf(err).Ended() {
			t.Fatalf("version %d: the session has not ended: %v", version, err)
		}
		for _, name := range b.names {
			a := b.runReading(t, name, "run.yaml")
			verdict := a.run.outcome.Verdict
			if verdict != party.VerdictAborted && (verdict != party.VerdictRefused || name == "alice") {
				t.Errorf("version %d: %s has the verdict %s: %v", version, name, verdict, a.err)
			}
		}
		b.wantSent(t, 0)
		// Version 1 has no accept round, in which a party would keep the matching.
		if version > 1 && !strings.Contains(b.read(t, "scores-charlie/run/unmatched.csv"), "acc-b9") {
			t.Errorf("version %d: unmatched.csv omits the payment", version)
		}
	}
}

// A program that leaves Parameters.Version unset finishes and rereads the session that it began
// when the default was version 3, or version 4 even with alerts.
func TestDefaultParametersReopenEarlierVersions(t *testing.T) {
	long.Gate(t)
	t.Run("version 3", func(t *testing.T) { testDefaultParametersReopen(t, 3, 0) })
	t.Run("version 4", func(t *testing.T) { testDefaultParametersReopen(t, 4, 1) })
}

func testDefaultParametersReopen(t *testing.T, version int, alertShare float64) {
	b := newBanks(t)
	b.write(t, "run.yaml", earlierSession(version))
	server, err := natsserver.Start(natsserver.Config{Name: "test", StoreDir: b.path("store")})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Shutdown()
	nc, err := nats.Connect("", nats.InProcessServer(server))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if err := CreateLog(t.Context(), nc, b.prepared(t, "run.yaml").Consortium, "", 0); err != nil {
		t.Fatal(err)
	}
	timeout, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // only ends a failed test
	defer cancel()
	each := func(do func(context.Context, *Party) error) {
		t.Helper()
		group, ctx := errgroup.WithContext(timeout)
		for _, name := range b.names {
			p, err := LoadParty(b.path(name+".yaml"), b.path("run.yaml"))
			if err != nil {
				t.Fatal(err)
			}
			p.Conn, p.Config.Servers, p.Config.SharedAccount = nc, nil, true
			group.Go(func() error { return do(ctx, p) })
		}
		if err := group.Wait(); err != nil {
			t.Fatal(err)
		}
	}

	each(func(ctx context.Context, p *Party) error {
		r, err := p.open(ctx)
		if err != nil {
			return err
		}
		disconnect, err := r.connect(ctx, time.Minute)
		if err != nil {
			return err
		}
		defer disconnect()
		return r.runReducer(ctx, r.log, before("final"))
	})
	for _, finished := range []bool{false, true} {
		var bob *Outcome
		each(func(ctx context.Context, p *Party) (err error) {
			parameters := Parameters{KeyBits: 256, Delta: []float64{0.5, 0.25}, Covers: "Q4", MaxRuns: 1,
				AlertShare: alertShare}
			if p.Session, err = parameters.Session("run", 1); err != nil {
				return err
			}
			outcome, err := p.Run(ctx)
			if p.Config.Name == "bob" {
				bob = outcome
			}
			return err
		})
		wantBobsScore(t, bob)
		if (bob.Records == 0) != finished {
			t.Errorf("finished before: %t, and bob wrote %d records", finished, bob.Records)
		}
		b.wantSent(t, 1, "run")
	}
}
