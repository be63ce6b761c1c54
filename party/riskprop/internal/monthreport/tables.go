package monthreport

import (
	"bytes"
	"errors"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/riskprop/internal/notify"
)

func (w *Writer) tables(month store.Month) store.Tables {
	return store.Tables{Data: w.Config.Store().DataDir(month), Warn: notify.Warn(w.Notifier.Hooks)}
}

// MendTables stores the missing originals of the latest two months with results, and restores their
// scores.csv if it is unusable. Failures only cause warnings, since no report depends on either.
// The caller must hold the lock of the current month.
func (w *Writer) MendTables(current store.Month) {
	left := 2
	for _, month := range slices.Insert(current.History(), 0, current) {
		record, _ := w.Folders.Record(month) // reported when the month's report is rebuilt
		run := store.Run{Dir: w.Config.Store().RunDir(record.Session)}
		mend := func() error { return errors.Join(store.AddOriginals(run.Dir), w.restoreScores(month, run)) }
		switch {
		case left == 0:
			return
		case record.Finished():
			left--
		case w.Config.Store().LocalPage(month) != "":
			mend = func() error { return store.AddOriginals(w.Config.Store().LocalDir(month)) }
		default:
			continue
		}
		var err error
		if month == current {
			err = mend()
		} else {
			err = w.Folders.WithLock(month, mend)
		}
		if err != nil && !errors.Is(err, store.ErrLocked) {
			w.Notifier.WarnOnce("cannot update the tables of %s or their originals (the next run will retry): %v",
				month, err)
		}
	}
}

// restoreScores replaces the scores.csv of month's run by its original if it is cut short or
// unusable. riskprop does not need the file, but people and other programs read it.
func (w *Writer) restoreScores(month store.Month, run store.Run) error {
	path := run.Path(store.ScoresFile)
	if !w.mayHaveChanged(month, run) {
		return nil
	}
	original, changed, _ := store.ReadTable(path) // an error means that there is no original
	if !changed {
		return nil
	}
	edited, _ := disk.ReadText(path) // an unreadable file counts as empty
	if !bytes.HasPrefix(original, edited) && w.hasAllScores(month, path) {
		return nil
	}
	files := w.tables(month).Guard(disk.File{Path: path, Data: original})
	if err := (disk.Output{Private: true}).Write(files...); err != nil {
		return err
	}
	w.Notifier.Notify(client.Info, "Restored %s from its hidden original, since it was missing or no longer "+
		"had all accounts with their scores.", path)
	return nil
}
