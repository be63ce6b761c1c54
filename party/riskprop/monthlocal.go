package riskprop

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/datadir"
	"riskprop/party/internal/notify"
	"riskprop/party/internal/outcomes"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/month"
	"riskprop/party/node"
	"riskprop/party/propagate"
)

// localReport keeps the report that a bank has from its own data while a month has no joint result.
// Only the bank's own files make it compute, and its errors are only warnings.
type localReport struct {
	*Month
	notifier *notify.Notifier
	folders  *datadir.Folders
	labels   *outcomes.Reader
	month    store.Month
	terms    config.Terms
	dir      string
	begun    time.Time

	inputs  string    // of the last update
	retry   time.Time // for these inputs, after an error
	edits   int       // of the reason
	warning string    // the last one
}

const (
	localRetry = time.Hour
	freeEdits  = 20 // after these, the other members can cause one edit of the reason for each maxPoll
)

func (w *monthWork) newLocalReport(terms config.Terms) *localReport {
	month := store.Month(terms.Month)
	return &localReport{Month: w.Month, labels: w.labels, month: month, terms: terms,
		notifier: w.notifier, folders: w.folders, dir: w.files().LocalDir(month), begun: time.Now()}
}

// keepLocal brings the local report up to date before a step that may take for ever.
func (w *monthWork) keepLocal(next step.Step) {
	switch {
	case w.DryRun:
	case w.hasJointResult():
		w.local.warnOf(w.files().ReplaceLocal(w.month))
	case next.Kind == step.TakePart:
		w.local.waitFor(next.Session + " has begun, and has no result yet")
	case next.Kind == step.Wait:
		reason := w.whyWaiting()
		w.local.update(reason, w.dropLedger)
		w.local.waitFor(reason)
	case next.Kind == step.Load && w.reader != nil:
		w.local.update(w.whyWaiting(), w.dropLedger)
	case next.Kind == step.Load, next.Kind == step.Connect:
		const reason = "the bank has not reached the servers yet"
		w.local.update(reason, w.dropLedger)
		w.local.waitFor(reason)
	}
}

func (w *monthWork) hasJointResult() bool {
	record, _ := w.folders.Record(w.month) // the snapshot reports the error
	return record.Finished() && w.files().HasScores(record.Session)
}

// dropLedger frees the data that the party holds. It reads them again for the session.
func (w *monthWork) dropLedger() {
	if w.party != nil {
		w.party.ledger = nil
	}
}

func (w *monthWork) whyWaiting() string {
	view := w.view()
	if view.StandingOf(w.Config.Name) == month.Absent {
		return fmt.Sprintf("%s goes on without %s, which was not ready in time", view.Session, w.Config.Name)
	}
	names, actions := w.awaited(view)
	if len(names) > 1 {
		return view.Session + " is waiting for " + human.List(names)
	}
	return strings.Join(append([]string{view.Session + " has not begun"}, actions...), "; ")
}

// observe passes on an event of the session, and names the banks that hold it up.
func (w *monthWork) observe(e node.Event) {
	if e.Kind == node.Waiting {
		w.local.waitFor(w.session + " has no result yet, and was last waiting for " + human.List(e.Awaited))
	}
	if w.Trace.Observe != nil {
		w.Trace.Observe(e)
	}
}

// concludeLocal gives the local report the reason for which the call ends.
func (w *monthWork) concludeLocal(ctx context.Context, state string, err error) {
	if w.DryRun || errors.Is(err, errReloaded) || w.Accept && err != nil {
		return
	}
	var reason string
	switch {
	case w.hasJointResult():
		w.local.warnOf(w.files().ReplaceLocal(w.month))
		return
	case state == "alarm":
		reason = "the data are in doubt, and so is this report, until a person accepts these alarms: " +
			strings.Join(w.record.Alarms, "; ")
	case state == "accepted":
		reason = "the alarms are accepted, and the next call of monthly goes on"
	case state == "export" && w.inputs.Upload() != nil:
		reason = "an upload is unfinished. This report is from the data as they were last prepared"
	case state == "export":
		reason = "the export from which this report was made has been removed, and a new one is awaited"
	case state == "idle":
		reason = "the bank is not a member in this month"
	case err == nil:
		return
	case w.failure != nil && ctx.Err() == nil, w.unreadable != nil:
		reason = human.OneLine(err) + ". This report is from the data as they were last prepared"
	default:
		reason = human.OneLine(withCause(ctx, err))
	}
	if err != nil && ctx.Err() == nil {
		w.local.update(reason, w.dropLedger)
	}
	w.local.setReason(reason)
	if page := w.files().LocalPage(w.month); page != "" {
		w.Hooks.Notify(Info, "%s has no joint result. Its local report is %s", w.month, page)
	}
}

