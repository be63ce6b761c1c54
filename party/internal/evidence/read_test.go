package evidence_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"testing"
	"time"

	"riskprop/bus"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	"riskprop/schema"
)

// countingStore counts the records added under each subject.
type countingStore map[string]int

func (f countingStore) Has(subject string) bool { return f[subject] > 0 }
func (f countingStore) Add(r bus.Record) error  { f[r.Subject]++; return nil }
func part(to string, i int) string              { return fmt.Sprintf("risk.s.keygen.0.%s.bob.%d", to, i) }
func session(r *schema.Roster) []party.Session {
	return []party.Session{{Proto: schema.Keygen, ID: "s", Roster: r}}
}

// logWithHead returns a log containing a head, signed by bob, that lists refs. Only the parts named
// in present are written.
func logWithHead(t *testing.T, refs []schema.Ref, present ...string) (*mem.Store, *schema.Roster) {
	t.Helper()
	var members []schema.Member
	var keys []ed25519.PrivateKey
	for i, name := range []string{"alice", "bob", "charlie"} {
		key := ed25519.NewKeyFromSeed([]byte(fmt.Sprintf("%032d", i)))
		keys = append(keys, key)
		members = append(members, schema.Member{Name: name, Sign: [32]byte(key.Public().(ed25519.PublicKey)), Seal: [32]byte{9, byte(i)}})
	}
	roster, err := schema.NewRoster(members)
	if err != nil {
		t.Fatal(err)
	}
	store := mem.NewStore()
	log := store.Open(nil)
	head := schema.Slot{Session: "s", Proto: schema.Keygen, To: schema.All, From: "bob", Part: schema.HeadPart}
	for _, subject := range append(present, head.Subject()) {
		data := []byte("x")
		if subject == head.Subject() {
			data = schema.SignHead(head, schema.Head{Parts: refs}, keys[1])
		}
		if err := log.Append(t.Context(), subject, data); err != nil {
			t.Fatal(err)
		}
	}
	return store, roster
}

// refs returns n part references for each recipient.
func refs(n int, recipients ...string) (list []schema.Ref) {
	for _, to := range recipients {
		for range n {
			list = append(list, schema.NewRef(to, []byte("x")))
		}
	}
	return list
}

// TestMissingParts checks that a head listing nearly a thousand missing parts causes only a few
// lookups, and that the reader still finds the broadcast parts that exist.
func TestMissingParts(t *testing.T) {
	store, roster := logWithHead(t, refs(330, "alice", "all", "charlie"), part("all", 0), part("all", 1), part("charlie", 0))
	asked := 0
	log := store.Open(func(s mem.Step) error {
		if s.Op == mem.Get && s.Phase == mem.Before {
			asked++
		}
		return nil
	})
	out := make(countingStore)
	reader := evidence.Reader{Log: log, Name: "alice"}
	if err := reader.Read(t.Context(), session(roster), out); err != nil {
		t.Fatal(err)
	}
	if len(out) != 3 || out[part("all", 0)] != 1 || out[part("all", 1)] != 1 || asked > 30 {
		t.Errorf("%d parts were looked for, and %v was found", asked, out)
	}
}

// laggingLog simulates a lagging replica: the first Get of each subject finds nothing.
type laggingLog struct {
	bus.Log
	asked map[string]bool
}

func (l laggingLog) Get(ctx context.Context, subject string) ([]byte, error) {
	if !l.asked[subject] {
		l.asked[subject] = true
		return nil, bus.ErrNone
	}
	return l.Log.Get(ctx, subject)
}

// TestLaggingReplica checks that a reader retries missing parts if Timeout is set.
func TestLaggingReplica(t *testing.T) {
	store, roster := logWithHead(t, refs(2, "all"), part("all", 0), part("all", 1))
	for patience, want := range map[time.Duration]int{0: 1, time.Hour: 3} {
		out := make(countingStore)
		reader := evidence.Reader{Log: laggingLog{store.Open(nil), make(map[string]bool)}, Timeout: patience}
		if err := reader.Read(t.Context(), session(roster), out); err != nil || len(out) != want {
			t.Errorf("%v, %v", out, err)
		}
	}
}
