package sent

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/schema"
)

func TestSentRecordFormat(t *testing.T) {
	dir := t.TempDir()
	const record = `{"version":1,"covers":"2026-11","session":"run","log":"RISK","transcript":"9f","max_runs":3}`
	for _, change := range [][2]string{{}, {record, ""}, {"}", ""}, {":1", ":2"}, {"-11", "-12"}, {":3", ":-3"}} {
		text := strings.Replace(record, change[0], change[1], 1)
		if err := os.WriteFile(filepath.Join(dir, "alice-2026-11-2.sent"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, limit, err := Sessions(&config.Party{Name: "alice", State: dir}, "2026-11")
		if (err == nil) != (text == record) || (err == nil && limit != 3) {
			t.Errorf("%s: %d, %v", text, limit, err)
		}
	}
}

// An earlier run found only on the log is recorded before the new run, which inherits its max_runs.
func TestEarlierRunsAreRecordedFirst(t *testing.T) {
	c := &config.Party{Name: "alice", State: t.TempDir()}
	for range 2 {
		h, err := ReadHistory(c, "Q4", []Run{{Session: "first", MaxRuns: 2}})
		if err == nil {
			err = h.RecordNext(Run{Covers: "Q4", Session: "second"})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	sessions, limit, err := Sessions(c, "Q4")
	if err != nil || limit != 2 || !slices.Equal(sessions, []string{"first", "second"}) {
		t.Errorf("%q, %d, %v", sessions, limit, err)
	}
}

func TestWatermarkNamesItsLog(t *testing.T) {
	member := &client.Client{Config: &config.Party{Name: "alice", State: t.TempDir(), Log: "RISK"}}
	s := &config.Session{Kind: schema.Keygen, ID: "keys"}
	w, err := OpenWatermark(member, s, nil, 0)
	if err != nil || w.StartRound() != -1 {
		t.Fatalf("without a file: %+v, %v", w, err)
	}
	if err := (store.Watermark{Path: w.file.Path, Log: "RISK", Round: 3}).Write(); err != nil {
		t.Fatal(err)
	}
	if w, err := OpenWatermark(member, s, nil, 0); err != nil || w.StartRound() != 3 {
		t.Errorf("on the same log: %+v, %v", w, err)
	}
	member.Config.Log = "NEXT"
	if _, err := OpenWatermark(member, s, nil, 0); !errors.Is(err, ErrOtherLog) {
		t.Errorf("on another log: %v", err)
	}
}
