package rounds

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"

	"riskprop/party/audit"
	"riskprop/party/session"
)

// Selector is the value of --round. It selects rounds by any label that the overview prints: a
// number, a range of numbers, a phase or a name. The zero value selects every round.
type Selector struct {
	text        string // as given
	numeric     bool   // text is a number or a range
	first, last int    // inclusive range of rounds, if numeric
}

var selectorForm = regexp.MustCompile(`^(?:(\d{1,9})(?:-(\d{1,9}))?|[a-zA-Z][\w.*-]{0,39})$`)

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Selector) UnmarshalText(text []byte) error {
	match := selectorForm.FindStringSubmatch(string(text))
	if match == nil {
		return fmt.Errorf("invalid round %.40q: expected a number, a range such as 16-19, a phase or a name", text)
	}
	*s = Selector{text: match[0], numeric: match[1] != ""}
	s.first, _ = strconv.Atoi(match[1]) // fails only for a name
	s.last, _ = strconv.Atoi(cmp.Or(match[2], match[1]))
	if s.first > s.last {
		return fmt.Errorf("invalid range %s: put the lower number first", text)
	}
	return nil
}

// IsZero reports whether s selects every round because --round was omitted.
func (s Selector) IsZero() bool { return s.text == "" }

// Only is a View that forwards the events of the selected rounds, and faults from any round.
type Only struct {
	View
	Rounds Selector

	// A stage of several rounds has a name of its own, such as "search", which is known only when
	// the stage ends. If Rounds may be such a name, the stage's other events are held until then.
	held    []audit.Event
	inStage bool // the held events belong to the selected stage

	found bool
	last  int // the highest round so far
}

// Selects reports whether e, the event being forwarded, belongs to a selected round.
func (o *Only) Selects(e audit.Event) bool {
	s := o.Rounds
	if s.numeric {
		return s.first <= e.Round && e.Round <= s.last
	}
	return s.IsZero() || s.text == e.Phase || s.text == e.Name || o.inStage
}

// Begin implements audit.View.
func (o *Only) Begin(s *session.Description) {
	o.release(false)
	o.View.Begin(s)
}

// Event implements audit.View.
func (o *Only) Event(e audit.Event) {
	o.last = max(o.last, e.Round)
	if o.Rounds.numeric || o.Selects(e) {
		o.forward(e)
	} else {
		o.held = append(o.held, e)
	}
}

// Stage implements audit.View.
func (o *Only) Stage(s audit.Stage) {
	o.release(s.Name == o.Rounds.text)
	o.View.Stage(s)
}

// End implements View.
func (o *Only) End() {
	o.release(false)
	o.View.End()
}

// release forwards the held events if their stage is selected, and otherwise only their faults.
func (o *Only) release(selected bool) {
	o.inStage = selected
	for _, e := range o.held {
		o.forward(e)
	}
	o.held, o.inStage = nil, false
}

func (o *Only) forward(e audit.Event) {
	selected := o.Selects(e)
	o.found = o.found || selected
	if selected || e.Fault != "" {
		o.View.Event(e)
	}
}

// Err returns an error if no session had a selected round.
func (o *Only) Err() error {
	switch {
	case o.Rounds.IsZero() || o.found:
		return nil
	case o.Rounds.numeric:
		return fmt.Errorf("there is no round %s: the last one is %d (omit --round to list them)", o.Rounds.text, o.last)
	}
	return fmt.Errorf("the replay reached no round or phase named %q (omit --round to list them)", o.Rounds.text)
}
