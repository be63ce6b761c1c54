package step

import (
	"encoding/hex"
	"slices"
	"strings"

	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
	"riskprop/schema"
)

// Inputs identifies the bank's local inputs to a month's prepared data.
type Inputs struct {
	Export   string // digest of the export, mapping and bank codes; empty without an export
	Codes    string // digest of the bank codes alone
	Training string // digest of the labels, the settings for learning, and the earlier months
	Visible  bool   // whether the settings reveal reported accounts by giving them a score of 1
}

// Record is the content of monthly.json, which tracks progress in a month's data folder. The folder
// and its record are created atomically. The zero value means that there is no folder.
type Record struct {
	Version int `json:"version"`

	// The [Inputs] from which the data were prepared. Training and Codes are empty for data
	// prepared in [History] mode. Release 0.3.0 did not record Codes.
	Export   string `json:"export"`
	Codes    string `json:"codes,omitempty"`
	Training string `json:"lessons,omitempty"`
	Visible  bool   `json:"visible,omitempty"`

	Files string `json:"files,omitempty"` // digest of the export files alone; empty in release 0.3.0
	// Refused records that a changed mapping could not read the unchanged export files. It holds
	// the Inputs.Export digest of the last such failure. The existing data are kept while that
	// digest stays the same.
	Refused string `json:"refused,omitempty"`
	// History is the digest of the earlier months' exports when this export was compared with them.
	// Releases up to 0.8.0 omit it.
	History string `json:"history,omitempty"`
	// Warnings holds the warnings about the export, which may name accounts. It is nil, rather than
	// empty, if a release up to 0.8.0 prepared or last saved the month.
	Warnings warning.List `json:"warnings,omitzero"`

	// Screened says that every finding which makes the sums wrong has raised an alarm. Releases up
	// to 0.9.0 only warned of most.
	Screened bool `json:"screened,omitempty"`
	// Checks is the version of the checks that the export has passed, or 0 in releases up to
	// 0.10.0. Data with an earlier version than [CurrentChecks] are prepared again before a new
	// attempt.
	Checks int `json:"checks,omitempty"`

	// Written describes the data files as they were built, by name. It omits totals.json, and is
	// nil in releases up to 0.6.0.
	Written map[string]File `json:"written,omitempty"`

	Alarms   alarm.List        `json:"alarms,omitempty"`   // alarms raised by the export, labels or attempts
	Accepted string            `json:"accepted,omitempty"` // when a person accepted the alarms
	Trained  map[string]int    `json:"trained,omitempty"`  // number of reports used for training, by month
	Undated  map[string]string `json:"undated,omitempty"`  // month assumed for each account reported without a date

	Session    string   `json:"session,omitempty"`     // the session to which the data are bound
	Labels     string   `json:"labels,omitempty"`      // digest of the labels and other inputs of report.html
	LabelsFile string   `json:"labels_file,omitempty"` // path of the labels file; see config.LabelSource
	TrainOn    []string `json:"train_on,omitempty"`    // additional labels that mean "reported"
	Alerts     int      `json:"alerts,omitempty"`      // configured number of alerts; used by analysis.Read

	// OutcomesFile is the path of the saved copy of the outcomes. Releases up to 0.8.0 omit it.
	OutcomesFile string `json:"outcomes_file,omitempty"`

	// Results holds the sizes with which release 0.7.0 wrote the session's result files, by name.
	// No other release sets it.
	Results map[string]int64 `json:"results,omitempty"`

	// Reported is the folder name of the month's latest report, local or joint; see
	// [Record.LastReport]. Releases up to 0.9.0 omit it.
	Reported string `json:"reported,omitempty"`

	Failed string `json:"failed,omitempty"` // last session that failed with these data
	Scored string `json:"scored,omitempty"` // value of Export in an earlier run of the month

	Attempt   Attempt      `json:"attempt,omitzero"`   // the bank's latest attempt
	Announced Announcement `json:"announced,omitzero"` // the bank's latest event
}

