// Package outcomes reads the labels file, in which a bank records the outcomes of its
// investigations. The labels train the bank's model and appear in its reports.
//
// The file may be edited by hand, and a mistake in it must not delay the other banks, so
// [Reader.Read] never fails. It saves a copy of the last readable outcomes, uses that copy to fill
// gaps in a damaged file, and raises an alarm if many reports disappear. [Forget] removes old
// months from riskprop's copies. These months are then called forgotten.
package outcomes

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
)

// State summarizes the parsed labels. It is convertible to riskprop.LabelState, which documents the
// fields.
type State struct {
	Reported, Lost, Unknown, Unreadable int
	Problems                            []string
}

// Snapshot is the immutable result of reading the labels once.
type Snapshot struct {
	Journal  *ledger.Journal
	Reported []*Reported         // reported accounts, sorted by ID
	Alerted  map[string]Reported // those of Reported that have been alerts; set by Tied
	State    State
	Fall     *alarm.Alarm // alarm for a sharp fall in the number of reported accounts, or nil

	UnknownWords bool // whether the lines with unknown words outnumber those with reports

	Digest         string // hash of the label data shown in reports
	TrainingDigest string // hash of the label data used for training

	forgotten config.Forgotten
	// listed counts the reported accounts, excluding any that were restored from the saved copy or
	// were reported only in deleted months.
	listed   int
	notices  []string // messages shown in the generated report
	summary  string
	warnings warning.List
}

// Labels returns the outcomes of the accounts for which wanted returns true. The result includes
// the notices to show in the report generated from l.
func (o *Snapshot) Labels(l *ledger.Ledger, wanted func(id string) bool) ledger.Labels {
	labels := o.Journal.Select(l, func(id string, _ []ledger.Event, _ ledger.Event) bool { return wanted(id) })
	_, doubts := o.Journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
	labels.Notices = slices.Concat(o.notices, labels.Notices, doubts)
	return labels
}

// HasReportIn reports whether any report is dated in month.
func (o *Snapshot) HasReportIn(month store.Month) bool {
	inMonth := func(date ledger.Date) bool { return ledger.Outcome{Date: date}.Month() == string(month) }
	return slices.ContainsFunc(o.Reported, func(r *Reported) bool { return slices.ContainsFunc(r.Dates, inMonth) })
}

// minFall is the smallest drop in the number of reported accounts that raises an alarm. The drop
// must also exceed a quarter of the highest earlier count, store.OutcomesHeader.Peak.
const minFall = 3

// newSnapshot builds a snapshot from j, using the saved events in kept to make up for unreadable
// lines. It raises an alarm if the number of reported accounts has fallen well below peak. Accounts
// reported only in months deleted with "riskprop forget" stay in the snapshot but do not count
// towards that number, so removing their lines raises no alarm.
func newSnapshot(j *ledger.Journal, kept []ledger.Event, peak int, forgotten config.Forgotten) *Snapshot {
	o := &Snapshot{Journal: j, forgotten: forgotten}
	o.State.Unreadable = j.BadLines.Count + j.BadDates.Count
	s := newScan(j, forgotten)
	o.listed = len(s.reported)
	if o.State.Unreadable > 0 {
		j.Events = restore(j.Events, kept)
		s = newScan(j, forgotten)
		o.listed = min(o.listed, len(s.reported))
		o.describeProblems()
	}
	for _, lines := range j.Unknown() {
		o.State.Unknown += lines
	}
	reports := 0
	for _, e := range j.Events {
		if e.Meaning == ledger.Reported {
			reports++
		}
	}
	o.UnknownWords = o.State.Unknown > reports
	o.summary, o.warnings = s.labels.Summary, s.labels.Warnings
	o.Reported = s.reported
	o.State.Reported = len(s.reported)
	o.listed -= s.forgotten
	if lost := peak - (len(s.reported) - s.forgotten); lost >= minFall && 4*lost > peak {
		o.State.Lost = lost
		o.Fall = new(alarm.NewFall(peak, peak-lost))
		o.notices = append(o.notices, o.Fall.String()+". If that is right, call riskprop monthly --accept")
	}
	o.TrainingDigest = trainingDigest(s.reported)
	o.Digest = store.Digest(fmt.Append(hashEvents(j.Events), j.Layout, o.notices, s.labels.Notices))
	return o
}

// hashEvents returns a hash of events without their line numbers.
func hashEvents(events []ledger.Event) []byte {
	hash := sha256.New()
	var row []byte
	for _, e := range events {
		row = binary.BigEndian.AppendUint32(row[:0], uint32(e.Date))
		row = strconv.AppendBool(row, e.NoDay)
		row = strconv.AppendBool(row, e.Unordered)
		for _, text := range []string{e.ID, e.Word, e.Meaning} {
			row = append(append(row, text...), 0)
		}
		hash.Write(row)
	}
	return hash.Sum(nil)
}

// restore merges the readable events of a damaged labels file into the saved events in kept. The
// result lists the saved events in their original order, followed by the new ones. A line that has
// become unreadable thus retains its outcome, while new lines take effect immediately. Both
// arguments are overwritten.
func restore(events, kept []ledger.Event) []ledger.Event {
	type key struct {
		id, meaning string
		date        ledger.Date
	}
	keyOf := func(e ledger.Event) key { return key{ledger.NormalizeID(e.ID), e.Meaning, e.Date} }
	missing := make(map[key]int32)   // 1-based index in kept of each key's first unmatched event, or 0
	next := make([]int32, len(kept)) // 1-based index of the next event with the same key, or 0
	for i, e := range slices.Backward(kept) {
		next[i] = missing[keyOf(e)]
		missing[keyOf(e)] = int32(i) + 1
	}
	added := events[:0]
	for _, e := range events {
		if at := missing[keyOf(e)] - 1; at >= 0 {
			kept[at] = e
			missing[keyOf(e)] = next[at]
		} else {
			added = append(added, e)
		}
	}
	// A line with an unreadable date has BadDate, so it did not match its saved event above. Drop
	// the line and keep the saved event, to avoid a duplicate.
	restored := make(map[key]bool)
	for k, at := range missing {
		if at > 0 && len(added) > 0 {
			k.date = ledger.BadDate
			restored[k] = true
		}
	}
	return append(kept, slices.DeleteFunc(added, func(e ledger.Event) bool { return restored[keyOf(e)] })...)
}
