package headorder_test

import (
	"crypto/ed25519"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/cmd/riskprop/internal/engine/headorder"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/node"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
	"riskprop/party/session"
	"riskprop/schema"
)

// history holds the heads of a key generation and a run in their original order, one millisecond
// apart.
type history struct {
	*testbed.Sessions
	roster *schema.Roster
	heads  []bus.Record
}

// play runs both sessions and returns their history. If late is set, alice and charlie vote to
// continue without bob before his last head arrives.
func play(t *testing.T, late bool) history {
	s := testbed.NewSessions(t)
	s.BeginKeys()
	s.Play(nil)
	s.BeginRun()
	if late {
		s.Until("open")
		s.Play(map[string]int{"bob": 0})
		s.Settle("alice", "charlie")
	}
	s.Play(nil)
	h := history{Sessions: s, roster: s.Consortium.Roster()}
	for _, subject := range s.Log.Order {
		if at := testbed.Epoch().Add(time.Duration(len(h.heads)) * time.Millisecond); bus.Match(bus.Heads, subject) {
			h.heads = append(h.heads, bus.Record{Subject: subject, Data: s.Log.Records[subject], Time: at})
		}
	}
	return h
}

// streams splits heads by sender. The clock of each stream is off by up to skew.
func (h history) streams(heads []bus.Record, random *rand.Rand, skew time.Duration) (streams [][]bus.Record) {
	for _, name := range h.roster.Names() {
		own := slices.DeleteFunc(slices.Clone(heads), func(r bus.Record) bool { return !strings.HasSuffix(r.Subject, "."+name+".head") })
		off := time.Duration(random.Int64N(int64(skew) + 1))
		for i := range own {
			own[i].Time = own[i].Time.Add(off)
		}
		streams = append(streams, own)
	}
	return streams
}

func (h history) check(heads []bus.Record) error {
	order := headorder.New(h.roster)
	for _, r := range heads {
		order.Add(r)
	}
	return order.Check()
}

// replay audits both sessions from a log that holds heads in the given order.
func (h history) replay(heads []bus.Record) error {
	ctx, log := h.T.Context(), mem.NewStore().Open(nil)
	for _, r := range heads {
		if err := log.Append(ctx, r.Subject, r.Data); err != nil {
			return err
		}
	}
	for subject, data := range h.Log.Records {
		if bus.Match(bus.Heads, subject) {
			continue
		}
		if err := log.Append(ctx, subject, data); err != nil {
			return err
		}
	}
	var key *keygen.Done
	for _, named := range []party.Session{{Proto: schema.Keygen, ID: "keys-2026"}, {Proto: schema.Propagate, ID: "run-2026"}} {
		named.Roster = h.roster
		described, err := session.Describe(ctx, log, named)
		if err != nil {
			return err
		}
		machine, err := described.Auditor(key)
		if err != nil {
			return err
		}
		_, err = node.Run(ctx, node.Config{Log: log, Roster: h.roster, Machine: machine, Logger: zerolog.Nop(), ReadOnly: true})
		if err != nil {
			return err
		}
		key, _ = machine.Round().(*keygen.Done)
	}
	return nil
}

func subjects(records []bus.Record) (list []string) {
	for _, r := range records {
		list = append(list, r.Subject)
	}
	return list
}

// A correctly ordered stream passes Check and is not rebuilt, even if it contains duplicates and an
// invalid head.
func TestIntact(t *testing.T) {
	for _, late := range []bool{false, true} {
		h := play(t, late)
		heads := append(h.heads, bus.Record{Subject: "risk.keys-2026.keygen.999.all.bob.head", Data: []byte("noise")})
		streams := h.streams(heads, rand.New(rand.NewPCG(1, 0)), time.Hour)
		common := slices.Concat(heads, streams[2], streams[0])
		if err := h.check(common); err != nil || headorder.Rebuild([]*schema.Roster{h.roster}, common, streams) != nil {
			t.Errorf("late %t: rebuilt, or %v", late, err)
		}
	}
}

// TestLossAndRefill truncates the common stream and refills some or all of it in a random
// interleaving. Check must reject any order that an auditor rejects, and Rebuild must produce one
// that the auditor accepts, even with skewed clocks.
func TestLossAndRefill(t *testing.T) {
	for _, late := range []bool{false, true} {
		h := play(t, late)
		for seed := range uint64(long.Count(40)) {
			random := rand.New(rand.NewPCG(seed, 0))
			// Odd seeds truncate near the end, often among the votes.
			cut := len(h.heads) - 1 - random.IntN([]int{len(h.heads), 8}[seed%2])
			common, queues := slices.Clone(h.heads[:cut]), h.streams(h.heads[cut:], random, 0)
			for len(common) < len(h.heads) {
				queue := &queues[random.IntN(len(queues))]
				n := random.IntN(len(*queue) + 1)
				common, *queue = append(common, (*queue)[:n]...), (*queue)[n:]
			}
			if checked, replayed := h.check(common), h.replay(common); checked == nil && replayed != nil {
				t.Errorf("late %t, seed %d: Check misses %v", late, seed, replayed)
			}
			common = common[:cut+random.IntN(len(common)-cut)]
			rebuilt := headorder.Rebuild([]*schema.Roster{h.roster}, common, h.streams(h.heads, random, time.Duration(seed%3)*time.Second))
			if len(rebuilt) != len(h.heads) || !slices.Equal(subjects(rebuilt[:cut]), subjects(h.heads[:cut])) {
				t.Fatalf("late %t, seed %d: rebuilt %v", late, seed, subjects(rebuilt))
			}
			if checked, replayed := h.check(rebuilt), h.replay(rebuilt); checked != nil || replayed != nil {
				t.Errorf("late %t, seed %d: %v, %v", late, seed, checked, replayed)
			}
			if !slices.IsSortedFunc(rebuilt, func(a, b bus.Record) int { return a.Time.Compare(b.Time) }) {
				t.Errorf("late %t, seed %d: time goes backwards", late, seed)
			}
		}
	}
}

// Rebuild works with a roster that has since gained a member. That roster verifies the old heads,
// but is not the one hashed into their transcripts.
func TestLargerRoster(t *testing.T) {
	h := play(t, false)
	members := []schema.Member{{Name: "beth", Seal: [32]byte{9}}}
	copy(members[0].Sign[:], ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))[ed25519.SeedSize:])
	for i := range h.roster.Len() {
		members = append(members, h.roster.Member(i))
	}
	larger, err := schema.NewRoster(members)
	if err != nil {
		t.Fatal(err)
	}
	streams := h.streams(h.heads, rand.New(rand.NewPCG(1, 0)), time.Second)
	if err := h.replay(headorder.Rebuild([]*schema.Roster{larger}, slices.Concat(streams...), streams)); err != nil {
		t.Error(err)
	}
}
