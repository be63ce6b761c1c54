// Package outcomes follows the file in which a bank records the outcomes of its investigations: the
// labels that train its model and appear in its reports.
//
// People edit that file, and no mistake in it may hold up the other banks. So a [Reader] never
// fails. It keeps a copy of the last readable outcomes, fills the gaps of a damaged file from it,
// and raises an alarm if many reports vanish. [Forget] removes old months from riskprop's copies.
package outcomes

import (
	"encoding/json"
	"fmt"
	"slices"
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
	Journal *ledger.Journal
	State   State
	Fall    *alarm.Alarm // nil unless the number of reports has fallen sharply

	Digest         string // of everything that a report shows
	TrainingDigest string // of everything that a model depends on

	toKeep   []ledger.Event // the journal's events, without those of forgotten months
	listed   int            // reported accounts in toKeep, except those restored from the copy
	notices  []string       // for the report
	summary  string
	warnings []string
}

// Labels returns the outcomes of a ledger's accounts, with the notices for its report.
func (o *Snapshot) Labels(l *ledger.Ledger) ledger.Labels {
	labels := o.Journal.Labels(l)
	_, doubts := o.Journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
	labels.Notices = slices.Concat(o.notices, labels.Notices, doubts)
	return labels
}

// HasReportIn reports whether a report is dated in a month.
func (o *Snapshot) HasReportIn(month store.Month) bool {
	return slices.ContainsFunc(o.Journal.Events, func(e ledger.Event) bool {
		return e.Meaning == ledger.Reported && eventMonth(e) == string(month)
	})
}

// A fall is sharp if it takes more than a quarter of the reported accounts, and at least minFall.
const minFall = 3

// newSnapshot evaluates a journal. If it has unreadable lines, the kept events fill the gaps. Lines
// of forgotten months count for as long as the bank leaves them in the file, but removing them
// raises no alarm.
func newSnapshot(j *ledger.Journal, kept keptOutcomes, forgotten config.Forgotten) *Snapshot {
	o := &Snapshot{Journal: j}
	o.State.Unreadable = j.BadLines.Count + j.BadDates.Count
	labels := j.Labels(new(ledger.Ledger))
	o.listed = len(labels.Reports)
	if o.State.Unreadable > 0 {
		j.Events = restore(j.Events, kept.Events)
		labels = j.Labels(new(ledger.Ledger))
		o.listed = min(o.listed, len(labels.Reports))
		o.describeProblems()
	}
	for _, lines := range j.Unknown() {
		o.State.Unknown += lines
	}
	o.summary, o.warnings = labels.Summary, labels.Warnings
	reports := labels.Reports
	o.State.Reported = len(reports)
	old := forgottenReports(j.Events, forgotten)
	o.listed -= old
	o.toKeep = withoutForgotten(j.Events, forgotten)
	if lost := kept.Peak - (len(reports) - old); lost >= minFall && 4*lost > kept.Peak {
		o.State.Lost = lost
		o.Fall = new(alarm.NewFall(kept.Peak, kept.Peak-lost))
		o.notices = append(o.notices, o.Fall.Message+". If that is right, call riskprop monthly --accept")
	}
	status := make(map[string]string)
	for id := range reports {
		status[id] = labels.Outcomes[id]
	}
	o.TrainingDigest = store.Digest(fmt.Append(nil, reports, status))
	events, _ := json.Marshal(j.Events) // texts and numbers can be encoded
	o.Digest = store.Digest(fmt.Append(events, o.notices, labels.Notices))
	return o
}

// restore merges the readable events of a damaged file with the kept ones, which come first and
// stay in their order. So a line that has become unreadable keeps its outcome, and new lines count
// at once.
func restore(events, kept []ledger.Event) []ledger.Event {
	key := func(e ledger.Event) ledger.Event {
		return ledger.Event{ID: ledger.NormalizeID(e.ID), Meaning: e.Meaning, Date: e.Date}
	}
	all := slices.Clone(kept)
	missing := make(map[ledger.Event][]int) // indices of the kept events that no line has matched yet
	for i, e := range kept {
		missing[key(e)] = append(missing[key(e)], i)
	}
	var added []ledger.Event
	for _, e := range events {
		if at := missing[key(e)]; len(at) > 0 {
			all[at[0]] = e
			missing[key(e)] = at[1:]
		} else {
			added = append(added, e)
		}
	}
	// The keys have a bad date, so that a line whose date became unreadable is not added twice.
	restored := make(map[ledger.Event]bool)
	for e, at := range missing {
		if len(at) > 0 {
			e.Date = ledger.BadDate
			restored[e] = true
		}
	}
	return append(all, slices.DeleteFunc(added, func(e ledger.Event) bool { return restored[key(e)] })...)
}
