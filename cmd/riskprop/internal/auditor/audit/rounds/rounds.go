// Package rounds renders the output of "replay" and "audit --follow". Each view prints as the audit
// proceeds, and retains at most one stage of it.
package rounds

import (
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/audit"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// Mark is the prefix of a line that reports a fault.
const Mark = "!!"

// View displays the events of a session as an audit replays them.
type View interface {
	audit.View
	End() // called after the audit, before the verdict is shown
}

// title returns a heading that names the session and its members.
func title(s *session.Description) string {
	text := "Propagation"
	if s.Proto == schema.Keygen {
		text = "Key generation"
	}
	if s.ID != s.Proto { // demo sessions use their kind as their ID, so avoid repeating it
		text += " " + s.ID
	}
	return fmt.Sprintf("%s of %s, protocol %d", text, human.List(s.Roster.Names()), s.Protocol())
}

// remark formats e's fault or note as a line. It returns "" if e has neither.
func remark(e audit.Event) string {
	where := fmt.Sprintf("round %d (%s)", e.Round, e.Name)
	if e.Subject != "" && !e.Completes { // do not attribute a whole round's outcome to its last record
		where += ", " + e.Subject
	}
	switch {
	case e.Fault != "":
		fault := strings.TrimPrefix(e.Fault, where+": ") // a round's error names the round itself
		return fmt.Sprintf("%s %s: %s", Mark, human.Uncut(where), human.Uncut(fault))
	case e.Note != "":
		return fmt.Sprintf("   %s: %s", human.Uncut(where), human.Uncut(e.Note))
	}
	return ""
}

// jsonLines writes a line for each event.
type jsonLines struct{ ui *ui.UI }

// NewJSON returns the view for --json, which prints one JSON line per event.
func NewJSON(u *ui.UI) View { return jsonLines{u} }

func (j jsonLines) Event(e audit.Event) {
	_ = j.ui.JSON(e) // fails only for a time beyond the year 9999, which a log does not store
}

func (jsonLines) Begin(*session.Description) {}
func (jsonLines) Stage(audit.Stage)          {}
func (jsonLines) End()                       {}
