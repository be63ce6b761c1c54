// Package watch shows a running session on the terminal, for status --watch.
package watch

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/human"
	"riskprop/party/session"
)

const (
	redrawEvery = time.Second     // so that durations grow
	clearScreen = "\x1b[H\x1b[2J" // empties a terminal and goes to its first line
)

// Screen shows sessions.
type Screen struct {
	UI     *ui.UI
	Logger zerolog.Logger
	All    bool                      // a row for every round
	Outage func() (jet.Outage, bool) // the present outage of the log; may be nil
	Now    func() time.Time
	Ticks  <-chan time.Time // when to update the table; nil: every second

	shown string // by Update
}

// Update shows a text unless it is the same as the last. On a terminal it replaces that one.
func (s *Screen) Update(text string) {
	switch {
	case text == s.shown:
	case s.UI.Live():
		s.UI.Text(clearScreen + text)
	default:
		s.UI.Text(s.Now().UTC().Format(human.Time) + "\n" + text + "\n")
	}
	s.shown = text
}

// Follow follows a session until it has ended. On a terminal it updates the table after every
// change and every tick. Elsewhere it writes the table once, when everything on the log has been
// read, and then a line for every head.
func (s Screen) Follow(ctx context.Context, t *session.Tracker) error {
	if s.Ticks == nil {
		s.Ticks = time.Tick(redrawEvery)
	}
	changed := make(chan struct{}, 1)
	onChange := func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	}
	var onHead func(string)
	if !s.UI.Live() {
		onHead = func(line string) { s.UI.Say("%s", line) }
	}
	ended := make(chan error, 1)
	go func() { ended <- t.Follow(ctx, s.Logger, onHead, onChange) }()
	for drawn := false; ; {
		select {
		case err := <-ended:
			switch {
			case err != nil:
				return err
			case s.UI.Live() || !drawn:
				s.draw(t)
			default:
				s.UI.Say("%s", strings.Join(t.Status(s.Now()).Sentences(), "\n"))
			}
			return nil
		case <-changed:
		case <-s.Ticks:
			if !drawn {
				continue // not everything has been read
			}
		}
		if s.UI.Live() || !drawn {
			s.draw(t)
			drawn = true
		}
	}
}

// draw writes the table, after a note if the log does not answer. On a terminal it replaces the
// last one.
func (s Screen) draw(t *session.Tracker) {
	text := t.Status(s.Now()).Text(s.All)
	if s.Outage != nil {
		if outage, out := s.Outage(); out {
			text = fmt.Sprintf("The log has not answered for %s: %s\nThe table may be out of date.\n\n",
				human.Duration(s.Now().Sub(outage.Since).Seconds()), human.OneLine(outage.Err)) + text
		}
	}
	if s.UI.Live() {
		text = clearScreen + text
	}
	s.UI.Text(text)
}
