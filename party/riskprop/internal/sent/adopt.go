package sent

import (
	"errors"
	"io/fs"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/config"
)

// Adopt merges a bank's watermarks and run records from dir into the bank's state folder. It never
// lowers a watermark or removes a run. The originals are kept, since another process may rely on
// them. An unreadable original is an error only if it belongs to session s or its period.
func Adopt(c *config.Party, s *config.Session, dir string) error {
	old := store.Bank{Name: c.Name, State: dir}
	marks, err := old.Watermarks()
	// There is nothing to merge if dir belongs to another user or was deleted.
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist) {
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
	manifest, _ := s.Propagation() // Covers is empty for a key generation
	return adoptAllRuns(c.Store(), old, manifest.Covers)
}

// adoptAllRuns calls adoptRuns for each period recorded in old. Unreadable records in old are an
// error only for the current period.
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

// adoptWatermark copies mark to the bank's state folder if the watermark there is missing or at an
// earlier round. An existing watermark that is damaged or names another log is kept, so that it
// still blocks the session.
func adoptWatermark(bank store.Bank, mark store.Watermark) error {
	own, err := bank.Watermark(mark.Kind, mark.Session).Read()
	behind := err == nil && own.Log == mark.Log && own.Round < mark.Round
	if !behind && !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	mark.Path = own.Path
	return mark.Write()
}

// adoptRuns records the given runs in bank's state folder, skipping any that are already recorded.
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
		// A session without max_runs inherits the most recently recorded limit, so the new record
		// must not raise that limit.
		run := runs[missing]
		for _, s := range slices.Backward(own) {
			if s.MaxRuns > 0 && !contains(runs, s) {
				run.MaxRuns = min(run.MaxRuns, s.MaxRuns)
				break
			}
		}
		// ErrExist means that another process took this record number first, so retry.
		if err := run.Create(next); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}
