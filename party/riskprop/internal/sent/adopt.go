package sent

import (
	"errors"
	"io/fs"
	"slices"

	"riskprop/party/config"
	"riskprop/party/internal/store"
)

// Adopt merges a bank's watermarks and records of runs from the folder dir into its state folder.
// That can only tighten the guards. The originals stay, since another process may rely on them. An
// unreadable original is an error only if it guards the session s.
func Adopt(c *config.Party, s *config.Session, dir string) error {
	old := store.Bank{Name: c.Name, State: dir}
	marks, err := old.Watermarks()
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) { // another user's, or deleted
		return nil
	}
	if err != nil {
		return err
	}
	for _, mark := range marks {
		mark, err := mark.Read()
		if err == nil {
			err = adoptWatermark(c.Store(), mark)
		} else if mark.Session != s.ID {
			continue
		}
		if err != nil {
			return err
		}
	}
	manifest, _ := s.Propagation() // a key generation covers nothing
	return adoptAllRuns(c.Store(), old, manifest.Covers)
}

// adoptAllRuns calls adoptRuns for each value of covers in old. Unreadable records are an error
// only for the value current.
func adoptAllRuns(bank, old store.Bank, current string) error {
	covered := map[string]bool{current: true}
	paths, err := old.SentFiles()
	if err != nil {
		return err
	}
	for _, path := range paths {
		if record, err := store.ReadSent(path); err == nil {
			covered[record.Covers] = true
		}
	}
	for covers := range covered {
		records, _, err := old.SentRecords(covers)
		if err == nil {
			err = adoptRuns(bank, covers, records)
		} else if covers != current {
			continue
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// adoptWatermark copies a watermark, unless the bank's own is as far ahead. One that is damaged or
// names another log also stays, because it stops the session.
func adoptWatermark(bank store.Bank, mark store.Watermark) error {
	own, err := bank.Watermark(mark.Kind, mark.Session).Read()
	behind := err == nil && own.Log == mark.Log && own.Round < mark.Round
	if !behind && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	mark.Path = own.Path
	return mark.Write()
}

// adoptRuns records those of the runs that the bank has no record of.
func adoptRuns(bank store.Bank, covers string, runs []store.Sent) error {
	if len(runs) == 0 {
		return nil
	}
	contains := func(list []store.Sent, s store.Sent) bool {
		return slices.ContainsFunc(list, func(other store.Sent) bool { return Run(s).MayBe(Run(other)) })
	}
	for {
		own, next, err := bank.SentRecords(covers)
		missing := slices.IndexFunc(runs, func(s store.Sent) bool { return !contains(own, s) })
		if err != nil || missing < 0 {
			return err
		}
		// Sessions inherit the limit of the last record, so the copy must not raise it.
		run := runs[missing]
		for _, s := range slices.Backward(own) {
			if s.MaxRuns > 0 && !contains(runs, s) {
				run.MaxRuns = min(run.MaxRuns, s.MaxRuns)
				break
			}
		}
		if err := run.Create(next); err != nil && !errors.Is(err, fs.ErrExist) { // another process was faster
			return err
		}
	}
}
