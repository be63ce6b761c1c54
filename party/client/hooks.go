package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"riskprop/party/config"
)

// Hooks connect a long operation to its caller. The zero value is silent and asks nobody.
type Hooks struct {
	// Progress receives events, possibly from several goroutines at once. It must return quickly.
	Progress func(Event)

	// Passphrase supplies the passphrase of an encrypted file for which the configuration names
	// neither passphrase_file nor passphrase_command. The result is wiped after use.
	Passphrase func(ctx context.Context, file string) ([]byte, error)

	// Logger receives structured details. Secrets, account ids and scores are never logged.
	Logger zerolog.Logger
}

// Event reports progress. Its text is for people, and may change between releases.
type Event struct {
	Kind        EventKind
	Text        string
	Step, Steps int // of an Activity: done and in all, such as rounds; Steps is 0 if that is unknown
}

// EventKind says how to present an event.
type EventKind string

// The kinds of events.
const (
	Activity EventKind = "activity" // what is being done now; the next event replaces it
	Info     EventKind = "info"     // a step or a result
	Remark   EventKind = "remark"   // a side note
	Warning  EventKind = "warning"  // needs attention, though the operation continues
	Outage   EventKind = "outage"   // the log does not answer, or answers again
)

// Notify passes an event with formatted text to Progress.
func (h Hooks) Notify(kind EventKind, format string, args ...any) {
	if h.Progress != nil {
		h.Progress(Event{Kind: kind, Text: fmt.Sprintf(format, args...)})
	}
}

// ReadIdentity reads the identity that a configuration names. The caller wipes it. Since
// every login begins here, it also warns of NATS variables that the party will not use.
func (h Hooks) ReadIdentity(ctx context.Context, p *config.Party) (*config.Identity, error) {
	for _, warning := range p.IgnoredSettings() {
		h.Notify(Warning, "%s", warning)
	}
	return config.ReadIdentity(p.Identity, func() ([]byte, error) { return h.passphrase(ctx, p, p.Identity) })
}

// passphrase returns the passphrase of one of a party's files. The caller wipes it.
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
