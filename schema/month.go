package schema

import (
	"errors"
	"slices"
	"strings"
)

// MonthEvent is what a bank states about its part in a month. Its record has the slot of a [Note].
// It is exported for riskprop's own commands.
type MonthEvent struct {
	Month   string // such as 2026-11
	State   MonthState
	Session string   // the attempt that the state concerns
	Edition uint32   // number of editions in the bank's invitation
	Terms   [32]byte // digest of all terms of the month in that invitation
	Time    int64    // Unix time, by the bank's clock
	Absent  Members  // of MonthStarting: the members of Terms without which the bank would begin
}

// MonthState is a bank's state in a [MonthEvent].
type MonthState string

// The states of a bank in a month.
const (
	MonthChecked  MonthState = "checked"  // a dry run has passed, which is not readiness
	MonthReady    MonthState = "ready"    // a call waits with prepared data
	MonthStarting MonthState = "starting" // it has seen that all others are ready too
	MonthPaused   MonthState = "paused"   // it waits before another attempt
	MonthExport   MonthState = "export"   // it awaits its export again
	MonthAlarm    MonthState = "alarm"    // a person must look at its export
	MonthFailed   MonthState = "failed"   // its call has ended with an error
	MonthStopped  MonthState = "stopped"  // its call has ended, and another would go on
	MonthSent     MonthState = "sent"     // it sends scores in the attempt, and so in no other
	MonthDone     MonthState = "done"     // it has its results
	MonthSpent    MonthState = "spent"    // it has no results, and the terms allow it no further attempt
	MonthAbsent   MonthState = "absent"   // the others have sent their scores without it

	// MonthAlive is a heartbeat, and leaves the bank's state as it is.
	MonthAlive MonthState = "alive"
)

// monthHead is the encoding of a head with a MonthEvent. Release 0.3.0 cannot decode it, and so
// ignores it.
type monthHead struct {
	Transcript [32]byte
	Kind       Kind
	Software   string
	Event      MonthEvent
}

// maxEdition is more than the editions that fit into an invitation.
const maxEdition = 1 << 20

func isMonth(text string) bool {
	year, month, _ := strings.Cut(text, "-")
	digits := strings.Trim(year+month, "0123456789") == ""
	return digits && len(year) == 4 && len(month) == 2 && month >= "01" && month <= "12"
}

func (e MonthEvent) validate(slot Slot) error {
	states := []MonthState{MonthChecked, MonthReady, MonthStarting, MonthPaused, MonthExport, MonthAlarm,
		MonthFailed, MonthStopped, MonthSent, MonthDone, MonthSpent, MonthAbsent, MonthAlive}
	if slot.Proto != Keygen || slot.Round > 0 || !isMonth(e.Month) ||
		!slices.Contains(states, e.State) || e.Edition < 1 || e.Edition > maxEdition ||
		e.Time < 1 || e.Time > MaxDeadline ||
		!e.Absent.Within(MaxMembers) || (e.Absent != 0 && e.State != MonthStarting) {
		return errors.New("an invalid event of a month")
	}
	return ValidateSession(e.Session)
}