// CurrentChecks is this release's [Record.Checks]. A release with new findings increments it.
const CurrentChecks = 1

// File identifies the content of a data file.
type File struct {
	Size int64  `json:"size"`
	Hash string `json:"hash"`
}

// Attempt records the terms and export with which a bank began a session. Release 0.3.0 did not
// record it.
type Attempt struct {
	Session string `json:"session"`
	Edition uint32 `json:"edition"`
	Terms   string `json:"terms"`
	Export  string `json:"export"`
	Time    int64  `json:"time"`

	Absent schema.Members `json:"absent,omitempty"` // omitted members, by index in the month's member list

	DifferentAmounts string `json:"different_amounts,omitempty"` // see [Snapshot.DifferentAmounts]
}

// Announcement caches the bank's last published state, so that it can be checked offline.
type Announcement struct {
	State   schema.MonthState `json:"state"`
	Session string            `json:"session"`
}

// Exists reports whether "riskprop monthly" has created the month's folder.
func (r Record) Exists() bool { return r.Export != "" }

// Finished reports whether the results of the session were written.
func (r Record) Finished() bool { return r.Labels != "" }

// LastReport returns the folder name of the month's latest report, or "" if there was none. The
// folder may since have been removed.
func (r Record) LastReport() string {
	switch {
	case r.Reported != "":
		return r.Reported
	case r.Finished():
		return r.Session
	case r.Training != "" && !r.Screened: // an earlier release has prepared the data, and so reported on them
		return "unknown"
	}
	return ""
}

// AwaitsPerson reports whether there are alarms that nobody has accepted.
func (r Record) AwaitsPerson() bool { return r.Alarms != nil && r.Accepted == "" }

// AwaitsReview reports whether the unaccepted alarms include one about an abandoned key.
func (r Record) AwaitsReview() bool { return r.AwaitsPerson() && r.Alarms.OfKind(alarm.Key) != nil }

// AlarmCode returns a short digest of the alarms and the export, or "" if there are no alarms.
func (r Record) AlarmCode() string {
	if r.Alarms == nil {
		return ""
	}
	digest := schema.Digest("riskprop/v1 alarms", []byte(r.Export), []byte(strings.Join(r.Alarms.Texts(), "\n")))
	return hex.EncodeToString(digest[:4])
}

// AddAlarm adds an alarm to a record that has replaced old. Like [Record.Rebuilt], it withdraws the
// acceptance if the alarm is new.
func (r *Record) AddAlarm(a alarm.Alarm, old Record) {
	r.Alarms = append(r.Alarms, a)
	if !old.Alarms.Contains(a) {
		r.Accepted = ""
	}
}

// Rebuilt returns the record that replaces r when the data are prepared again. Alarms stay accepted
// unless the export changed or a new alarm appeared. Alarms about keys do not depend on the data,
// and are kept until the month is repeated.
func (r Record) Rebuilt(in Inputs, alarms alarm.List) Record {
	if r.Session == "" {
		alarms = slices.Concat(alarms, r.Alarms.OfKind(alarm.Key))
	}
	next := Record{
		Export: in.Export, Codes: in.Codes, Training: in.Training, Visible: in.Visible, Alarms: alarms,
		Undated: r.Undated, Scored: r.Scored, Attempt: r.Attempt, Announced: r.Announced, Screened: true,
		Checks: CurrentChecks, Reported: r.LastReport(),
	}
	if r.Session != "" {
		next.Scored = r.Export
	}
	if r.Session != "" && r.Attempt.Session == "" {
		next.Attempt = Attempt{Session: r.Session, Export: r.Export}
	}
	isNew := func(a alarm.Alarm) bool { return !r.Alarms.Contains(a) }
	if next.Export == r.Export && !slices.ContainsFunc(alarms, isNew) {
		next.Accepted = r.Accepted
	}
	return next
}
