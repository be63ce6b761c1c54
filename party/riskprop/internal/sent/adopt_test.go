package sent

import (
	"errors"
	"fmt"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
)

func TestAdoptKeepsTheStricterWatermark(t *testing.T) {
	old := store.Bank{Name: "a", State: t.TempDir()}
	c := &config.Party{Name: "a", State: t.TempDir()}
	own := c.Store()
	mark := func(b store.Bank, session, log string, round int) error {
		return store.Watermark{Path: b.Watermark("propagate", session).Path, Log: log, Round: round}.Write()
	}
	if err := errors.Join(
		mark(old, "only", "RISK", 7),
		mark(old, "ahead", "RISK", 7), mark(own, "ahead", "RISK", 2),
		mark(old, "behind", "RISK", 2), mark(own, "behind", "RISK", 7),
		mark(old, "moved", "OTHER", 9), mark(own, "moved", "RISK", 7),
		store.Write(old.Watermark("propagate", "damaged").Path, []byte("?")),
		Adopt(c, &config.Session{ID: "new"}, old.State),
	); err != nil {
		t.Fatal(err)
	}
	for _, session := range []string{"only", "ahead", "behind", "moved"} {
		if w, err := own.Watermark("propagate", session).Read(); err != nil || w.Round != 7 {
			t.Errorf("%s: %+v, %v", session, w, err)
		}
	}
	if Adopt(c, &config.Session{ID: "damaged"}, old.State) == nil {
		t.Error("a session ignores its damaged watermark")
	}
}

func TestAdoptCountsEachRunOnceAndRaisesNoLimit(t *testing.T) {
	one := store.Sent{Covers: "Q4", Session: "one", Log: "RISK", Transcript: "01", MaxRuns: 9}
	oneFromLog := store.Sent{Covers: "Q4", Session: "one", Log: "RISK", MaxRuns: 9}
	two := store.Sent{Covers: "Q4", Session: "two", Log: "RISK", Transcript: "02", MaxRuns: 2}
	type runs = []store.Sent
	for _, test := range []struct {
		old, own runs
		want     string
	}{
		{runs{two, one}, nil, "[two one] 9"},
		{runs{one}, runs{two}, "[two one] 2"},
		{runs{two}, runs{one}, "[one two] 2"},
		{runs{one}, runs{oneFromLog, two}, "[one two] 2"},
	} {
		old := store.Bank{Name: "a", State: t.TempDir()}
		c := &config.Party{Name: "a", State: t.TempDir()}
		for bank, records := range map[store.Bank]runs{old: test.old, c.Store(): test.own} {
			for i, record := range records {
				if err := record.Create(bank.SentFile("Q4", i+1)); err != nil {
					t.Fatal(err)
				}
			}
		}
		for range 2 {
			adoptErr := Adopt(c, new(config.Session), old.State)
			sessions, limit, err := Sessions(c, "Q4")
			if got := fmt.Sprint(sessions, limit); got != test.want || adoptErr != nil || err != nil {
				t.Errorf("got %s, want %s: %v, %v", got, test.want, adoptErr, err)
			}
		}
	}
}
