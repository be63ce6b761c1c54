package ledger

import (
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

// origins maps an id that a spreadsheet may have produced to up to two saved ids that it may come
// from. Since a spreadsheet also turns a month into its first day, the dates are months.
type origins map[outcomeKey][]string

func (o origins) add(key outcomeKey, saved string) {
	if len(o[key]) < 2 && !slices.Contains(o[key], saved) {
		o[key] = append(o[key], saved)
	}
}

// describe returns what e's id was before a spreadsheet changed it, or "" if it has no origin.
func (o origins) describe(e Event) string {
	saved := o[outcomeKey{e.ID, e.Meaning, e.Date / 100}]
	if saved == nil {
		saved = o[outcomeKey{id: e.ID}]
	}
	switch len(saved) {
	case 0:
		return ""
	case 1:
		return Quote(saved[0])
	}
	return "one of several saved ids, such as " + Quote(saved[0]) + " and " + Quote(saved[1])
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
	missing := make(origins)
	for e := range j.Format.Saved {
		if unmatched[event(e)] > 0 {
			unmatched[event(e)]--
			continue
		}
		for _, form := range mangled.Forms(e.ID) {
			missing.add(outcomeKey{form, e.Meaning, e.Date / 100}, e.ID)
			missing.add(outcomeKey{form, e.Meaning, BadDate / 100}, e.ID) // the date may have become a number
			if unmatched[account(e)] == 0 {
				missing.add(outcomeKey{id: form}, e.ID)
			}
		}
	}
	readable := j.Events[:0]
	for _, e := range j.Events {
		isNew := unmatched[event(e)] > 0
		unmatched[event(e)]--
		if origin := missing.describe(e); isNew && origin != "" {
			t.line = e.Line
			j.BadLines.Add(t.errorf(journalID, "%w: %s was %s. Restore it as text. To change it on purpose, remove "+
				"the line, and add it again after the next run of riskprop monthly", mangled.Err, Quote(e.ID), origin))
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
			"if the report shows another id, enter that as text", j.Name, e.Line, candidates[e.ID])
	})
}
