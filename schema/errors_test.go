package schema

import (
	"fmt"
	"strings"
	"testing"
)

// Each row has a valid input and a similar invalid one, whose error must show the offending value.
func TestErrorsShowTheValue(t *testing.T) {
	roster := testRoster(t)
	page, later, inSession := noteSlot, noteSlot, noteSlot
	page.Page = 3
	later.Round = 1
	inSession.Proto = Propagate
	in := func(slot Slot, h Head) error { return h.validate(slot, 0, roster) } // Open hides these errors
	head := func(h Head) error { return in(noteSlot, h) }
	parts := func(size uint32, recipients ...string) (refs []Ref) {
		for _, to := range recipients {
			refs = append(refs, Ref{To: to, Size: size})
		}
		return refs
	}
	one := parts(1, "bob")
	note := func(topic, name string) error { return head(Head{Kind: Noted, Note: &Note{topic, name, "00"}}) }
	month := func(change func(*MonthEvent)) error {
		h := sampleMonthHead()
		change(h.Month)
		return head(h)
	}
	manifest := func(change func(*PropagateManifest)) error {
		m := neighbourhoodManifest()
		m.Noise, m.OpenShare = 0, 0
		change(&m)
		return m.Validate()
	}
	alerts := func(share uint32) error {
		return manifest(func(m *PropagateManifest) {
			m.Version, m.KeyBits, m.AlertShare = ManifestVersion5, 2048, share
			m.Key, m.KeySession = [32]byte{}, ""
		})
	}
	delta := func(d uint64) error {
		return manifest(func(m *PropagateManifest) { m.Neighbourhood, m.WeightBits, m.Delta = false, 8, []uint64{d} })
	}
	open := func(rest string, size int) error {
		_, err := Open("risk.s.keygen."+rest, make([]byte, size), roster)
		return err
	}
	long := strings.Repeat("a", maxReason+1)
	for _, c := range []struct {
		valid, invalid error
		want           string
	}{
		{in(page, Head{Kind: Page, Parts: one}), in(page, Head{Parts: one}), "kind 0 does not match page number 3"},
		{head(Head{Software: "1"}), in(page, Head{Kind: Page, Parts: one, Software: "1"}), "page 3 has an abort or"},
		{head(Head{First: 7, Parts: one}), head(Head{First: 7}), "no parts (page 0, first part 7)"},
		{head(Head{First: MaxPart, Parts: one}), head(Head{First: MaxPart + 1, Parts: one}), "starting at 100000"},
		{head(Head{Parts: parts(MaxRecord, "bob")}), head(Head{Parts: parts(MaxRecord+1, "bob")}), "got 524289"},
		{head(Head{Parts: parts(1, All, "bob")}), head(Head{Parts: parts(1, "bob", All)}), `"bob" precedes "all"`},
		{head(Head{Software: "v"}), head(Head{Software: "v\x1b"}), `version "v\x1b"`},
		{head(Head{Abort: &Abort{}}), head(Head{Abort: &Abort{}, Parts: one}), "no parts, got 1"},
		{head(Head{Abort: &Abort{Reason: long[1:]}}), head(Head{Abort: &Abort{Reason: long}}), `"` + long[:40] + `"`},
		{head(Head{Abort: &Abort{Code: "unfit"}}), head(Head{Abort: &Abort{Code: "tired"}}), `code "tired"`},

		{head(sampleNote), head(Head{Note: sampleNote.Note}), "head of kind 0"},
		{note(NoteRetire, "RISK"), note("hello", "RISK"), `topic "hello"`},
		{note(NoteProbe, "a"), note(NoteProbe, "a\n"), `"a\n"`},
		{head(sampleNote), in(later, sampleNote), "got round 1 of keygen"},
		{head(sampleNote), head(Head{Kind: Noted, Note: sampleNote.Note, Parts: one}), "abort: false, parts: 1"},

		{head(sampleMonthHead()), in(inSession, sampleMonthHead()), "got round 0 of propagate"},
		{month(func(e *MonthEvent) { e.Month = "2026-12" }),
			month(func(e *MonthEvent) { e.Month = "2026-13" }), `month "2026-13"`},
		{month(func(e *MonthEvent) { e.State = MonthAlive }),
			month(func(e *MonthEvent) { e.State = "running" }), `state "running"`},
		{month(func(e *MonthEvent) { e.Edition = maxEdition }),
			month(func(e *MonthEvent) { e.Edition = maxEdition + 1 }), "got 1048577"},
		{month(func(e *MonthEvent) { e.Time = 1 }), month(func(e *MonthEvent) { e.Time = 0 }), "got 0"},
		{month(func(e *MonthEvent) { e.State, e.Absent = MonthStarting, 5 }),
			month(func(e *MonthEvent) { e.Absent = 5 }), "0b101 in the state ready"},

		{alerts(ShareUnit), alerts(ShareUnit + 1), "got 1.000001"},
		{manifest(func(m *PropagateManifest) { m.Noise = ShareUnit }),
			manifest(func(m *PropagateManifest) { m.Noise = 2 * ShareUnit }), "got 2"},
		{manifest(func(m *PropagateManifest) { m.OpenShare = ShareUnit - 1 }),
			manifest(func(m *PropagateManifest) { m.OpenShare = ShareUnit }), "got 1"},
		{manifest(func(m *PropagateManifest) { m.LimitUnmatched, m.MaxUnmatched = true, 100_000 }),
			manifest(func(m *PropagateManifest) { m.LimitUnmatched, m.MaxUnmatched = false, 100_000 }), "got 0.1"},
		{delta(255), delta(384), "got 1.5"},

		{open("0.all.bob.0", MaxRecord), open("0.all.bob.0", MaxRecord+1), "got 524289"},
		{open("999999.all.bob.0", 1), open("1000000.all.bob.0", 1), "round must be between 0 and 999999"},
		{page.Validate(), open("0-0.all.bob.head", 1), "page must be between 1 and 9999"},
		{open("0.all.bob.99999", 1), open("0.all.bob.100000", 1), "between 0 and 99999"},
		{open("0.alice.bob.0", 1), open("0.alice.bob.head", 1), `got "alice"`},
	} {
		if c.valid != nil || !strings.Contains(fmt.Sprint(c.invalid), c.want) {
			t.Errorf("want nil and an error with %q, got %v and %v", c.want, c.valid, c.invalid)
		}
	}
}
