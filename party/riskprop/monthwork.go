package riskprop

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/riskprop/internal/datadir"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/monthreport"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// monthWork is one call for a month, with one configuration. In a loop, it takes a snapshot of the
// disk and the log, asks [step.Next] for the next step, and performs that. It talks to the log and
// runs the sessions itself, and leaves the bank's files to the packages of its fields.
type monthWork struct {
	*Month
	month store.Month
	dir   string // for its data
	terms config.Terms
	begun time.Time

	notifier *notify.Notifier
	waiting  waitNotices

	// The bank's files.
	folders *datadir.Folders
	labels  *outcomes.Reader
	exports *inputs.Exports
	inputs  *inputs.Reader
	builder *inputs.Builder
	reports *monthreport.Writer
	local   *monthreport.Local

	// From the last snapshot.
	record     step.Record
	reloaded   *Month
	late       bool
	unreadable error // about an input

	// From the steps so far.
	call    step.Call
	session string  // of the last step that named one
	failure error   // of a step that makes or loads the data
	ending  error   // of the last session
	result  Outcome // of the last session

	member       *member // nil until the identity is needed
	attempt      *run    // the latest that was loaded or run; nil until the identity is needed
	reader       *client.MonthReader
	clock        clockCheck
	pacemaker    pacemaker
	loads        int  // how often an attempt has read the data
	showsReports bool // in the data that were read last, reported accounts have a score of 1

	cleanups []func()
}

func newMonthWork(m *Month, cacheFailed func(error)) *monthWork {
	month := store.Month(m.Name())
	notifier := &notify.Notifier{Hooks: m.Hooks, Detailed: m.Detailed}
	var watchLabels func(outcomes.State)
	if watch := m.WatchLabels; watch != nil {
		watchLabels = func(s outcomes.State) { watch(LabelState(s)) }
	}
	labels := outcomes.NewReader(m.Config, month, m.DryRun, notifier, watchLabels)
	labels.Program = m.Program
	return &monthWork{
		Month: m, month: month, dir: m.files().DataDir(month), session: m.Session.ID, begun: time.Now(),
		notifier: notifier,
		waiting:  waitNotices{self: m.Config.Name, startBy: m.Session.StartBy, notifier: notifier},
		folders:  &datadir.Folders{Config: m.Config, Hooks: m.Hooks, DryRun: m.DryRun, CacheFailed: cacheFailed},
		labels:   labels,
		exports:  inputs.NewExports(m.Config, m.DryRun, notifier),
	}
}

// run returns the state for [MonthOutcome], or "" if the month has failed.
func (w *monthWork) run(ctx context.Context) (state string, err error) {
	if w.terms, err = w.Config.Invitation.Terms(w.Name()); err != nil {
		return "", err
	}
	if err := datadir.CheckKept(w.Config, w.month); errors.Is(err, datadir.ErrForgotten) {
		w.Hooks.Notify(Info, "Nothing to do: %v.", err)
		return "forgotten", nil
	}
	w.terms.Session = w.Session
	options := inputs.Options{Config: w.Config, ConfigFile: w.configFile, Month: w.month, Terms: w.terms,
		Exports: w.exports, Folders: w.folders, Notifier: w.notifier}
	w.inputs = inputs.NewReader(options, w.labels)
	w.builder = inputs.NewBuilder(options, w.Program)
	w.reports = &monthreport.Writer{Config: w.Config, Folders: w.folders, Labels: w.labels, Notifier: w.notifier}
	w.local = w.reports.Local(w.terms)
	err = w.folders.WithLock(w.month, func() (err error) {
		defer w.builder.Close()
		defer w.cleanUp()
		if w.Accept {
			state, err = w.accept()
		} else {
			state, err = w.advance(ctx)
		}
		w.concludeLocal(ctx, state, err)
		return err
	})
	if errors.Is(err, store.ErrLocked) && !w.Accept {
		w.Hooks.Notify(Info, "Another riskprop process is already working on %s.", w.month)
		return "running", nil
	}
	return state, err
}

func (w *monthWork) cleanUp() {
	for _, cleanup := range slices.Backward(w.cleanups) {
		cleanup()
	}
}

