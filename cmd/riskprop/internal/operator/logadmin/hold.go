package logadmin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/human"
)

// changeHolds applies --hold and --lift. Data deleted because of a missed hold is unrecoverable, so
// holds are stored even in a dry run, and one month's failure does not stop the rest.
func (f *forgetter) changeHolds() error {
	var errs []error
	for _, month := range f.Hold {
		if err := f.hold(string(month)); err != nil {
			errs = append(errs, fmt.Errorf("cannot put %s on hold: %w", month, err))
		}
	}
	for _, month := range f.Lift {
		switch err := f.party.Store().Lift(string(month)); {
		case errors.Is(err, fs.ErrNotExist):
			f.Warn("%s is not on hold: check that you mean this month", month)
		case err != nil:
			errs = append(errs, err)
		default:
			f.Say("Lifted the hold on %s.", month)
		}
	}
	return errors.Join(errs...)
}

func (f *forgetter) hold(month string) error {
	// The error is ignored here: riskprop.Forget reports it before deleting any files.
	if forgotten, _ := f.party.Forgotten(); forgotten.Has(month) {
		return errors.New("it has already been forgotten, and can only exist in backups")
	}
	if retired, _ := f.party.HasHeads(f.party.LogOf(month)); retired && f.isOperator() {
		f.Warn("the log of %s is already retired: the hold protects only the remaining backups", month)
	}
	if month > currentMonth() {
		f.Warn("--hold %s is in the future: check that you mean this month", month)
	}
	f.warnIfUninvited("--hold", month)
	return f.party.Store().Hold(month)
}

// heldMonth returns a month that is on hold and belongs to log, or "" if there is none. A month
// belongs to log if the invitation says so or if log contains one of the month's sessions.
func (s *commandState) heldMonth(ctx context.Context, log *jet.Log, name string) (string, error) {
	holds, err := s.party.Store().Holds()
	if err != nil || holds == nil {
		return "", err
	}
	if s.party.Invitation != nil { // consult the invitation even if the configuration sets its own log name
		for _, invited := range s.party.Invitation.Logs(time.Now()) {
			at := slices.IndexFunc(holds, invited.Contains)
			if at >= 0 && invited.Name == name && !invited.Replaced {
				return holds[at], nil
			}
		}
	}
	var banks []string
	for _, roster := range s.rosters() {
		banks = append(banks, roster.Names()...)
	}
	if exists, err := log.Answers(ctx, banks); !exists {
		return "", err
	}
	found, err := s.readFirstHeads(ctx, log, name, banks, config.Forgotten{Before: "9999-12", Except: holds})
	return found.kept, err
}

// checkNotHeld returns an error if the named log covers a month on hold.
func (s *commandState) checkNotHeld(ctx context.Context, connected *jet.Log, name string) error {
	month, err := s.heldMonth(ctx, connected.Sibling(name), name)
	if month == "" {
		return err
	}
	s.report.Held = month
	return fmt.Errorf("cannot retire the log %s while %s has %s on hold: first run riskprop forget --lift %[3]s",
		name, s.party.Name, month)
}

func (f *forgetter) sayHolds() {
	if len(f.result.Held) > 0 {
		f.Say("On hold: %s. A hold lasts until riskprop forget --lift.", human.List(f.result.Held))
	}
}
