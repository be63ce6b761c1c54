package ui

import (
	"context"
	"strings"

	"github.com/rs/zerolog"

	"riskprop/party/client"
)

// Hooks returns the callbacks that the client package uses to report events through u and to prompt
// for passphrases.
func (u *UI) Hooks(logger zerolog.Logger) client.Hooks {
	return client.Hooks{
		Progress: u.showEvent,
		Logger:   logger,
		Passphrase: func(ctx context.Context, file string) ([]byte, error) {
			return readTerminal(ctx, u, "Passphrase for "+file)
		},
	}
}

func (u *UI) showEvent(e client.Event) {
	switch {
	case e.Kind == client.Warning:
		u.Warn("%s", e.Text)
	case e.Kind == client.Outage && u.quiet && u.json.Load(): // u.Answer prints nothing with --quiet and --json
		u.Detail("%s", strings.TrimSpace(e.Text))
	case e.Kind == client.Outage: // shown even with --quiet, to explain why the party is waiting
		u.Answer("%s", e.Text)
	case u.quiet:
	case e.Kind == client.Remark:
		u.Note("%s", e.Text)
	case e.Kind == client.Info:
		u.Say("%s", e.Text)
	default:
		u.ShowSteps(e.Text, e.Step, e.Steps)
	}
}

// ShowSteps shows activity on the progress line, with a bar if steps is positive.
func (u *UI) ShowSteps(activity string, step, steps int) {
	if steps > 0 {
		u.Show("  %s  %s", activity, Bar(step, steps))
	} else {
		u.Show("  %s …", activity)
	}
}

// ShowReading shows how much of a file has been read.
func (u *UI) ShowReading(file string, percent int) { u.ShowSteps("reading "+file, percent, 100) }
