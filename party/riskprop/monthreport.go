package riskprop

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	"riskprop/party/internal/outcomes"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// report brings the reports of a finished month up to date.
func (w *monthWork) report() error {
	if err := w.refresh(w.month); err != nil {
		return err
	}
	for _, session := range w.files().KeptSessions(w.month) {
		if dir := w.files().RunDir(session); w.files().HasScores(session) {
			if err := analysis.Supersede(dir, w.record.Session); err != nil {
				w.Hooks.Notify(Warning, "%s is not marked as superseded: %v", dir, err)
			}
		}
	}
	return analysis.Supersede(w.files().RunDir(w.record.Session), "") // if a repeat was withdrawn
}

// refreshPrevious gives the report of the latest earlier run today's outcomes, and last month's
// local report too.
func (w *monthWork) refreshPrevious() {
	w.refreshLocal(w.month.History()[0])
	for _, month := range w.month.History() {
		record, err := w.folders.Record(month)
		if err == nil && !record.Finished() {
			continue
		}
		err = w.folders.WithLock(month, func() error { return w.refresh(month) })
		if err != nil && !errors.Is(err, store.ErrLocked) {
			w.Hooks.Notify(Warning, "the previous report is not rebuilt: %v", err)
		}
		return
	}
}

// reportInputs returns a digest of what can change a month's report after its run: the outcomes, the
// capacity, and the frozen alerts of earlier months, which can be repeated or restored.
func (m *Month) reportInputs(month store.Month, o *outcomes.Snapshot) string {
	text := fmt.Appendln(nil, o.Digest, m.Config.Monthly.Alerts)
	runs, _ := store.RunHeaders(m.Config.Scores) // a first month has none
	for _, run := range runs {
		info, err := os.Stat(run.Path(analysis.FrozenFile))
		if err == nil && run.Month() < month {
			text = fmt.Appendln(text, filepath.Base(run.Dir), info.Size())
		}
	}
	return store.Digest(text)
}

// refresh rebuilds the report and the cases of a finished month, if their inputs have changed.
func (w *monthWork) refresh(month store.Month) error {
	dir := w.files().DataDir(month)
	record, err := store.ReadRecord(dir)
	if err != nil {
		return err
	}
	outcomes := w.labels.Read()
	run := disk.Output{Dir: w.files().RunDir(record.Session), Private: true}
	inputs := w.reportInputs(month, outcomes)
	current := record.Labels == inputs && record.Alerts == w.Config.Monthly.Alerts
	if current && store.Exists(run.Path(analysis.ReportFile)) {
		return nil
	}
	if err := w.folders.PointToLabels(dir, &record); err != nil {
		return err
	}
	w.Hooks.Notify(Activity, "reading the run of %s", month)
	result, err := analysis.ReadWith(w.folders.Cache(dir), dir, run.Dir)
	if err != nil {
		return w.notifier.Redact(err, "the run cannot be read (riskprop report says why)")
	}
	w.Hooks.Notify(Activity, "writing the report of %s", month)
	result.SetLabels(func(l *ledger.Ledger) ledger.Labels {
		labels := outcomes.Labels(l)
		doubts, _ := outcomes.Journal.Doubts(l, labels, time.Now().Format(time.DateOnly))
		w.notifier.WarnRedacted(outcomes.Journal.Name, doubts)
		return labels
	})
	if err := followPrevious(result, w.Config.Scores, w.Hooks); err != nil {
		return err
	}
	result.ReadHistory(run.Dir)
	if err := run.Write(result.ReportFiles("")...); err != nil {
		return err
	}
	w.Hooks.Notify(Info, "Rebuilt %s with today's outcomes. %s", run.Path(analysis.ReportFile), result.Summary())
	record.Labels = inputs
	return store.WriteRecord(dir, record)
}
