// Package rounds has the views of a replay, for replay and audit --follow. Each appends to its output
// as the audit goes on, and keeps no more than a few lines.
package rounds

import (
	"fmt"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/audit"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// Mark begins the line of a fault.
const Mark = "!!"

// View shows a replay.
type View interface {
	audit.View
	End() // is called after the audit, before the verdict is shown
}

// title names a session and its members.
func title(s *session.Description) string {
	text := "Propagation"
	if s.Proto == schema.Keygen {
		text = "Key generation"
	}
	if s.ID != s.Proto { // the demo's sessions have their kinds as ids
		text += " " + s.ID
	}
	return fmt.Sprintf("%s of %s, protocol %d", text, human.List(s.Roster.Names()), s.Protocol())
}

// remark returns a line with the fault or the note of an event, or "".
func remark(e audit.Event) string {
	where := fmt.Sprintf("round %d (%s)", e.Round, e.Name)
	if e.Subject != "" && !e.Completes { // what follows from a complete round is not its last record's
		where += ", " + e.Subject
	}
	switch {
	case e.Fault != "":
		return fmt.Sprintf("%s %s: %s", Mark, human.Uncut(where), human.Uncut(e.Fault))
	case e.Note != "":
		return fmt.Sprintf("   %s: %s", human.Uncut(where), human.Uncut(e.Note))
	}
	return ""
}

// Only passes on the events of one round, if it has one, and all faults.
type Only struct {
	View
	Round *int

	found bool
	last  int // the highest round so far
}

// Event implements audit.View.
func (o *Only) Event(e audit.Event) {
	wanted := o.Round == nil || e.Round == *o.Round
	o.found = o.found || wanted
	o.last = max(o.last, e.Round)
	if wanted || e.Fault != "" {
		o.View.Event(e)
	}
}

// Err returns an error if no session had the round.
func (o *Only) Err() error {
	if o.Round == nil || o.found {
		return nil
	}
	return fmt.Errorf("there is no round %d: the last one is %d (omit --round to list them)",
		*o.Round, o.last)
}

// jsonLines writes a line for each event.
type jsonLines struct{ ui *ui.UI }

// NewJSON returns the view of --json.
func NewJSON(u *ui.UI) View { return jsonLines{u} }

func (j jsonLines) Event(e audit.Event) {
	_ = j.ui.JSON(e) // fails only for a time beyond the year 9999, which a log does not store
}

func (jsonLines) Begin(*session.Description) {}
func (jsonLines) Stage(audit.Stage)          {}
func (jsonLines) End()                       {}
