package schema

import (
	"fmt"
	"slices"
	"strings"
)

// MonthEvent is a bank's announcement of its status in a monthly run. Like a [Note], it is stored
// as a round 0 head of a key generation session that is never run.
type MonthEvent struct {
	Month   string // month as YYYY-MM, such as 2026-11
	State   MonthState
	Session string   // session ID of the attempt that State refers to
	Edition uint32   // edition (revision number) of the bank's invitation, starting at 1
	Terms   [32]byte // digest of the month's terms in the bank's invitation
	Time    int64    // Unix time, by the bank's clock
	Absent  Members  // members that the bank proposes to exclude; empty unless State is MonthStarting
}

// MonthState is a bank's state in a [MonthEvent].
type MonthState string

// The states of a bank in a month.
const (
	MonthChecked  MonthState = "checked"  // a dry run passed; this does not mean that the bank is ready
	MonthReady    MonthState = "ready"    // the bank has prepared its data and is waiting to start
	MonthStarting MonthState = "starting" // the bank has seen that every member not in Absent is ready
	MonthPaused   MonthState = "paused"   // the bank is waiting before another attempt
	MonthExport   MonthState = "export"   // the bank is waiting for its systems to deliver the month's data
	MonthAlarm    MonthState = "alarm"    // the bank's data changed so much that a person must review it
	MonthFailed   MonthState = "failed"   // the bank's command ended with an error
	MonthStopped  MonthState = "stopped"  // the bank's command stopped; running it again resumes the month
	MonthSent     MonthState = "sent"     // the bank is sending scores in this attempt and cannot join another
	MonthDone     MonthState = "done"     // the bank has its results
	MonthSpent    MonthState = "spent"    // the bank has no results, and the terms allow it no further attempt
	MonthAbsent   MonthState = "absent"   // the other banks sent their scores without this one

	// MonthAlive is a heartbeat, and leaves the bank's state as it is.
	MonthAlive MonthState = "alive"
)

// monthHead is the wire format of a head that carries a MonthEvent. Release 0.3.0 cannot decode
// such heads and ignores them.
type monthHead struct {
	Transcript [32]byte
	Kind       Kind
	Software   string
	Event      MonthEvent
}

// maxEdition bounds MonthEvent.Edition. It exceeds the number of editions an invitation can hold.
const maxEdition = 1 << 20

func isMonth(text string) bool {
	year, month, _ := strings.Cut(text, "-")
	digits := strings.Trim(year+month, "0123456789") == ""
	return digits && len(year) == 4 && len(month) == 2 && month >= "01" && month <= "12"
}

func (e MonthEvent) validate(slot Slot) error {
	states := []MonthState{MonthChecked, MonthReady, MonthStarting, MonthPaused, MonthExport, MonthAlarm,
		MonthFailed, MonthStopped, MonthSent, MonthDone, MonthSpent, MonthAbsent, MonthAlive}
	switch {
	case slot.Proto != Keygen || slot.Round > 0:
		return fmt.Errorf("month event must be in round 0 of %s, got round %d of %s", Keygen, slot.Round, slot.Proto)
	case !isMonth(e.Month):
		return fmt.Errorf("invalid month %.40q: expected YYYY-MM", e.Month)
	case !slices.Contains(states, e.State):
		return fmt.Errorf("unknown month state %.40q", e.State)
	case e.Edition < 1 || e.Edition > maxEdition:
		return fmt.Errorf("edition must be between 1 and %d, got %d", maxEdition, e.Edition)
	case e.Time < 1 || e.Time > MaxDeadline:
		return fmt.Errorf("time must be between 1 and %d, got %d", int64(MaxDeadline), e.Time)
	case !e.Absent.Within(MaxMembers) || (e.Absent != 0 && e.State != MonthStarting):
		return fmt.Errorf("invalid set of absent members %#b in the state %s", e.Absent, e.State)
	}
	return ValidateSession(e.Session)
}
