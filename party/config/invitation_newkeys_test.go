package config

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"riskprop/party/dates"
)

// WithKeys must change only the given party's keys, regardless of the invitation's rosters,
// thresholds and repeats.
func TestWithKeys(t *testing.T) {
	month := func(i int) string { return dates.AddMonths(dates.Month(time.Now()), i-6) }
	dora := rekeyed(t, testPublic(t, "dora", Member), "new")
	first := firstEdition(t)
	first.From = month(1)
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		editions := []Amendment{first}
		for range 4 {
			c := consortiumWith(t, []string{"alice", "bob", "charlie", "dora", "erin"}[:3+random.IntN(3)]...)
			c.Threshold = 1 + random.IntN(c.Threshold)
			a := Amendment{From: month(1 + random.IntN(6)), Consortium: c}
			if random.IntN(3) == 0 {
				a = Amendment{Repeat: a.From, Consortium: c}
			}
			editions = append(editions, a)
		}
		before, from := buildInvitation(t, editions...), random.IntN(7)
		after, err := before.WithKeys(dora, month(from))
		listed := false
		for i := max(1, from); i < 9; i++ {
			listed = listed || before.terms(month(i)).has("dora")
		}
		if listed != (err == nil) {
			t.Fatalf("seed %d: listed %t: %v", seed, listed, err)
		}
		if !listed {
			continue
		}
		for i := 1; i < 9; i++ {
			old, got := before.terms(month(i)), after.terms(month(i))
			want := old.consortium().Parties()
			if i >= from && old.has("dora") {
				want[3] = dora
			}
			if c := got.consortium(); !slices.Equal(c.Parties(), want) || c.Threshold != old.consortium().Threshold {
				t.Errorf("seed %d: %s has %s", seed, month(i), c.Marshal())
			}
			for name, s := range got {
				if name != consortiumSection && !bytes.Equal(s.data, old[name].data) {
					t.Errorf("seed %d: %s changes in %s", seed, name, month(i))
				}
			}
		}
		if !slices.Equal(before.Repeated(), after.Repeated()) {
			t.Errorf("seed %d: the repeats are %v", seed, after.Repeated())
		}
		if _, err := (Review{Self: dora, Accepted: before, Now: time.Now()}).Check(after); err != nil {
			t.Errorf("seed %d: dora cannot join: %v", seed, err)
		}
		if again, err := after.WithKeys(dora, month(from)); err != nil || again.Digest() != after.Digest() {
			t.Errorf("seed %d: a second call changes more: %v", seed, err)
		}
	}
}

func TestWithKeysRefuses(t *testing.T) {
	v := buildInvitation(t, firstEdition(t))
	bob := testPublic(t, "bob", Member)
	for name, p := range map[string]Public{
		"another role": testPublic(t, "bob", Auditor), "another party's keys": rekeyed(t, bob, "alice"),
	} {
		if _, err := v.WithKeys(p, ""); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
	_, err := v.WithKeys(bob, "March")
	wantError(t, err, "--from")
}

func TestReplacedKeysAreNotReused(t *testing.T) {
	old := testPublic(t, "bob", Member)
	bob, last := rekeyed(t, old, "new"), dates.LastMonth(time.Now())
	v, err := buildInvitation(t, firstEdition(t)).WithKeys(bob, "")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := v.WithKeys(old, ""); err == nil {
		t.Error("the old public file is accepted")
	}
	if v, err = v.Amend(Amendment{Repeat: last}); err != nil {
		t.Fatal(err)
	}
	for i, want := range []Public{bob, old} { // the repeat has the new keys, the first run the old ones
		if got, _ := v.History(last)[i].Consortium.Find("bob"); got != want {
			t.Errorf("terms %d have %v", i, got)
		}
	}
}
