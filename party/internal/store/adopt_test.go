package store

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAdoptStateMergesTwoFolders(t *testing.T) {
	old := Bank{Name: "a", State: t.TempDir()}
	own := Bank{Name: "a", State: t.TempDir()}
	mark := func(b Bank, session, log string, round int) error {
		return Watermark{Path: b.Watermark("propagate", session).Path, Log: log, Round: round}.Write()
	}
	const month = "2026-11"
	if err := errors.Join(
		mark(old, "only", "RISK", 7),
		mark(old, "ahead", "RISK", 7), mark(own, "ahead", "RISK", 2),
		mark(old, "behind", "RISK", 2), mark(own, "behind", "RISK", 7),
		mark(old, "moved", "OTHER", 9), mark(own, "moved", "RISK", 7),
		Write(old.Watermark("propagate", "damaged").Path, []byte("?")),
		Sent{Covers: month, Session: "old"}.Create(old.SentFile(month, 1)),
		Sent{Covers: month, Session: "own"}.Create(own.SentFile(month, 1)),
		old.Hold(month),
		Write(filepath.Join(old.State, "a-notes.txt"), nil),
		mark(Bank{Name: "b", State: old.State}, "only", "RISK", 1),
	); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{5, 0} {
		if copied, err := own.AdoptState(old.State); copied != want || err != nil {
			t.Errorf("copied %d files, want %d: %v", copied, want, err)
		}
	}
	for _, session := range []string{"only", "ahead", "behind", "moved"} {
		if w, err := own.Watermark("propagate", session).Read(); err != nil || w.Round != 7 {
			t.Errorf("%s: %+v, %v", session, w, err)
		}
	}
	if _, err := own.Watermark("propagate", "damaged").Read(); err == nil || errors.Is(err, os.ErrNotExist) {
		t.Errorf("the damaged watermark: %v", err)
	}
	if records, _, err := own.SentRecords(month); len(records) != 2 {
		t.Errorf("records %v: %v", records, err)
	}
	if holds, err := own.Holds(); len(holds) != 1 {
		t.Errorf("holds %v: %v", holds, err)
	}
	if !Exists(old.SentFile(month, 1)) {
		t.Error("an original is gone")
	}
}