// refreshLocal gives the local report of an earlier month today's outcomes.
func (w *monthWork) refreshLocal(month store.Month) {
	terms, err := w.Config.Invitation.Terms(string(month))
	if err != nil || terms.Consortium == nil || w.files().LocalPage(month) == "" {
		return
	}
	l := w.newLocalReport(terms)
	_ = w.folders.WithLock(month, func() error { // the month's own call does this, and reports the errors
		if old := analysis.ReadLocal(l.dir); old.Reason != "" {
			l.update(strings.TrimSuffix(old.Reason, outdatedNote), w.dropLedger)
		}
		return nil
	})
}

// update computes the report, unless it follows from the present data, labels and terms. It first
// calls free, so that the data are not in memory twice.
func (l *localReport) update(reason string, free func()) {
	record, _ := store.ReadRecord(l.files().DataDir(l.month)) // the snapshot reports the error
	prepared, err := os.Stat(filepath.Join(l.files().DataDir(l.month), config.AccountsFile))
	if err != nil || record.Training == "" || l.terms.Consortium == nil { // not prepared for a run
		return
	}
	outcomes := l.labels.Read()
	inputs := store.Digest(fmt.Appendln(nil, record.Export, record.Training, prepared.ModTime().UnixNano(),
		l.terms.Digest, l.reportInputs(l.month, outcomes)))
	failed := inputs == l.inputs && time.Now().Before(l.retry)
	l.inputs = inputs
	if failed || analysis.ReadLocal(l.dir).Inputs == inputs {
		return
	}
	free()
	runtime.GC()
	if err := l.compute(record, outcomes, analysis.Local{Reason: reason, Inputs: inputs}); err != nil {
		l.retry = time.Now().Add(localRetry)
		l.warnOf(err)
	}
}

func (l *localReport) compute(record step.Record, outcomes *outcomes.Snapshot, mark analysis.Local) error {
	data := l.files().DataDir(l.month)
	if err := l.folders.PointToLabels(data, &record); err != nil {
		return err
	}
	manifest, _ := l.terms.Session.Propagation() // an invitation has no other sessions
	banks := l.terms.Consortium.Roster().Names()
	own, err := Dir(data).read(l.folders.Cache(data), propagate.Rules(manifest).Itemized().Compacted(), l.Config.Name, banks)
	if err == nil {
		err = own.CheckPeriods()
	}
	if err != nil {
		return l.notifier.Redact(err, "the data cannot be read (riskprop check says why)")
	}
	l.Hooks.Notify(Activity, "writing the local report")
	result := mark.Result(manifest, banks, own)
	result.Folder, result.RunFolder = data, l.dir
	result.Labels = outcomes.Labels(own)
	if err := followPrevious(result, l.Config.Scores, l.Hooks); err != nil {
		l.Hooks.Notify(Warning, "the local report is compared with no run: %v", err)
	}
	result.Limits.Capacity = l.Config.Monthly.Alerts
	result.ReadHistory(l.dir)
	result.Freeze()
	if err := l.files().ReplaceLocal(l.month, result.Files("")...); err != nil {
		return err
	}
	l.Hooks.Notify(Info, "Wrote a local report, from the data of %s alone: %s",
		l.Config.Name, l.files().LocalPage(l.month))
	return nil
}

// waitFor sets a reason that the other members can change at will.
func (l *localReport) waitFor(reason string) {
	if l.edits < freeEdits+int(time.Since(l.begun)/maxPoll) {
		l.setReason(reason)
	}
}

const outdatedNote = ". This report is outdated: it could not be rebuilt after the data or the labels changed"

func (l *localReport) setReason(reason string) {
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

func (l *localReport) warnOf(err error) {
	if err != nil && err.Error() != l.warning {
		l.warning = err.Error()
		l.Hooks.Notify(Warning, "the local report of %s is not up to date: %v", l.month, err)
	}
}
