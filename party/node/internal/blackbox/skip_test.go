package blackbox_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/crypto/fixed"
	"riskprop/exampledata"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/party/node"
	"riskprop/party/node/internal/nodetest"
	"riskprop/party/partytest/long"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// propagation is a fixture that holds a completed session of two periods with two iterations each.
type propagation struct {
	*world
	setups       []propagate.Config
	first, final int // the scores rounds are numbered first to final-1
	records      []bus.Record
	scores       []ledger.Score // bob's final scores
}

func newPropagation(t *testing.T, version uint8) *propagation {
	t.Helper()
	w := newWorld(t)
	keys := []node.Config{w.config(t, 0, nil), w.config(t, 1, nil), w.config(t, 2, nil)}
	if _, errs := nodetest.RunAll(t.Context(), keys); errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	folders, err := exampledata.Random(exampledata.Config{Banks: 3, Accounts: 30, Transactions: 120, Periods: 2, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	manifest := schema.PropagateManifest{Version: version, Session: "run", Roster: w.roster.Digest(), KeySession: "s",
		Key: keys[0].Machine.Round().(*keygen.Done).ID, Periods: 2, Delta: []uint64{fixed.Delta(0.5, 16), fixed.Delta(0.25, 16)},
		ScoreBits: 16, WeightBits: 16, MaxEdges: 1000}
	p := &propagation{world: w, first: propagate.EncryptionRound(manifest)}
	p.final = p.first + int(manifest.Periods)*manifest.Iterations()
	for i, f := range folders {
		l, err := ledgertest.Read(propagate.Rules(manifest), f.Bank, w.roster.Names(),
			ledger.File{Name: "accounts.csv", Data: f.Accounts}, ledger.File{Name: "transactions.csv", Data: f.Transactions})
		if err != nil {
			t.Fatal(err)
		}
		key := keys[i].Machine.Round().(*keygen.Done)
		p.setups = append(p.setups, propagate.Config{Manifest: manifest, Roster: w.roster, Key: key.Key, KeyID: key.ID,
			Share: key.Share, Ledger: l})
	}
	p.store = mem.NewStore()
	p.scores = p.finish(t, p.member(t, 1, nil))
	p.records = p.store.Records()
	return p
}

func (p *propagation) member(t *testing.T, i int, hook mem.Hook) node.Config {
	t.Helper()
	m, err := propagate.NewMachine(p.setups[i], p.ids[i])
	if err != nil {
		t.Fatal(err)
	}
	m.PerPage = 2 // small, so that every head in a scores round overflows into a page
	return node.Config{Log: p.store.Open(hook), Roster: p.roster, Machine: m, Logger: zerolog.Nop()}
}

// finish runs all three members to completion and returns bob's scores.
func (p *propagation) finish(t *testing.T, bob node.Config) []ledger.Score {
	t.Helper()
	_, errs := nodetest.RunAll(t.Context(), []node.Config{p.member(t, 0, nil), bob, p.member(t, 2, nil)})
	if errors.Join(errs...) != nil {
		t.Fatal(errs)
	}
	return bob.Machine.Round().(*propagate.Done).Scores
}

// rollBack resets the log to the first n records of the completed session.
func (p *propagation) rollBack(t *testing.T, n int) {
	t.Helper()
	p.store = mem.NewStore()
	for _, r := range p.records[:n] {
		if err := p.store.Open(nil).Append(t.Context(), r.Subject, r.Data); err != nil {
			t.Fatal(err)
		}
	}
}

func bobsHead(round int) schema.Slot {
	return schema.Slot{Session: "run", Proto: schema.Propagate, Round: round, To: schema.All, From: "bob", Part: schema.HeadPart}
}

func (p *propagation) position(slot schema.Slot) int {
	return slices.IndexFunc(p.records, func(r bus.Record) bool { return r.Subject == slot.Subject() })
}

// recordFetches returns a hook that appends the round number to rounds whenever one of alice's
// parts from a scores round is read.
func (p *propagation) recordFetches(rounds *[]int) mem.Hook {
	return func(step mem.Step) error {
		slot, _ := schema.ParseSubject(step.Subject)
		if step.Op == mem.Get && step.Phase == mem.Before && slot.From == "alice" && slot.Part != schema.HeadPart &&
			p.first <= slot.Round && slot.Round < p.final {
			*rounds = append(*rounds, slot.Round)
		}
		return nil
	}
}

// scoreRoundsFrom returns the numbers of the scores rounds at or after round.
func (p *propagation) scoreRoundsFrom(round int) (rounds []int) {
	for round = max(round, p.first); round < p.final; round++ {
		rounds = append(rounds, round)
	}
	return rounds
}

// A party restarted just before or after writing any head must skip the scores rounds that precede
// its latest head. The session must still produce the same records and result.
func TestRestartSkipsEarlierScores(t *testing.T) {
	for _, version := range []uint8{schema.ManifestVersion1, schema.ManifestVersion2} {
		p := newPropagation(t, version)
		for round := range p.final + 2 {
			for written := range 2 {
				if long.Sampled() && round > 0 && round <= p.final && written != (round+int(version))%2 {
					continue // when sampling, alternate the cases between the two versions
				}
				t.Run(fmt.Sprintf("version %d round %d heads %d", version, round, written), func(t *testing.T) {
					p.rollBack(t, p.position(bobsHead(round))+written)
					var fetched []int
					if scores := p.finish(t, p.member(t, 1, p.recordFetches(&fetched))); !reflect.DeepEqual(scores, p.scores) {
						t.Errorf("scores %v, want %v", scores, p.scores)
					}
					if want := p.scoreRoundsFrom(round - 1 + written); !slices.Equal(fetched, want) {
						t.Errorf("read the rounds %v, want %v", fetched, want)
					}
					for _, r := range p.records[:p.position(bobsHead(p.final+1))+1] {
						if slot, _ := schema.ParseSubject(r.Subject); slot.Round > p.final+1 {
							continue // skip votes
						}
						if data, _ := p.store.Open(nil).Get(t.Context(), r.Subject); !slices.Equal(data, r.Data) {
							t.Errorf("%s differs", r.Subject)
						}
					}
				})
			}
		}
	}
}

func TestReadOnlySkipsNothing(t *testing.T) {
	p := newPropagation(t, schema.ManifestVersion2)
	var fetched []int
	bob := p.member(t, 1, p.recordFetches(&fetched))
	bob.ReadOnly = true
	if _, err := node.Run(t.Context(), bob); err != nil || !slices.Equal(fetched, p.scoreRoundsFrom(0)) {
		t.Errorf("read the rounds %v: %v", fetched, err)
	}
}

// aheadLog answers Get with a record that Tail does not deliver.
type aheadLog struct {
	bus.Log
	bus.Record
}

func (l aheadLog) Get(ctx context.Context, subject string) ([]byte, error) {
	if subject == l.Subject {
		return l.Data, nil
	}
	return l.Log.Get(ctx, subject)
}

// A party that has skipped a round does not have the data to compute its next messages. If another
// instance of it has just written the next head, it must write nothing until Tail delivers that
// head, and then continue.
func TestSkippingPartyAwaitsItsHead(t *testing.T) {
	p := newPropagation(t, schema.ManifestVersion2)
	synctest.Test(t, func(t *testing.T) {
		at := p.position(bobsHead(p.first + 1))
		p.rollBack(t, at)
		appends := 0
		bob := p.member(t, 1, func(step mem.Step) error {
			if step.Op == mem.Append {
				appends++
			}
			return nil
		})
		bob.Log = aheadLog{bob.Log, p.records[at]}
		time.AfterFunc(time.Hour, func() {
			if appends > 0 {
				t.Errorf("bob has written in round %d", p.first+1)
			}
			if err := p.store.Open(nil).Append(t.Context(), p.records[at].Subject, p.records[at].Data); err != nil {
				t.Error(err)
			}
		})
		if scores := p.finish(t, bob); !reflect.DeepEqual(scores, p.scores) {
			t.Errorf("scores %v, want %v", scores, p.scores)
		}
	})
}
