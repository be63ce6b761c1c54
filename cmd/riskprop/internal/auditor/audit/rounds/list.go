package rounds

import (
	"riskprop/party/audit"
	"riskprop/party/human"
	"riskprop/party/session"
)

// list shows a line for each message.
type list struct {
	ui    Printer
	width int // width of the from and to columns; 0 before the first session
}

// NewList returns the view for --all, which lists every message.
func NewList(u Printer) View { return &list{ui: u} }

func (l *list) Begin(s *session.Description) {
	l.End()
	l.width = len("from")
	for _, name := range s.Roster.Names() {
		l.width = max(l.width, len(name))
	}
	l.ui.Say("%s", title(s))
	l.ui.Say("%5s  %-12s  %-8s  %-*s   %-*s  %8s  %s",
		"round", "name", "kind", l.width, "from", l.width, "to", "bytes", "subject")
}

func (l *list) Event(e audit.Event) {
	if e.Bytes > 0 { // skip events that only report a fault and carry no record
		l.ui.Say("%5d  %-12s  %-8s  %-*s → %-*s  %8s  %s",
			e.Round, e.Name, e.Kind, l.width, e.From, l.width, e.To, human.Size(int64(e.Bytes)), human.Uncut(e.Subject))
	}
	if line := remark(e); line != "" {
		l.ui.Say("%s", line)
	}
}

func (l *list) Stage(audit.Stage) {}

func (l *list) End() {
	if l.width > 0 {
		l.ui.Say("")
	}
}
