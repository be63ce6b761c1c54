package evidence_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"riskprop/bus"
	"riskprop/bus/archive"
	"riskprop/bus/mem"
	"riskprop/party"
	"riskprop/party/internal/evidence"
	_ "riskprop/party/partytest/hermetic"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// write exports alice's view of the key generation to an evidence file at path.
func write(ctx context.Context, s *testbed.Sessions, log bus.Log, path string) error {
	sessions := []party.Session{{Proto: schema.Keygen, ID: "keys-2026", Roster: s.Consortium.Roster()}}
	return evidence.Write(ctx, path, s.Consortium, evidence.Reader{Log: log, Name: "alice"}, sessions, func(int64) {})
}

// TestWriteResumes checks that retrying Write after log errors produces the same file as an
// uninterrupted export. At first the log fails too often for one call to fetch all parts of a large
// message.
func TestWriteResumes(t *testing.T) {
	t.Chdir(t.TempDir())
	s := testbed.NewSessions(t)
	s.BeginKeys()
	s.Play(nil)
	store := s.Store()
	if err := write(t.Context(), s, store.Open(nil), "whole.rplog"); err != nil {
		t.Fatal(err)
	}
	failures := 0
	steps, every := 0, 10
	hook := func(mem.Step) error {
		if steps++; steps%every == 0 {
			return testbed.ErrBroken
		}
		return nil
	}
	for {
		err := write(t.Context(), s, store.Open(hook), "parts.rplog")
		if err == nil {
			break
		}
		if _, missing := os.Stat("parts.rplog"); !errors.Is(err, testbed.ErrBroken) || !errors.Is(missing, fs.ErrNotExist) {
			t.Fatal(err, missing)
		}
		failures++
		every++
		steps = 0
	}
	whole, err := os.ReadFile("whole.rplog")
	if err != nil {
		t.Fatal(err)
	}
	parts, err := os.ReadFile("parts.rplog")
	if err != nil || string(whole) != string(parts) || failures < 2 {
		t.Errorf("%d failures, %v, the same: %t", failures, err, string(whole) == string(parts))
	}
}

// TestContents checks that alice's file contains exactly the broadcasts and the records sent to or
// by her, and that each head follows the parts it lists.
func TestContents(t *testing.T) {
	t.Chdir(t.TempDir())
	s := testbed.NewSessions(t)
	s.BeginKeys()
	s.Play(nil)
	if err := write(t.Context(), s, s.Store().Open(nil), "x.rplog"); err != nil {
		t.Fatal(err)
	}
	found := make(map[string]bool)
	f, err := evidence.Open("x.rplog", func(r bus.Record) error {
		found[strings.Clone(r.Subject)] = true
		if event, err := schema.Open(r.Subject, r.Data, s.Consortium.Roster()); err != nil {
			return err
		} else if event.Head != nil {
			for slot := range event.Listed() {
				if evidence.MayRead(slot, "alice") && !found[slot.Subject()] {
					t.Errorf("%s comes before %s", r.Subject, slot.Subject())
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer f.Log.Close()
	for subject := range s.Log.Records {
		slot, err := schema.ParseSubject(subject)
		if want := slot.To == schema.All || slot.To == "alice" || slot.From == "alice"; err != nil || found[subject] != want {
			t.Errorf("%s: %t, want %t, %v", subject, found[subject], want, err)
		}
	}
	if f.Reader != "alice" || f.Consortium.Fingerprint() != s.Consortium.Fingerprint() {
		t.Errorf("%+v", f.Contents)
	}
}

func TestOpenRejectsInvalidFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	consortium := testbed.NewSessions(t).Consortium.Marshal()
	for want, documents := range map[string][]archive.Document{
		"evidence.json or consortium.yaml is missing": {{Name: "consortium.yaml", Data: consortium}},
		"reader: name \"a\\x1b\"": {{Name: "consortium.yaml", Data: consortium},
			{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"reader":"a\u001b"}`)}},
		"unknown field": {{Name: "consortium.yaml", Data: consortium},
			{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"more":1}`)}},
		"consortium.yaml:1": {{Name: "consortium.yaml", Data: []byte("x: 1")}, {Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"reader":"alice"}`)}},
		`session "a.b"`: {{Name: "consortium.yaml", Data: consortium},
			{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"reader":"alice","sessions":[{"protocol":"keygen","session":"a.b"}]}`)}},
		"it has 9 sessions, but the limit is 8": {{Name: "consortium.yaml", Data: consortium},
			{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"reader":"alice","sessions":[` + strings.Repeat("{},", 8) + `{}]}`)}},
		"the session k is listed twice": {{Name: "consortium.yaml", Data: consortium},
			{Name: "evidence.json", Data: []byte(`{"version":1,"protocol":4,"reader":"alice","sessions":[{"protocol":"keygen","session":"k"},{"protocol":"keygen","session":"k"}]}`)}},
	} {
		w, err := archive.Create("x.rplog", documents)
		if err == nil {
			err = w.Finish()
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := evidence.Open("x.rplog", nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
		if err := os.Remove("x.rplog"); err != nil {
			t.Fatal(err)
		}
	}
}

// A resumed export must include parts that were signed but not yet published when it was
// interrupted.
func TestResumedWriteIncludesWithheldParts(t *testing.T) {
	t.Chdir(t.TempDir())
	s := testbed.NewSessions(t)
	s.BeginKeys()
	s.Until("moduli")
	const head, part = "risk.keys-2026.keygen.3.all.alice.head", "risk.keys-2026.keygen.3.all.alice.0"
	for s.Log.Records[head] == nil {
		if stepped, err := s.Reader("alice").Step(); !stepped || err != nil {
			t.Fatal(stepped, err)
		}
	}
	hook := func(step mem.Step) error {
		if step.Subject == head && step.Phase == mem.After {
			return testbed.ErrBroken
		}
		return nil
	}
	if err := write(t.Context(), s, s.Store().Open(hook), "x.rplog"); !errors.Is(err, testbed.ErrBroken) {
		t.Fatal(err)
	}
	s.Play(nil)
	if err := write(t.Context(), s, s.Store().Open(nil), "x.rplog"); err != nil {
		t.Fatal(err)
	}
	f, err := evidence.Open("x.rplog", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Log.Close()
	if _, err := f.Log.Get(t.Context(), part); err != nil {
		t.Error(err)
	}
}
