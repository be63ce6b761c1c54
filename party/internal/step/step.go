// Package step decides what a bank does next in a month. [Next] is a pure function from a
// [Snapshot] of all inputs to a [Step]. Its caller performs the step, takes a new snapshot, and asks
// again: at the start, at each poll, and before each round that leads to the scores.
//
// All times are Unix times in seconds.
package step

import (
	"slices"

	"riskprop/party/month"
	"riskprop/schema"
)

// Snapshot is everything that a step depends on.
type Snapshot struct {
	Self    string
	Mode    Mode
	Now     int64
	Late    bool // the deadline has passed, also by the log's clock if there is a connection
	Terms   month.Terms
	MaxRuns int // 0: no limit

	Inputs  Inputs
	Record  Record
	Sent    []string // the month's sessions in which the bank has sent scores, or is about to
	Results bool     // the scores of Record.Session are on the disk
	Kept    string   // an attempt under Terms whose data were set aside for a repeat

	Uploading bool // files are arriving, which Inputs lack: no new attempt begins

	Fold *month.Fold // nil without a connection
	Call
}

// Mode is the purpose of a call.
type Mode int

// The modes.
const (
	Run     Mode = iota
	DryRun       // up to the session, on a copy of the data
	History      // only the data, for a later month to compare with and to train on
)

// Call is what the running call remembers. A kill loses it.
type Call struct {
	Loaded      bool              // [Load] has passed on the present data
	Broken      bool              // an input cannot be read, or [Prepare], [Reuse] or [Load] has failed
	Unreachable bool              // [TryConnect] has failed
	Skew        int64             // how far the clock is ahead of the log's
	WrongClock  bool              // see [month.Fold.WrongClock]
	Stopping    bool              // the call was cancelled during [Wait]
	Sending     bool              // the first score is about to leave
	Ended       string            // a session that has ended without a result during [TakePart]
	Unusable    string            // a session that the bank has begun with other data, or on another log
	Refused     string            // Unusable, if the cause is that the data differ
	Announced   schema.MonthEvent // the last event of this call
}

// Step is what to do next. Its kind says which fields are set.
type Step struct {
	Kind    Kind
	Session string
	Edition uint32         // of the invitation with the session's terms; 0: the latest
	Absent  schema.Members // of those terms
	Inputs  Inputs
	Record  Record
	Event   schema.MonthEvent
}

// Kind is the kind of a step.
type Kind string

// The steps after which the call goes on.
const (
	Prepare    Kind = "prepare"     // make the data anew for Inputs; Session has refused the old ones
	Reuse      Kind = "reuse"       // the same, from the present data in place of the export
	Restore    Kind = "restore"     // bring back the data of Session
	Save       Kind = "save"        // write Record
	Load       Kind = "load"        // check the data for a session, and connect
	Connect    Kind = "connect"     // connect, however long it takes
	TryConnect Kind = "try-connect" // connect, if the servers answer at once
	Note       Kind = "note"        // write the note that release 0.3.0 waits for
	Announce   Kind = "announce"    // write Event
	Wait       Kind = "wait"        // for the log or the inputs to change
	TakePart   Kind = "take-part"   // in Session, on Edition's terms, without Absent, until another step
	Withdraw   Kind = "withdraw"    // abort Session, without blame; Absent have fallen silent in it
)

// The steps that end the call.
const (
	Idle      Kind = "idle"       // the bank is no member
	NoExport  Kind = "no-export"  // the export is awaited
	Alarm     Kind = "alarm"      // a person must look at the export
	Usable    Kind = "usable"     // the data of an earlier month are up to date
	Checked   Kind = "checked"    // a dry run has passed
	Done      Kind = "done"       // Session has its results; the report may need today's labels
	Stop      Kind = "stop"       // see Call.Stopping
	Fail      Kind = "fail"       // with the error behind Call.Broken, Ended or Unusable
	Hold      Kind = "hold"       // Session is outdated, and withdrawing from it would spend the month
	Late      Kind = "late"       // the deadline has passed
	Clock     Kind = "clock"      // see Call.WrongClock
	OverLimit Kind = "over-limit" // the terms name a new run, and max_runs allows none
	Spent     Kind = "spent"      // only a repeat can give the month a result
	LeftOut   Kind = "left-out"   // the others have sent their scores in Session without the bank
)

// Ends reports whether a step of this kind ends the call.
func (k Kind) Ends() bool {
	final := []Kind{
		Idle, NoExport, Alarm, Usable, Checked, Done, Stop, Fail, Hold, Late, Clock, OverLimit, Spent, LeftOut,
	}
	return slices.Contains(final, k)
}
