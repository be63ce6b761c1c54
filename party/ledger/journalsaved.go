package ledger

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"riskprop/party/internal/mangled"
	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/ledger/warning"
)

// outcomeKey identifies an event across versions of a labels file.
type outcomeKey struct {
	id, meaning string
	date        Date
}

func (k outcomeKey) hash() uint64 {
	text := append(append(append(make([]byte, 0, 64), k.id...), 0), k.meaning...)
	hash := fnv.New64a()
	_, _ = hash.Write(binary.BigEndian.AppendUint32(text, uint32(k.date))) // never fails
	return hash.Sum64()
}

// origin holds up to two saved ids that a line may come from. An unused one is empty.
type origin [2]string

func (o origin) with(id string) origin {
	if free := slices.Index(o[:], ""); free >= 0 && o[0] != id {
		o[free] = id
	}
	return o
}

// origins finds the saved ids from which a spreadsheet may have produced the lines of a file.
type origins struct {
	accounts  idtable.Table     // numbers the file's ids from 1
	byAccount []origin          // for any line of an account, by its number; grows on demand
	byEvent   map[uint64]origin // by outcomeKey.hash
	badDates  bool              // some line has BadDate
}

// add records the lines that a spreadsheet may have made of e, a saved event that has vanished. If
// no line has its account any more, they may have any label and date.
func (o *origins) add(e Event) {
	hasAccount := o.accounts.Get(e.ID) != 0
	if hasAccount && e.Unordered { // a case system changes a row when its alert is decided
		return
	}
	dates := append(make([]Date, 0, 3), e.Date)
	if o.badDates {
		dates = append(dates, BadDate)
	}
	if e.NoDay { // a month becomes its first day
		dates = append(dates, e.Date/100*100+1)
	}
	for _, form := range mangled.Forms(e.ID) {
		account := int(o.accounts.Get(form))
		if account == 0 {
			continue
		}
		for _, date := range dates {
			key := outcomeKey{form, e.Meaning, date}.hash()
			o.byEvent[key] = o.byEvent[key].with(e.ID)
		}
		if !hasAccount {
			o.byAccount = append(o.byAccount, make([]origin, max(0, account+1-len(o.byAccount)))...)
			o.byAccount[account] = o.byAccount[account].with(e.ID)
		}
	}
}

// of returns the saved ids that e may come from.
func (o *origins) of(e Event) origin {
	saved, found := o.byEvent[outcomeKey{e.ID, e.Meaning, e.Date}.hash()]
	if account := int(o.accounts.Get(e.ID)); !found && account < len(o.byAccount) {
		return o.byAccount[account]
	}
	return saved
}

// matchSaved compares j.Events with j.Format.Saved. It returns the indices of the events that are
// new, and the origins that the vanished ones provide.
func (j *Journal) matchSaved() (added []int, vanished *origins) {
	// There can be millions of events, so the map holds hashes instead of keys.
	event := func(e Event) uint64 { return outcomeKey{e.ID, e.Meaning, e.Date}.hash() }
	unmatched := make(map[uint64]int32) // number of lines that no saved event accounts for
	vanished = &origins{byEvent: make(map[uint64]origin), badDates: j.BadDates.Count > 0}
	for i, e := range j.Events {
		unmatched[event(e)]++
		if vanished.accounts.Get(e.ID) == 0 {
			vanished.accounts.Add(e.ID, uint32(i+1))
		}
	}
	for e := range j.Format.Saved {
		if unmatched[event(e)] > 0 {
			unmatched[event(e)]--
		} else {
			vanished.add(e)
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
	damaged := slices.ContainsFunc(added, func(i int) bool { return vanished.of(j.Events[i])[0] != "" })
	for _, i := range added {
		e := j.Events[i]
		saved := vanished.of(e)
		isShort := mangled.IsNumber(e.ID) && e.ID[0] != '0' && mangled.ExcessDigits(e.ID) == ""
		suspect := damaged && (isShort || mangled.LooksRounded(e.ID))
		t.line = e.Line
		switch {
		case (saved[0] != "" || suspect) && j.BadLines.Count >= maxKept:
			j.BadLines.Count++ // the message would be discarded
		case saved[0] != "":
			j.BadLines.Add(t.errorf(journalID, "%w: %s was %s. Restore it as text. To change it on purpose, remove "+
				"the line, and add it again after the next run of riskprop monthly",
				mangled.Err, Quote(e.ID), describeOrigins(saved)))
		case suspect:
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

func describeOrigins(saved origin) string {
	if saved[1] == "" {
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
