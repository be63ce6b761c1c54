// Package outcomes follows the file in which a bank records the outcomes of its investigations: the
// labels that train its model and appear in its reports.
//
// People edit that file, and no mistake in it may hold up the other banks. So a [Reader] never
// fails. It keeps a copy of the last readable outcomes, fills the gaps of a damaged file from it,
// and raises an alarm if many reports vanish. [Forget] removes old months from riskprop's copies.
package outcomes

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/internal/alarm"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// State says how the labels were understood. It converts to riskprop.LabelState, which documents
// the fields.
type State struct {
	Reported, Lost, Unknown, Unreadable int
	Problems                            []string
}

// Snapshot is the result of one reading of the labels. It never changes.
type Snapshot struct {
	Journal  *ledger.Journal
	Reported []*Reported // by id
	State    State
	Fall     *alarm.Alarm // nil unless the number of reports has fallen sharply

	Digest         string // of everything that a report shows
	TrainingDigest string // of everything that a model depends on

	forgotten config.Forgotten
	listed    int      // reported accounts, except those that are forgotten or restored from the copy
	notices   []string // for the report
	summary   string
	warnings  []string
}

// Labels returns the outcomes of the wanted accounts, with the notices for a ledger's report.
func (o *Snapshot) Labels(l *ledger.Ledger, wanted func(id string) bool) ledger.Labels {
	labels := o.Journal.Select(l, func(id string, _ []ledger.Event, _ ledger.Event) bool { return wanted(id) })
	_, doubts := o.Journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
	labels.Notices = slices.Concat(o.notices, labels.Notices, doubts)
	return labels
}

// HasReportIn reports whether a report is dated in a month.
func (o *Snapshot) HasReportIn(month store.Month) bool {
	number, _ := strconv.Atoi(strings.Replace(string(month), "-", "", 1)) // YYYYMM
	return slices.ContainsFunc(o.Journal.Events, func(e ledger.Event) bool {
		return e.Meaning == ledger.Reported && int(e.Date/100) == number
	})
}

// A fall is sharp if it takes more than a quarter of the reported accounts, and at least minFall.
const minFall = 3

// newSnapshot evaluates a journal. If it has unreadable lines, the kept events fill the gaps. Lines
// of forgotten months count for as long as the bank leaves them in the file, but removing them
// raises no alarm.
func newSnapshot(j *ledger.Journal, kept []ledger.Event, peak int, forgotten config.Forgotten) *Snapshot {
	o := &Snapshot{Journal: j, forgotten: forgotten}
	o.State.Unreadable = j.BadLines.Count + j.BadDates.Count
	s := newSurvey(j, forgotten)
	o.listed = len(s.reported)
	if o.State.Unreadable > 0 {
		j.Events = restore(j.Events, kept)
		s = newSurvey(j, forgotten)
		o.listed = min(o.listed, len(s.reported))
		o.describeProblems()
	}
	for _, lines := range j.Unknown() {
		o.State.Unknown += lines
	}
	o.summary, o.warnings = s.labels.Summary, s.labels.Warnings
	o.Reported = s.reported
	o.State.Reported = len(s.reported)
	o.listed -= s.forgotten
	if lost := peak - (len(s.reported) - s.forgotten); lost >= minFall && 4*lost > peak {
		o.State.Lost = lost
		o.Fall = new(alarm.NewFall(peak, peak-lost))
		o.notices = append(o.notices, o.Fall.Message+". If that is right, call riskprop monthly --accept")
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

// restore merges the readable events of a damaged file with the kept ones, which come first and
// stay in their order. So a line that has become unreadable keeps its outcome, and new lines count
// at once. It overwrites both lists.
func restore(events, kept []ledger.Event) []ledger.Event {
	type key struct {
		id, meaning string
		date        ledger.Date
	}
	keyOf := func(e ledger.Event) key { return key{ledger.NormalizeID(e.ID), e.Meaning, e.Date} }
	missing := make(map[key]int32)   // 1 + the index of the first kept event that no line has matched yet
	next := make([]int32, len(kept)) // what takes its place after a match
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
	// The keys have a bad date, so that a line whose date became unreadable is not added twice.
	restored := make(map[key]bool)
	for k, at := range missing {
		if at > 0 && len(added) > 0 {
			k.date = ledger.BadDate
			restored[k] = true
		}
	}
	return append(kept, slices.DeleteFunc(added, func(e ledger.Event) bool { return restored[keyOf(e)] })...)
}
