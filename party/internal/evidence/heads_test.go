package evidence

import (
	"errors"
	"path/filepath"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
)

func TestRepackedHeadsAreDamaged(t *testing.T) {
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	ignore := func(bus.Record) error { return nil }
	whole, cut := filepath.Join(t.TempDir(), "whole"), filepath.Join(t.TempDir(), "cut")
	head := bus.Record{Seq: 1, Subject: "risk.run.propagate.0.all.bob.head", Data: []byte{1}}
	must(WriteHeads(whole, Summary{Saver: "alice", Log: "RISK"}, []bus.Record{head}))
	f, err := OpenHeads(whole, ignore)
	must(err)
	defer f.Records.Close()
	if _, err := Open(whole, nil); !errors.Is(err, ErrOther) {
		t.Errorf("sound heads in place of an export: %v", err)
	}
	w, err := archive.Create(cut, []archive.Document{{Name: headsFile, Data: f.Records.Document(headsFile)}})
	must(err)
	must(w.Finish())
	if _, err := OpenHeads(cut, ignore); !errors.Is(err, archive.ErrDamaged) {
		t.Error(err)
	}
}

func FuzzSummary(f *testing.F) {
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := parseSummary(text)
		if valid := s.Version == headsVersion; valid == (errors.Is(err, archive.ErrDamaged) || errors.Is(err, ErrOther)) {
			t.Errorf("%+v, %v", s, err)
		}
	})
}
