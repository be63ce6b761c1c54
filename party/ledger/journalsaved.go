package ledger

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"riskprop/party/internal/mangled"
	"riskprop/party/ledger/warning"
)

// outcomeKey identifies an event across versions of a labels file. With only id set, it represents
// any event of the account.
type outcomeKey struct {
	id, meaning string
	date        Date
}

func (k outcomeKey) hash() uint64 {
	hash := fnv.New64a()
	_, _ = hash.Write(binary.BigEndian.AppendUint32([]byte(k.id+"\x00"+k.meaning), uint32(k.date))) // never fails
	return hash.Sum64()
}

// origins maps a line that a spreadsheet may have produced to up to two saved ids that it may come
// from.
type origins map[outcomeKey][]string

// add records the lines that a spreadsheet may make of e, a saved event that has vanished. If no
// line has its account any more, they may have any label and date.
func (o origins) add(e Event, hasAccount bool) {
	if hasAccount && e.Unordered { // a case system changes a row when its alert is decided
		return
	}
	for _, form := range mangled.Forms(e.ID) {
		keys := []outcomeKey{{form, e.Meaning, e.Date}, {form, e.Meaning, BadDate}}
		if e.NoDay { // a month becomes its first day
			keys = append(keys, outcomeKey{form, e.Meaning, e.Date/100*100 + 1})
		}
		if !hasAccount {
			keys = append(keys, outcomeKey{id: form})
		}
		for _, key := range keys {
			if len(o[key]) < 2 && !slices.Contains(o[key], e.ID) {
				o[key] = append(o[key], e.ID)
			}
		}
	}
}

// of returns the saved ids that e may come from.
func (o origins) of(e Event) []string {
	if saved := o[outcomeKey{e.ID, e.Meaning, e.Date}]; saved != nil {
		return saved
	}
	return o[outcomeKey{id: e.ID}]
}

// matchSaved compares j.Events with j.Format.Saved. It returns the indices of the events that are
// new, and the origins that the vanished ones provide.
func (j *Journal) matchSaved() (added []int, vanished origins) {
	// There can be millions of events, so the map holds hashes instead of keys.
	event := func(e Event) uint64 { return outcomeKey{e.ID, e.Meaning, e.Date}.hash() }
	account := func(e Event) uint64 { return outcomeKey{id: e.ID}.hash() }
	unmatched := make(map[uint64]int32) // number of lines that no saved event accounts for
	for _, e := range j.Events {
		unmatched[event(e)]++
		unmatched[account(e)] = 1
	}
	vanished = make(origins)
	for e := range j.Format.Saved {
		if unmatched[event(e)] > 0 {
			unmatched[event(e)]--
		} else {
			vanished.add(e, unmatched[account(e)] > 0)
		}
	}
	for i, e := range j.Events {
		if unmatched[event(e)] > 0 {
			unmatched[event(e)]--
			added = append(added, i)
		}
	}
	return added, vanished
}

// compareWithSaved finds the lines whose id a spreadsheet has changed since j.Format.Saved were
// read, and moves them from j.Events to j.BadLines. It also sets j.rounded.
//
// A line that was saved before is never mangled, since the mangled form of one account can be the
// id of another. A new line is mangled if it has an origin. If any is, the spreadsheet has also
// seen the lines that were added since, so those that it may have changed are held back too.
func (j *Journal) compareWithSaved(t *table) {
	if j.Format.Saved == nil || !slices.ContainsFunc(j.Events, func(e Event) bool { return mangled.IsNumber(e.ID) }) {
		return
	}
	added, vanished := j.matchSaved()
	damaged := slices.ContainsFunc(added, func(i int) bool { return vanished.of(j.Events[i]) != nil })
	for _, i := range added {
		e := j.Events[i]
		saved := vanished.of(e)
		isShort := mangled.IsNumber(e.ID) && e.ID[0] != '0' && mangled.ExcessDigits(e.ID) == ""
		t.line = e.Line
		switch {
		case saved != nil:
			j.BadLines.Add(t.errorf(journalID, "%w: %s was %s. Restore it as text. To change it on purpose, remove "+
				"the line, and add it again after the next run of riskprop monthly",
				mangled.Err, Quote(e.ID), describeOrigins(saved)))
		case damaged && (isShort || mangled.LooksRounded(e.ID)):
			j.BadLines.Add(t.errorf(journalID, "a spreadsheet has changed other ids, and may have changed this new "+
				"one too: check %s before you restore the others", Quote(e.ID)))
		case mangled.LooksRounded(e.ID):
			j.rounded = append(j.rounded, e)
			continue
		default:
			continue
		}
		j.Events[i] = Event{}
	}
	j.Events = slices.DeleteFunc(j.Events, func(e Event) bool { return e.ID == "" })
}

func describeOrigins(saved []string) string {
	if len(saved) == 1 {
		return Quote(saved[0])
	}
	return "one of several saved ids, such as " + Quote(saved[0]) + " and " + Quote(saved[1])
}

// ambiguousIDs returns a warning for each new line whose id looks rounded, and could represent
// several accounts in l. The warnings contain no ids.
func (j *Journal) ambiguousIDs(l *Ledger) warning.List {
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
	return firstFew(j, ambiguous, shown, "new ids that look rounded", func(e Event) warning.Warning {
		return warning.At(warning.NumericID, j.Name, e.Line, "this new id looks rounded by a spreadsheet, and could "+
			"mean any of %d accounts: if the report shows another id, enter that as text", candidates[e.ID])
	})
}
