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

const redrawEvery = time.Second // keeps the displayed durations current

// Screen displays a session's progress.
type Screen struct {
	UI     *ui.UI
	Logger zerolog.Logger
	All    bool                      // show a row for every round
	Outage func() (jet.Outage, bool) // returns the log's current outage, if any; may be nil
	Now    func() time.Time
	Ticks  <-chan time.Time // triggers redraws; nil means once a second

	shown string // text last passed to Update
}

// Update displays text if it has changed since the last call. On a terminal, it clears the screen
// first.
func (s *Screen) Update(text string) {
	switch {
	case text == s.shown:
	case s.UI.Live():
		s.UI.ClearScreen()
		s.UI.Text(text)
	default:
		s.UI.Text(s.Now().UTC().Format(human.Time) + "\n" + text + "\n")
	}
	s.shown = text
}

// Follow displays t's session until it ends. On a terminal, it redraws the table on every change
// and tick. Otherwise it prints the table once, after catching up with the log, and then one line
// per new head.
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
				s.UI.Text(strings.Join(t.Status(s.Now()).Sentences(), "\n") + "\n")
			}
			return nil
		case <-changed:
		case <-s.Ticks:
			if !drawn {
				continue // still catching up with the log
			}
		}
		if s.UI.Live() || !drawn {
			s.draw(t)
			drawn = true
		}
	}
}

// draw prints the table, preceded by a warning if the log is unreachable. On a terminal, it clears
// the screen first.
func (s Screen) draw(t *session.Tracker) {
	text := t.Status(s.Now()).Text(s.All)
	if s.Outage != nil {
		if outage, out := s.Outage(); out {
			text = fmt.Sprintf("The log has not answered for %s: %s\nThe table may be out of date.\n\n",
				human.Duration(s.Now().Sub(outage.Since).Seconds()), human.OneLine(outage.Err)) + text
		}
	}
	s.UI.ClearScreen()
	s.UI.Text(text)
}
