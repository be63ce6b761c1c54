package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"riskprop/party/config"
)

// Hooks lets a long-running operation interact with its caller. The zero value reports nothing and
// never prompts.
type Hooks struct {
	// Progress receives events, possibly from several goroutines at once. It must return quickly.
	Progress func(Event)

	// Passphrase supplies the passphrase of an encrypted file for which the configuration names
	// neither passphrase_file nor passphrase_command. The result is wiped after use.
	Passphrase func(ctx context.Context, file string) ([]byte, error)

	// Logger receives structured details. Secrets, account ids and scores are never logged.
	Logger zerolog.Logger
}

// Event is a progress report. Its text is human-readable and may change between releases.
type Event struct {
	Kind        EventKind
	Text        string
	Step, Steps int // completed and total steps (such as rounds) of an Activity; Steps is 0 if unknown
}

// EventKind says how to present an event.
type EventKind string

// The kinds of events.
const (
	Activity EventKind = "activity" // the task in progress; replaced by the next event
	Info     EventKind = "info"     // a progress message or a result
	Remark   EventKind = "remark"   // a side note
	Warning  EventKind = "warning"  // needs attention, though the operation continues
	Outage   EventKind = "outage"   // the log is unavailable, or has recovered
)

// Notify passes an event with formatted text to Progress.
func (h Hooks) Notify(kind EventKind, format string, args ...any) {
	if h.Progress != nil {
		h.Progress(Event{Kind: kind, Text: fmt.Sprintf(format, args...)})
	}
}

// ReadIdentity reads the identity file named in p. The caller must wipe the result. Since a login
// usually follows, ReadIdentity also warns about NATS environment settings that the party ignores.
func (h Hooks) ReadIdentity(ctx context.Context, p *config.Party) (*config.Identity, error) {
	for _, warning := range p.IgnoredSettings() {
		h.Notify(Warning, "%s", warning)
	}
	return config.ReadIdentity(p.Identity, func() ([]byte, error) { return h.passphrase(ctx, p, p.Identity) })
}

// passphrase returns the passphrase for the encrypted file. The caller must wipe it.
func (h Hooks) passphrase(ctx context.Context, p *config.Party, file string) ([]byte, error) {
	switch {
	case !p.Passphrase.Asked():
		return p.Passphrase.Read(ctx)
	case h.Passphrase == nil:
		return nil, errors.New("no passphrase: " +
			"set passphrase_file or passphrase_command in the configuration, or Hooks.Passphrase")
	}
	return h.Passphrase(ctx, file)
}
