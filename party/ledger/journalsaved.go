package ledger

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"

	"riskprop/party/internal/mangled"
)

// outcomeKey identifies an event across versions of a labels file. With only id set, it represents
// any event of the account.
type outcomeKey struct {
	id, meaning string
	date        Date
}

// compareWithSaved finds the lines whose id a spreadsheet has changed since j.Format.Saved were
// read, and moves them from j.Events to j.BadLines. It also sets j.rounded.
//
// A line is mangled if it is new, its id is a mangled form of a saved id, and either that id has
// vanished or the line repeats one of its events that has. A line that was saved before is never
// mangled, since the mangled form of one account can be the id of another.
func (j *Journal) compareWithSaved(t *Table) {
	if j.Format.Saved == nil || !slices.ContainsFunc(j.Events, func(e Event) bool { return mangled.IsNumber(e.ID) }) {
		return
	}
	// There can be millions of events, so the map holds hashes instead of keys.
	seed := maphash.MakeSeed()
	event := func(e Event) uint64 { return maphash.Comparable(seed, outcomeKey{e.ID, e.Meaning, e.Date}) }
	account := func(e Event) uint64 { return maphash.Comparable(seed, outcomeKey{id: e.ID}) }
	unmatched := make(map[uint64]int32) // number of lines that no saved event accounts for
	for _, e := range j.Events {
		unmatched[event(e)]++
		unmatched[account(e)] = 1
	}
	origins := make(map[outcomeKey]string) // the saved id that a new line may come from
	for e := range j.Format.Saved {
		if unmatched[event(e)] > 0 {
			unmatched[event(e)]--
			continue
		}
		for _, form := range mangled.Forms(e.ID) {
			origins[outcomeKey{form, e.Meaning, e.Date}] = e.ID
			if unmatched[account(e)] == 0 {
				origins[outcomeKey{id: form}] = e.ID
			}
		}
	}
	readable := j.Events[:0]
	for _, e := range j.Events {
		isNew := unmatched[event(e)] > 0
		unmatched[event(e)]--
		origin := cmp.Or(origins[outcomeKey{e.ID, e.Meaning, e.Date}], origins[outcomeKey{id: e.ID}])
		if isNew && origin != "" {
			t.line = e.Line
			j.BadLines.Add(t.errorf(journalID, "%w: %s was %s. Restore it as text. To change it on purpose, add the "+
				"old line again, and remove that after the next run of riskprop monthly",
				mangled.Err, Quote(e.ID), Quote(origin)))
			continue
		}
		if isNew && mangled.LooksRounded(e.ID) {
			j.rounded = append(j.rounded, e)
		}
		readable = append(readable, e)
	}
	j.Events = readable
}

// ambiguousIDs returns a warning for each new line whose id looks rounded, and could represent
// several accounts in l. The warnings contain no ids.
func (j *Journal) ambiguousIDs(l *Ledger) []string {
	if j.rounded == nil {
		return nil
	}
	candidates := make(map[string]int)
	for _, e := range j.rounded {
		candidates[e.ID] = 0
	}
	for _, a := range l.Accounts {
		for _, id := range append(mangled.Forms(a.ID), a.ID) {
			if _, wanted := candidates[id]; wanted {
				candidates[id]++
			}
		}
	}
	ambiguous := slices.DeleteFunc(slices.Clone(j.rounded), func(e Event) bool { return candidates[e.ID] < 2 })
	return firstFew(j, ambiguous, shown, "new ids that look rounded", func(e Event) string {
		return fmt.Sprintf("%s:%d: this new id looks rounded by a spreadsheet, and could mean any of %d accounts: "+
			"compare it with the id in the report, and enter it as text", j.Name, e.Line, candidates[e.ID])
	})
}
