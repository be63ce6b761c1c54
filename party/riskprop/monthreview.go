package riskprop

import (
	"context"

	"riskprop/party/internal/step"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/inputs"
)

// review shows the warnings and alarms about the month's export if the invocation's first step does
// not prepare it. Unattended runs log only the number of warnings and recommend a dry run, which
// must therefore show them even if the month is done, or precedes the bank's membership.
func (w *monthWork) review(ctx context.Context, s step.Snapshot, first step.Step) {
	idle := first.Kind == step.Idle
	hasExport := s.Inputs.Export != "" && !s.Uploading
	if w.DryRun && idle && hasExport && s.Record.Session == "" {
		for _, alarm := range w.tryExport(ctx) {
			w.notifier.WarnOnce("alarm in %s: %s", w.month, alarm)
		}
		return
	}
	if idle {
		w.builder.WarnOfAlarms(w.month)
	}
	if !w.DryRun || first.Kind == step.Prepare {
		return
	}
	if s.Record.Warnings == nil && hasExport && s.Inputs.Export == s.Record.Export {
		w.tryExport(ctx) // an earlier release has saved no warnings
	}
	if len(s.Record.Warnings) > 0 {
		dir := inputs.ExportDir(w.Config, w.month)
		w.Hooks.Notify(Info, "These are the warnings from when %s was prepared:", dir)
		w.notifier.WarnRedacted(w.month, dir, s.Record.Warnings)
	}
	if s.Record.Session != "" {
		w.reviewData()
	}
	if s.Record.Accepted != "" {
		for _, alarm := range s.Record.Alarms {
			w.Hooks.Notify(Info, "Accepted alarm: %s", alarm)
		}
	}
}

// reviewData shows the warnings about data that a session has used, and about the labelled accounts
// that are missing from them.
func (w *monthWork) reviewData() {
	manifest, _ := w.Session.Propagation() // an invitation's sessions are always propagations
	rules := propagate.Rules(manifest).WithHubLimit(w.Config.HubLimit)
	l, err := w.reports.ReadLedger(w.dir, rules, w.terms.Consortium.Roster().Names())
	if err != nil {
		w.warnOfData(warning.List{warning.New(warning.Data, "%v", err)})
		return
	}
	w.warnOfData(l.Findings)
	outcomes := w.labels.Read()
	labels := outcomes.Labels(l, func(string) bool { return false })
	w.notifier.WarnRedacted(w.month, outcomes.Journal.Name, outcomes.Journal.Strangers(l, labels))
}

func (w *monthWork) warnOfData(warnings warning.List) {
	w.notifier.WarnRedacted(w.month, "the data in "+w.dir, warnings)
}

// tryExport shows the warnings about the month's export, and returns its alarms. A rejected export
// is only a warning too, since no session is waiting for it.
func (w *monthWork) tryExport(ctx context.Context) alarm.List {
	alarms, err := w.builder.TryExport(ctx)
	if err != nil {
		w.notifier.WarnOnce("%v", err)
	}
	return alarms
}

// warnIfFrozen warns if the export has changed too late for the session to use it. A dry run also
// reports whether repeating the month with the new export would fail or raise alarms.
func (w *monthWork) warnIfFrozen(ctx context.Context, s step.Snapshot, next step.Step) {
	if next.Kind != step.Done || s.Inputs.Export == "" || s.Inputs.Export == s.Record.Export {
		return
	}
	w.notifier.WarnOnce("the export or its mapping has changed since %s began, but the results use the original: "+
		"if that was wrong, %s", next.Session, w.repeatAdvice())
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
		w.notifier.WarnOnce("a repeat would raise an alarm: %s", alarm)
	}
}
