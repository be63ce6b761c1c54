package logadmin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/human"
)

// changeHolds stores the new holds, and ends the lifted ones. A dry run stores them too, since a
// hold that is missed cannot be made good.
func (f *forgetting) changeHolds() error {
	files := f.party.Store()
	forgotten, err := f.party.Forgotten()
	if err != nil {
		return err
	}
	for _, flag := range f.Hold {
		month := string(flag)
		if forgotten.Has(month) {
			return fmt.Errorf("%s is forgotten already, and cannot be held: only a backup can still have it", month)
		}
		if err := files.Hold(month); err != nil {
			return err
		}
		if retired, _ := f.party.HasHeads(f.party.LogOf(month)); retired && f.isOperator() {
			f.Warn("the log of %s is retired already: the hold keeps only the backups that are left", month)
		}
		f.warnIfUninvited("--hold", month)
	}
	for _, month := range f.Lift {
		switch err := files.Lift(string(month)); {
		case errors.Is(err, fs.ErrNotExist):
			f.Warn("%s is not held: check that you mean this month", month)
		case err != nil:
			return err
		default:
			f.Say("Lifted the hold of %s.", month)
		}
	}
	return nil
}

// heldMonth returns a held month that a log has, by the invitation or by a session on it, or "".
func (s *site) heldMonth(ctx context.Context, log *jet.Log, name string) (string, error) {
	holds, err := s.party.Store().Holds()
	if err != nil || holds == nil {
		return "", err
	}
	for _, month := range holds {
		if s.party.Logs(time.Now()) != nil && s.party.LogOf(month) == name {
			return month, nil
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

// checkNotHeld returns an error if a log has a held month.
func (s *site) checkNotHeld(ctx context.Context, connected *jet.Log, name string) error {
	month, err := s.heldMonth(ctx, connected.Sibling(name), name)
	if month == "" {
		return err
	}
	s.report.Held = month
	return fmt.Errorf("the log %s stays, since %s holds %s: end that first with riskprop forget --lift %[3]s",
		name, s.party.Name, month)
}

func (f *forgetting) sayHolds() {
	if len(f.result.Held) > 0 {
		f.Say("Held until riskprop forget --lift: %s.", human.List(f.result.Held))
	}
}
