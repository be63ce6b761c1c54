// Package step decides what a bank does next in a month. [Next] is a pure function from a
// [Snapshot] of all inputs to a [Step]. Its caller performs the step, takes a new snapshot, and
// asks again. It does so at startup, whenever it polls for changes, and before each protocol round
// until the scores are sent.
//
// Data are bound to a session once the [Record] assigns them to it. All times are Unix times in
// seconds.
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
	Late    bool // the deadline has passed by the local clock and, if connected, by the log's clock
	Terms   month.Terms
	MaxRuns int // maximum runs per month, or 0 for no limit

	DifferentAmounts string // the party file's allow_different_amounts, joined with spaces

	Inputs  Inputs
	Record  Record
	Sent    []string // the month's sessions in which the bank has sent scores, or is about to
	Damaged bool     // a data file is missing, truncated or edited
	Results bool     // the scores of Record.Session exist on disk
	Kept    string   // a session that belongs to the current Terms but whose data have been archived

	// NewHistory is set in History mode if the earlier months' exports have changed since the
	// month's export was compared with them.
	NewHistory bool

	// Uploading is set while export files are still arriving. Inputs excludes those files, and no
	// attempt begins in the meantime.
	Uploading bool

	Fold *month.Fold // the month's state as read from the log; nil if not connected
	Call
}

// Mode is the purpose of an invocation.
type Mode int

// The modes of an invocation.
const (
	Run     Mode = iota
	DryRun       // work on a copy of the data and stop before the session
	History      // only prepare data, for comparison and training in later months
)

// Call is the in-memory state of the current invocation.
type Call struct {
	Loaded      bool              // [Load] has succeeded for the current data
	Broken      bool              // an input cannot be read, or [Prepare], [Reuse] or [Load] has failed
	Unreachable bool              // [TryConnect] has failed
	Skew        int64             // seconds by which the local clock is ahead of the log's
	WrongClock  bool              // the local clock is wrong; see [month.Fold.WrongClock]
	Stopping    bool              // the invocation was cancelled during [Wait]
	Sending     bool              // the first score is about to be sent
	Ended       string            // a session that has ended without a result during [TakePart]
	Unusable    string            // a session that the bank has begun with other data, or on another log
	Refused     string            // a session that the bank has begun with other data; also stored in Unusable
	Barred      string            // an outdated session that needs the bank's first score
	Announced   schema.MonthEvent // last event published by this invocation
}

// Step describes the next action. Kind determines which fields are set.
type Step struct {
	Kind    Kind
	Session string
	Edition uint32         // invitation edition that defines the session's terms; 0 for the latest
	Absent  schema.Members // members to omit, by index in the member list of the session's terms
	Inputs  Inputs
	Record  Record
	Event   schema.MonthEvent
}

// Kind is the kind of a step.
type Kind string

// Steps after which the invocation continues.
const (
	Prepare    Kind = "prepare"     // build data from Inputs; Session names any session that rejected the old data
	Reuse      Kind = "reuse"       // like Prepare, but from the existing data instead of the export
	Restore    Kind = "restore"     // make Session's archived data the month's current data again
	Save       Kind = "save"        // write Record to monthly.json
	Load       Kind = "load"        // validate the data for a session and connect to the log
	Connect    Kind = "connect"     // connect, however long it takes
	TryConnect Kind = "try-connect" // connect, if the servers answer at once
	Announce   Kind = "announce"    // publish Event on the log
	Wait       Kind = "wait"        // wait for the log or the inputs to change
	TakePart   Kind = "take-part"   // run Session under Edition, omitting Absent, until the step changes
	Withdraw   Kind = "withdraw"    // abort Session without blame; Absent lists any unresponsive members
)

// Steps that end the invocation.
const (
	Idle      Kind = "idle"       // the bank is not a member
	NoExport  Kind = "no-export"  // the export is missing or incomplete
	Alarm     Kind = "alarm"      // a person must review and accept the alarms
	Usable    Kind = "usable"     // an earlier month's data are ready to use
	Checked   Kind = "checked"    // a dry run has passed
	Done      Kind = "done"       // Session has results; the report may need updating with new labels
	Stop      Kind = "stop"       // the invocation was cancelled while waiting
	Fail      Kind = "fail"       // the inputs or Session caused an error; see Call.Broken, Ended and Unusable
	Hold      Kind = "hold"       // Session can neither continue (as when inputs or terms change) nor be replaced
	Late      Kind = "late"       // the deadline has passed
	Clock     Kind = "clock"      // the local clock is wrong
	Outdated  Kind = "outdated"   // the terms are outdated, and the bank has sent no score under them
	OverLimit Kind = "over-limit" // the terms call for a new run, which would exceed max_runs
	Spent     Kind = "spent"      // no attempt is left; the operator must repeat the month
	LeftOut   Kind = "left-out"   // the others have sent their scores in Session without the bank
)

// Ends reports whether a step of this kind ends the invocation.
func (k Kind) Ends() bool {
	final := []Kind{
		Idle, NoExport, Alarm, Usable, Checked, Done, Stop, Fail, Hold, Late, Clock, OverLimit, Spent, LeftOut,
		Outdated,
	}
	return slices.Contains(final, k)
}
