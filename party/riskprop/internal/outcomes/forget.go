package outcomes

import (
	"fmt"
	"maps"
	"slices"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/notify"
)

// eventMonth returns the month of e's date, or "" if it has none.
func eventMonth(e ledger.Event) string { return ledger.Outcome{Date: e.Date}.Month() }

// isForgotten returns a function that reports whether a date is in a month deleted with "riskprop
// forget".
func isForgotten(forgotten config.Forgotten) func(ledger.Date) bool {
	answers := make(map[ledger.Date]bool)
	return func(date ledger.Date) bool {
		answer, known := answers[date]
		if !known {
			answer = forgotten.Has(ledger.Outcome{Date: date}.Month())
			answers[date] = answer
		}
		return answer
	}
}

// forgottenReports counts the reported accounts whose reports all fall in months deleted with
// "riskprop forget".
func forgottenReports(events []ledger.Event, forgotten config.Forgotten) int {
	return newScan(&ledger.Journal{Events: events}, forgotten).forgotten
}

// Erasure is the result of [Forget].
type Erasure struct {
	Rewritten []string   // paths of riskprop's own files from which outcomes are removed
	Labels    *oldLabels // lines for the bank to review; nil if it has no labels file
}

// oldLabels describes the lines of the labels file that the bank must remove or check itself.
type oldLabels struct {
	Lines    []int    // line numbers of outcomes in the deleted months
	Undated  int      // number of undated lines whose month is unknown
	Problems []string // locations of the first unreadable lines
}

// eraser removes the outcomes of deleted months from riskprop's own files.
type eraser struct {
	folders   *datadir.Folders
	forgotten config.Forgotten
	listed    map[string]bool // account IDs still in the labels file
	rewritten []string
}

// Forget removes the outcomes of forgotten months from riskprop's own files. It also finds the
// matching lines in the bank's labels file, which it never edits. On error, it returns a partial
// result.
func Forget(c *config.Party, forgotten config.Forgotten, dryRun bool) (Erasure, error) {
	const readOnly = true
	reader := NewReader(c, store.Month(forgotten.Before), readOnly, new(notify.Notifier), nil)
	reader.everyLine = true
	present := reader.Read()
	e := eraser{folders: &datadir.Folders{Config: c, DryRun: dryRun}, forgotten: forgotten,
		listed: make(map[string]bool)}
	for _, event := range present.Journal.Events {
		e.listed[ledger.NormalizeID(event.ID)] = true
	}
	if err := e.trimKept(keptFile{path: c.Store().OutcomesFile(), dryRun: dryRun}); err != nil {
		return Erasure{Rewritten: e.rewritten}, err
	}
	reportMonths, err := e.trimUndated()
	result := Erasure{Rewritten: e.rewritten}
	if store.Exists(c.Monthly.Labels) {
		result.Labels = present.oldLabels(forgotten, reportMonths)
	}
	return result, err
}

// oldLabels finds the lines of the labels file that belong to the months in forgotten. An undated
// line takes its month from reportMonths, which is keyed by account ID.
func (o *Snapshot) oldLabels(forgotten config.Forgotten, reportMonths map[string]string) *oldLabels {
	labels := &oldLabels{Problems: o.State.Problems}
	for _, event := range o.Journal.Events {
		month := eventMonth(event)
		if event.Date == 0 {
			month = reportMonths[ledger.NormalizeID(event.ID)]
		}
		switch {
		case event.Line == 0: // restored from the saved copy; not in the labels file
		case forgotten.Has(month):
			labels.Lines = append(labels.Lines, event.Line)
		case event.Date == 0 && month == "":
			labels.Undated++
		}
	}
	slices.Sort(labels.Lines)
	return labels
}

// trimKept removes events from the saved copy of the outcomes if their month is in e.forgotten or
// their account is no longer in the labels file.
func (e *eraser) trimKept(file keptFile) error {
	kept, events := file.read(func(store.OutcomesHeader) bool { return true })
	damaged := kept.Version == 0 && store.Exists(file.path)
	peak := kept.Peak - forgottenReports(events, e.forgotten)
	old := isForgotten(e.forgotten)
	stale := func(event ledger.Event) bool { return old(event.Date) || !e.listed[ledger.NormalizeID(event.ID)] }
	rest := slices.DeleteFunc(events, stale)
	if len(rest) == len(events) && !damaged {
		return nil
	}
	e.rewritten = append(e.rewritten, file.path)
	return file.write(rest, peak, e.forgotten)
}

// trimUndated finds the undated reports that were assigned to forgotten months, and removes them
// from the remaining months' records. It keeps a report whose account is still in the labels file,
// where it would otherwise look new. It returns the month assigned to each undated report, by
// account ID.
func (e *eraser) trimUndated() (reportMonths map[string]string, err error) {
	reportMonths = make(map[string]string)
	stale := func(id, month string) bool { return e.forgotten.Has(month) && !e.listed[ledger.NormalizeID(id)] }
	// The monthly command reports unreadable folders, so the error is ignored here.
	items, _ := e.folders.Config.Store().Inventory(store.Month.Valid)
	for _, item := range items {
		dir, month := item.Path, item.Month
		if !slices.Contains(item.Own, store.RecordFile(dir)) {
			continue
		}
		record, _ := store.ReadRecord(dir)
		outdated := false
		for id, about := range record.Undated {
			reportMonths[ledger.NormalizeID(id)] = about
			outdated = outdated || stale(id, about)
		}
		// Do not edit months before e.forgotten.Before, including any that are on hold or exempt
		// from deletion.
		if !outdated || string(month) < e.forgotten.Before {
			continue
		}
		path := store.RecordFile(dir)
		e.rewritten = append(e.rewritten, path)
		err := e.folders.WithLock(month, func() error {
			record, err := store.ReadRecord(dir)
			if err != nil || e.folders.DryRun {
				return err
			}
			maps.DeleteFunc(record.Undated, stale)
			return store.WriteRecord(dir, record)
		})
		if err != nil {
			return nil, fmt.Errorf("cannot remove the reports of forgotten months from %s: %w", path, err)
		}
	}
	return reportMonths, nil
}
