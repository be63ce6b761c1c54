package monthreport

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/outcomes"
)

// Local keeps the report that a bank has from its own data while a month has no joint result. The
// report states the reason for that. Other members can change the reason, but only a change of the
// bank's own files has the report computed again. All errors become warnings.
type Local struct {
	writer *Writer
	month  store.Month
	terms  config.Terms
	dir    string
	begun  time.Time

	inputs  string    // digest of the inputs at the last Update
	retry   time.Time // when a failed Update may be repeated with the same inputs
	edits   int       // of the reason
	warning string    // the last one
}

const (
	localRetry = time.Hour

	// After freeEdits, the other members can cause one edit of the reason in each editInterval.
	freeEdits    = 20
	editInterval = 30 * time.Second
)

// Local returns the local report of the month with these terms.
func (w *Writer) Local(terms config.Terms) *Local {
	month := store.Month(terms.Month)
	return &Local{writer: w, month: month, terms: terms, dir: w.Config.Store().LocalDir(month), begun: time.Now()}
}

// Remove deletes the report, once the month has a joint result.
func (l *Local) Remove() { l.warnOf(l.writer.Config.Store().ReplaceLocal(l.month)) }

// refreshLocal gives the local report of an earlier month today's outcomes.
func (w *Writer) refreshLocal(month store.Month, free func()) {
	terms, err := w.Config.Invitation.Terms(string(month))
	if err != nil || terms.Consortium == nil || w.Config.Store().LocalPage(month) == "" {
		return
	}
	l := w.Local(terms)
	_ = w.Folders.WithLock(month, func() error { // if it is locked, its own call updates the report
		if old := analysis.ReadLocal(l.dir); old.Reason != "" {
			l.Update(strings.TrimSuffix(old.Reason, outdatedNote), free)
		}
		return nil
	})
}

// Update computes the report, unless it already matches the present data, labels and terms. Before
// it reads the data it calls free, so that the caller can drop its own copy of them.
func (l *Local) Update(reason string, free func()) {
	data := l.writer.Config.Store().DataDir(l.month)
	record, _ := store.ReadRecord(data) // the month's loop reads it too, and reports the error
	prepared, err := os.Stat(filepath.Join(data, config.AccountsFile))
	if err != nil || record.Training == "" || l.terms.Consortium == nil { // not prepared for a run
		return
	}
	outcomes := l.writer.Labels.Read()
	inputs := store.Digest(fmt.Appendln(nil, record.Export, record.Training, prepared.ModTime().UnixNano(),
		l.terms.Digest, l.writer.InputsDigest(l.month, outcomes)))
	failed := inputs == l.inputs && time.Now().Before(l.retry)
	l.inputs = inputs
	if failed || analysis.ReadLocal(l.dir).Inputs == inputs {
		return
	}
	free()
	runtime.GC()
	mark := analysis.Local{Reason: reason, Inputs: inputs}
	if err := l.writer.writeLocal(l.terms, record, outcomes, mark); err != nil {
		l.retry = time.Now().Add(localRetry)
		l.warnOf(err)
	}
}

// SetWaitReason is SetReason for a reason that depends on other members. It limits the number of
// edits, so that none of them can keep the bank rewriting its report.
func (l *Local) SetWaitReason(reason string) {
	if l.edits < freeEdits+int(time.Since(l.begun)/editInterval) {
		l.SetReason(reason)
	}
}

// outdatedNote ends the reason of a report whose Update has failed. It is stored with the reason in
// run.json, and later calls remove it from there, so its wording must not change.
const outdatedNote = ". This report is outdated: it could not be rebuilt after the data or the labels changed"

// SetReason replaces the reason in an existing report, without computing it again.
func (l *Local) SetReason(reason string) {
	mark := analysis.ReadLocal(l.dir)
	if l.inputs != "" && l.inputs != mark.Inputs {
		reason += outdatedNote
	}
	if mark.Inputs == "" || mark.Reason == reason {
		return
	}
	l.edits++
	mark.Reason = reason
	l.warnOf(mark.Write(l.dir))
}

func (l *Local) warnOf(err error) {
	if err != nil && err.Error() != l.warning {
		l.warning = err.Error()
		l.writer.Notifier.Notify(client.Warning, "cannot update the local report of %s: %v", l.month, err)
	}
}

// writeLocal computes a month's local report, and replaces its files.
func (w *Writer) writeLocal(terms config.Terms, record step.Record, outcomes *outcomes.Snapshot,
	mark analysis.Local) error {
	month := store.Month(terms.Month)
	dir := w.Config.Store().LocalDir(month)
	data := w.Config.Store().DataDir(month)
	if err := w.Folders.PointToLabels(data, &record); err != nil {
		return err
	}
	manifest, _ := terms.Session.Propagation() // a month's session is always a propagation
	banks := terms.Consortium.Roster().Names()
	limit := w.Config.HubLimit
	if before := store.ReadRun(dir); before.Err == nil && before.Method == manifest.Method() {
		limit = before.Rules.HubLimit // so that a new outcome does not change the scores
	}
	own, err := w.readLedger(data, propagate.Rules(manifest).WithHubLimit(limit).Itemized().Compacted(), banks)
	if err == nil {
		err = own.CheckPeriods()
	}
	if err != nil {
		return w.Notifier.Redact(err, "cannot read the data (run riskprop check for details)")
	}
	w.Notifier.Notify(client.Activity, "writing the local report")
	result := mark.Result(manifest, banks, own)
	result.Folder, result.RunFolder = data, dir
	if err := FollowPrevious(result, w.Config.Scores, w.Notifier.Hooks); err != nil {
		w.Notifier.Notify(client.Warning, "cannot compare the local report with the previous run: %v", err)
	}
	result.Limits.Capacity = w.Config.Monthly.Alerts
	result.ReadHistory(dir)
	result.Labels = outcomes.Labels(own, result.Concerns())
	result.Freeze()
	if err := w.Config.Store().ReplaceLocal(month, result.Files("")...); err != nil {
		return err
	}
	w.Notifier.Notify(client.Info, "Wrote a local report from %s's data alone: %s",
		w.Config.Name, w.Config.Store().LocalPage(month))
	return nil
}

func (w *Writer) readLedger(dir string, rules ledger.Rules, banks []string) (*ledger.Ledger, error) {
	files, err := config.ReadBank(dir)
	if err != nil {
		return nil, err
	}
	return w.Folders.Cache(dir).Ledger(files, rules, w.Config.Name, banks)
}
