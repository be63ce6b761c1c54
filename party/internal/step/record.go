package step

import (
	"encoding/hex"
	"slices"
	"strings"

	"riskprop/party/internal/alarm"
	"riskprop/schema"
)

// Inputs identify everything of the bank's own that a month's data depend on.
type Inputs struct {
	Export   string // digest of the export, the mapping and the bank codes; empty: there is no export
	Codes    string // digest of the bank codes alone
	Training string // digest of the labels, the settings for learning, and the earlier months
	Visible  bool   // the settings let reported accounts send a score of 1
}

// Record is monthly.json, which says what has been done in a month's folder. The folder appears
// complete, with its record. The zero value stands for no folder.
type Record struct {
	Version int `json:"version"`

	// The [Inputs] of the data. Training is empty if they were prepared only for later months, and
	// Codes also if release 0.3.0 has made them.
	Export   string `json:"export"`
	Codes    string `json:"codes,omitempty"`
	Training string `json:"lessons,omitempty"`
	Visible  bool   `json:"visible,omitempty"`

	Files   string `json:"files,omitempty"`   // digest of the export alone; release 0.3.0 has stored none
	Refused string `json:"refused,omitempty"` // an Export of the same files that cannot be prepared

	Alarms   alarm.List        `json:"alarms,omitempty"`   // about the export and the labels
	Accepted string            `json:"accepted,omitempty"` // when a person accepted them
	Trained  map[string]int    `json:"trained,omitempty"`  // reports, by month
	Undated  map[string]string `json:"undated,omitempty"`  // by account: the month of a report without a date

	Session    string   `json:"session,omitempty"`     // the session to which the data are bound
	Labels     string   `json:"labels,omitempty"`      // digest of the labels and other inputs of its report
	LabelsFile string   `json:"labels_file,omitempty"` // see config.LabelSource
	TrainOn    []string `json:"train_on,omitempty"`    // likewise
	Alerts     int      `json:"alerts,omitempty"`      // the capacity, for analysis.Read

	Failed string `json:"failed,omitempty"` // the last attempt that has failed on these data
	Scored string `json:"scored,omitempty"` // the Export of an earlier run of the month

	Attempt   Attempt      `json:"attempt,omitzero"`   // the latest that the bank has begun
	Announced Announcement `json:"announced,omitzero"` // the bank's latest event
}

// Attempt says with what a bank has begun a session. It is zero if release 0.3.0 has begun it.
type Attempt struct {
	Session string `json:"session"`
	Edition uint32 `json:"edition"`
	Terms   string `json:"terms"`
	Export  string `json:"export"`
	Time    int64  `json:"time"`

	Absent schema.Members `json:"absent,omitempty"` // of the members in Terms
}

// Announcement lets a call know without a connection whether the log has the bank's state.
type Announcement struct {
	State   schema.MonthState `json:"state"`
	Session string            `json:"session"`
}

// Exists reports whether the month has a folder that monthly has made.
func (r Record) Exists() bool { return r.Export != "" }

// Finished reports whether the results of the session were written.
func (r Record) Finished() bool { return r.Labels != "" }

// AwaitsPerson reports whether there are alarms that nobody has accepted.
func (r Record) AwaitsPerson() bool { return r.Alarms != nil && r.Accepted == "" }

// AlarmCode identifies the alarms and their export. It is empty without alarms.
func (r Record) AlarmCode() string {
	if r.Alarms == nil {
		return ""
	}
	digest := schema.Digest("riskprop/v1 alarms", []byte(r.Export), []byte(strings.Join(r.Alarms.Messages(), "\n")))
	return hex.EncodeToString(digest[:4])
}

// Rebuilt returns the record of the data that replace r's. An acceptance lasts until the export
// changes, or there is a new alarm.
func (r Record) Rebuilt(in Inputs, alarms alarm.List) Record {
	next := Record{
		Export: in.Export, Codes: in.Codes, Training: in.Training, Visible: in.Visible, Alarms: alarms,
		Undated: r.Undated, Scored: r.Scored, Attempt: r.Attempt, Announced: r.Announced,
	}
	if r.Session != "" {
		next.Scored = r.Export
	}
	if r.Session != "" && r.Attempt.Session == "" {
		next.Attempt = Attempt{Session: r.Session, Export: r.Export}
	}
	isNew := func(a alarm.Alarm) bool { return !slices.Contains(r.Alarms, a) }
	if next.Export == r.Export && !slices.ContainsFunc(alarms, isNew) {
		next.Accepted = r.Accepted
	}
	return next
}