// advance performs steps until one ends the call.
func (w *monthWork) advance(ctx context.Context) (string, error) {
	if err := w.folders.Sweep(w.month); err != nil {
		w.Hooks.Notify(Warning, "cannot remove the temporary files of an earlier run: %v", err)
	}
	w.exports.WarnOfStrayMappings(w.month)
	w.exports.HashAtStart(w.month)
	for refreshed := w.DryRun; ; refreshed = true {
		if err := w.readLog(ctx); err != nil {
			return "", cmp.Or(w.stopped(ctx), err)
		}
		s, err := w.snapshot()
		if err != nil {
			return "", err
		}
		next := step.Next(s)
		if !refreshed && next.Kind != step.Idle {
			w.reports.RefreshPrevious(w.month, w.dropLedger)
		}
		w.session = cmp.Or(next.Session, w.session)
		w.warnIfFrozen(ctx, s, next)
		w.keepLocal(next)
		if next.Kind.Ends() {
			return w.end(s, next)
		}
		if err := w.perform(ctx, next); err != nil {
			return "", cmp.Or(w.stopped(ctx), err)
		}
	}
}

// perform performs a step after which the call goes on.
func (w *monthWork) perform(ctx context.Context, next step.Step) error {
	doubted, err := w.doubtsSilence(ctx, next)
	if err != nil {
		return err
	}
	if doubted {
		return sleep(ctx, w.pollInterval())
	}
	switch next.Kind {
	case step.Prepare, step.Reuse:
		w.unload()
		if next.Session != "" { // it has refused only the old data
			w.call.Refused = ""
			w.call.Unusable = ""
		}
		w.failure = w.builder.Build(ctx, next, w.inputs.Training(), w.late)
	case step.Restore:
		w.unload()
		return w.folders.Replace(w.month, w.files().KeptDir(w.month, next.Session))
	case step.Save:
		return store.WriteRecord(w.dir, next.Record)
	case step.Load:
		w.failure = w.check(ctx)
		w.call.Loaded = w.failure == nil
	case step.Connect:
		return w.connect(ctx)
	case step.TryConnect:
		w.tryConnect(ctx)
	case step.Note:
		return w.note(ctx)
	case step.Announce:
		return w.announce(ctx, next.Event)
	case step.Wait:
		return w.wait(ctx)
	case step.TakePart:
		return w.takePart(ctx, next)
	case step.Withdraw:
		return w.withdraw(ctx, next)
	}
	return context.Cause(ctx)
}

// warnIfFrozen says that a changed export comes too late for a session. A dry run also says what a
// repeat would make of the export.
func (w *monthWork) warnIfFrozen(ctx context.Context, s step.Snapshot, next step.Step) {
	frozen := (next.Kind == step.TakePart && !s.Terms.Retries) || next.Kind == step.Done
	if !frozen || s.Inputs.Export == "" || s.Inputs.Export == s.Record.Export {
		return
	}
	w.notifier.WarnOnce("the export or its mapping has changed since %s began, but the results use the original: "+
		"if that was wrong, %s", next.Session, w.askForRepeat())
	if !w.DryRun {
		return
	}
	alarms, err := w.builder.TryExport(ctx)
	if err != nil {
		w.notifier.WarnOnce("a repeat would fail: %v", err)
	} else if alarms == nil {
		w.Hooks.Notify(Info, "A repeat can read the new export, and would raise no alarm.")
	}
	for _, alarm := range alarms {
		w.notifier.WarnOnce("a repeat would raise an alarm: %s", alarm.Message)
	}
}

func (w *monthWork) askForRepeat() string {
	ask := "ask the operator to run riskprop invite --repeat " + w.Name()
	if w.reader != nil && w.view().HasLaterEdition() {
		return "join the latest invitation, since a bank claims a later edition, or else " + ask
	}
	return ask
}

// The bounds of the time between two snapshots, which grows with the age of the call.
const (
	minPoll = 200 * time.Millisecond
	maxPoll = 30 * time.Second
)

func (w *monthWork) pollInterval() time.Duration { return min(minPoll+time.Since(w.begun)/10, maxPoll) }

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
