package monthreport

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// Local maintains a report computed from the bank's own data while a month has no joint result. The
// report states why that result is missing. Other members' actions can change this reason, but do
// not trigger recomputation. A failure to update the report causes a warning.
type Local struct {
	writer *Writer
	month  store.Month
	terms  config.Terms
	dir    string
	begun  time.Time

	inputs  string    // digest of the report's inputs at the last Update
	retry   time.Time // when a failed Update may be repeated with the same inputs
	edits   int       // number of times SetReason has rewritten the report
	warning string    // last warning shown, to suppress repeats
}

const (
	localRetry = time.Hour

	// SetWaitReason may rewrite the report freeEdits times, plus once for each editInterval that
	// has elapsed.
	freeEdits    = 20
	editInterval = 30 * time.Second
)

// Local returns the local report for terms.Month.
func (w *Writer) Local(terms config.Terms) *Local {
	month := store.Month(terms.Month)
	return &Local{writer: w, month: month, terms: terms, dir: w.Config.Store().LocalDir(month), begun: time.Now()}
}

// Remove deletes the report. Call it once the month has a joint result.
func (l *Local) Remove() {
	l.warnOf(l.writer.Config.Store().ReplaceLocal(l.month, notify.Warn(l.writer.Notifier.Hooks)))
}

// refreshLocal updates an earlier month's local report with the latest outcomes.
func (w *Writer) refreshLocal(month store.Month, free func()) {
	terms, err := w.Config.Invitation.Terms(string(month))
	if err != nil || terms.Consortium == nil || w.Config.Store().LocalPage(month) == "" {
		return
	}
	l := w.Local(terms)
	_ = w.Folders.WithLock(month, func() error { // if already locked, the lock holder updates the report
		if old := analysis.ReadLocal(l.dir); old.Reason != "" {
			l.Update(strings.TrimSuffix(old.Reason, outdatedNote), free)
		}
		return nil
	})
}

// Update recomputes the report unless it already matches the current data, labels and terms. The
// reason argument explains why there is no joint result. Before loading the data, Update calls
// free, so that the caller can release its own copy.
func (l *Local) Update(reason string, free func()) {
	data := l.writer.Config.Store().DataDir(l.month)
	record, _ := store.ReadRecord(data) // the monthly loop also reads this record and reports errors
	prepared, err := os.Stat(filepath.Join(data, store.AccountsFile))
	// Do nothing unless the month has terms and its data are ready for a session.
	if err != nil || record.Training == "" || l.terms.Consortium == nil {
		return
	}
	// Outcomes that reappear after a report has listed their accounts would count as new decisions.
	if record.AwaitsPerson() && record.Alarms.OfKind(alarm.Fall, alarm.Mangled, alarm.Words) != nil {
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

// SetWaitReason is like SetReason, for reasons that depend on other members. It is rate-limited so
// that a peer cannot force the bank to rewrite its report continuously.
func (l *Local) SetWaitReason(reason string) {
	if l.edits < freeEdits+int(time.Since(l.begun)/editInterval) {
		l.SetReason(reason)
	}
}

// outdatedNote is appended to the reason shown in a local report that Update failed to rebuild. Its
// wording must not change, because it is stored in run.json and later invocations strip it by exact
// match.
const outdatedNote = ". This report is outdated: it could not be rebuilt after the data or the labels changed"

// SetReason replaces an existing report's explanation of why there is no joint result, without
// recomputing the report.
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
		limit = before.Rules.HubLimit // keep the original limit, so that new labels do not change the scores
	}
	own, err := w.ReadLedger(data, propagate.Rules(manifest).WithHubLimit(limit).Itemized().Compacted(), banks)
	if err == nil {
		err = own.CheckPeriods()
	}
	if err != nil {
		return w.Notifier.Redact(err, "cannot read the data: for details, run riskprop check --data "+
			human.ShellWord(data))
	}
	w.Notifier.Notify(client.Activity, "writing the local report")
	result := mark.Result(manifest, banks, own)
	result.Folder, result.RunFolder = data, dir
	previous, err := ReadPrevious(result, w.Config.Scores, w.Notifier.Hooks)
	if err != nil {
		w.Notifier.Notify(client.Warning, "cannot compare the local report with the previous run: %v", err)
	}
	history, warn := result.ReadHistory(dir, previous), notify.Warn(w.Notifier.Hooks)
	report := analysis.NewReport(result, analysis.Options{
		Labels: outcomes.Labels(own, history.Concerns(own)), History: history,
		Limits: analysis.Limits{Capacity: w.Config.Monthly.Alerts},
		Freeze: true, Monthly: true, LastReport: record.LastReport(), Warn: warn,
	})
	_, _ = report.RecordAlerts() // only the spare is at stake, since the report's files have the alerts too
	if err := w.Config.Store().ReplaceLocal(month, warn, report.Files("")...); err != nil {
		return err
	}
	w.Notifier.Notify(client.Info, "Wrote a local report from %s's data alone: %s",
		w.Config.Name, w.Config.Store().LocalPage(month))
	if record.Reported == filepath.Base(dir) {
		return nil
	}
	record.Reported = filepath.Base(dir)
	return store.WriteRecord(data, record)
}

// ReadLedger reads the bank's data in dir, using their cache.
func (w *Writer) ReadLedger(dir string, rules ledger.Rules, banks []string) (*ledger.Ledger, error) {
	files, err := config.ReadBank(dir)
	if err != nil {
		return nil, err
	}
	return w.Folders.Cache(dir).Ledger(files, rules, w.Config.Name, banks)
}
