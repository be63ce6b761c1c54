package partytest

import (
	"riskprop/party"
	"riskprop/schema"
)

// replayer simulates a member by copying its records from an earlier run's log to a new log. It
// writes each record once the previous round is complete on the new log. Records that follow the
// member's head also wait for the round's other heads, as the protocol requires for withheld parts.
type replayer struct {
	from, to *Log
	subjects []string          // subjects still to replay, in order
	previous map[int]int       // maps each round to its predecessor; round numbers can have gaps
	total    map[int]int       // number of records in the earlier run, by round
	written  map[int]int       // number of records on the new log, by round
	heads    map[int]party.Set // members whose head is on the new log, by round
	read     int               // number of records on the new log scanned so far
	member   int
}

func newReplayer(from, to *Log, member int) *replayer {
	r := &replayer{from: from, to: to, previous: make(map[int]int), total: make(map[int]int),
		written: make(map[int]int), heads: make(map[int]party.Set), member: member}
	last := -1
	for _, subject := range from.Heads {
		if number := round(subject); number > last {
			r.previous[number], last = last, number
		}
	}
	for _, subject := range from.Order {
		r.total[round(subject)]++
		if sender(from.roster, subject) == member {
			r.subjects = append(r.subjects, subject)
		}
	}
	return r
}

func (r *replayer) step() (bool, error) {
	for ; r.read < len(r.to.Order); r.read++ {
		slot := parse(r.to.Order[r.read])
		r.written[slot.Round]++
		if slot.Part == schema.HeadPart && slot.Page == 0 {
			r.heads[slot.Round] |= party.SetOf(sender(r.to.roster, r.to.Order[r.read]))
		}
	}
	if len(r.subjects) == 0 {
		return false, nil
	}
	next := r.subjects[0]
	number := round(next)
	before, heads := r.previous[number], r.heads[number]
	if r.written[before] < r.total[before] || (heads.Has(r.member) && heads.Len() < r.from.roster.Len()) {
		return false, nil
	}
	r.subjects = r.subjects[1:]
	return true, r.to.Put(next, r.from.Records[next])
}

// sender returns the roster index of the sender named in subject. It panics if the sender is not a
// member.
func sender(roster *schema.Roster, subject string) int {
	index, ok := roster.Index(parse(subject).From)
	if !ok {
		panic("partytest: the sender of a record is not a member")
	}
	return index
}

func round(subject string) int { return parse(subject).Round }

func parse(subject string) schema.Slot {
	slot, err := schema.ParseSubject(subject)
	if err != nil {
		panic("partytest: " + err.Error())
	}
	return slot
}
