package rounds

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/party"
	"riskprop/party/audit"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// maxListed is the maximum number of parts shown for each head.
const maxListed = 10

// detail shows the decoded events of the selected rounds.
type detail struct {
	ui       Printer
	selected func(audit.Event) bool
	title    string // session title; cleared once printed
	round    int    // number of the session's latest round that has a heading, or -1
	shown    bool
}

// NewDetail returns the view for --round. It decodes the events for which selected returns true,
// and shows only the faults of other events.
func NewDetail(u Printer, selected func(audit.Event) bool) View {
	return &detail{ui: u, selected: selected}
}

func (d *detail) Begin(s *session.Description) { d.title, d.round = title(s), -1 }

func (d *detail) Event(e audit.Event) {
	selected := d.selected(e)
	if selected && e.Round != d.round {
		d.End()
		if d.title != "" {
			d.ui.Say("%s", d.title)
		}
		d.ui.Say("Round %d (%s), in the phase %s. %s", e.Round, e.Name, e.Phase, e.Purpose)
		d.title, d.round, d.shown = "", e.Round, true
	}
	if selected && e.Bytes > 0 {
		d.ui.Say("\n%s  %s → %s  %s  %s", e.Kind, e.From, e.To, human.Size(int64(e.Bytes)), human.Uncut(e.Subject))
		for _, f := range fields(e) {
			d.ui.Say("    %-18s %s", f.Name, human.Uncut(f.Value))
		}
	}
	if e.Fault != "" {
		d.ui.Say("%s", remark(e))
	}
}

func (d *detail) Stage(audit.Stage) {}

func (d *detail) End() {
	if d.shown {
		d.ui.Say("")
	}
}

// fieldList holds the name-value lines printed below an event.
type fieldList []schema.Field

// add adds a line, unless its value is empty.
func (l *fieldList) add(name, value string) {
	if value != "" {
		*l = append(*l, schema.Field{Name: name, Value: value})
	}
}

// fields returns lines describing e's content and the session's state after e.
func fields(e audit.Event) (l fieldList) {
	if e.Kind == "sealed" {
		l.add("content", strings.TrimPrefix(e.Content+", sealed for "+e.To, ", "))
		return l // an auditor cannot decrypt sealed parts, so there is no new state to show
	}
	l.add("content", e.Content)
	if e.Head != nil {
		l.addHead(e)
	}
	if e.Part != nil {
		l.addPart(e.Part)
	}
	l.add("note", e.Note)
	if e.Completes {
		l.add("=> state", fmt.Sprintf("round %d is complete; next: %s", e.Round, e.State.Name))
		l.add("=> transcript hash", e.State.Transcript)
	} else {
		l.add("=> state", state(e.State))
	}
	return l
}

func (l *fieldList) addHead(e audit.Event) {
	l.add("signed by", fmt.Sprintf("%s; number %d on the log, stored %s", e.From, e.Sequence, e.Time.Format(human.Time)))
	l.add("transcript hash", short(e.Head.Transcript))
	l.add("software", e.Head.Software)
	for _, part := range e.Head.Parts[:min(len(e.Head.Parts), maxListed)] {
		l.add("lists", fmt.Sprintf("%d bytes for %s, SHA-256 %s", part.Bytes, part.To, short(part.SHA256)))
	}
	if more := len(e.Head.Parts) - maxListed; more > 0 {
		l.add("lists", human.Count(more, "more part"))
	}
	if e.Kind == "vote" {
		l.add("without", human.List(e.Head.Absent))
	}
	l.add("reason", e.Head.Reason)
	l.add("blames", e.Head.Culprit)
}

func (l *fieldList) addPart(part *audit.DecodedPart) {
	for _, parameter := range part.Manifest {
		l.add("terms", parameter.Name+": "+short(parameter.Value))
	}
	if part.Values == nil {
		return
	}
	values := strings.Join(part.Values, ", ")
	if part.Count > len(part.Values) {
		values += ", …"
	}
	l.add("numbers", fmt.Sprintf("%d of %d bytes, from index %d", part.Count, part.Width, part.First))
	l.add("values", values)
}

// state returns a one-line summary of the heads and votes received in s, and of what is still
// awaited.
func state(s party.State) string {
	var facts []string
	add := func(format string, names []string) {
		if names != nil {
			facts = append(facts, fmt.Sprintf(format, human.List(names)))
		}
	}
	add("heads of %s", s.Heads)
	add("votes of %s", s.Votes)
	if len(s.Waiting) > 0 && slices.Contains(s.Heads, s.Waiting[0]) {
		add("waiting for more from %s", s.Waiting) // an awaited member's head has arrived, but not its vote or part
	} else {
		add("waiting for %s", s.Waiting)
	}
	if s.Unread > 0 {
		facts = append(facts, human.Count(s.Unread, "public part")+" to read")
	}
	if facts == nil {
		return s.Name
	}
	return strings.Join(facts, "; ")
}

// short abbreviates text if it is a 64-digit hex digest, and otherwise returns it unchanged.
func short(text string) string {
	const digest, edge = 64, 8
	if len(text) != digest || strings.Trim(text, "0123456789abcdef") != "" {
		return text
	}
	return text[:edge] + "…" + text[digest-edge:]
}
