package riskprop

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/inputs"
	"riskprop/party/riskprop/internal/monthreport"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
)

// monthReview shows a person the warnings and alarms of a month, and records their acceptance.
type monthReview struct {
	*Month
	month store.Month
	dir   string // the month's data folder
	terms config.Terms

	notifier *notify.Notifier
	labels   *outcomes.Reader
	exports  *inputs.Exports
	builder  *inputs.Builder
	reports  *monthreport.Writer
}

// show lists the warnings and alarms about the month's export if the invocation's first step does
// not prepare it. Unattended runs log only the number of warnings and recommend a dry run, which
// must therefore show them even if the month is done, or precedes the bank's membership.
func (r monthReview) show(ctx context.Context, s step.Snapshot, first step.Step) {
	idle := first.Kind == step.Idle
	hasExport := s.Inputs.Export != "" && !s.Uploading
	if r.DryRun && idle && hasExport && s.Record.Session == "" {
		for _, alarm := range r.tryExport(ctx) {
			r.notifier.WarnOnce("alarm in %s: %s", r.month, alarm)
		}
		return
	}
	if idle {
		r.builder.WarnOfAlarms(r.month)
	}
	if !r.DryRun || first.Kind == step.Prepare {
		return
	}
	if (s.Record.Warnings == nil || s.Damaged) && hasExport && s.Inputs.Export == s.Record.Export {
		r.tryExport(ctx) // an earlier release has saved no warnings, or a repair has failed
	}
	if len(s.Record.Warnings) > 0 {
		dir := inputs.ExportDir(r.Config, r.month)
		r.Hooks.Notify(Info, "These are the warnings from when %s was prepared:", dir)
		r.notifier.WarnRedacted(r.month, dir, s.Record.Warnings)
	}
	if s.Record.Session != "" {
		r.showData()
	}
	if s.Record.Accepted != "" {
		for _, alarm := range s.Record.Alarms {
			r.Hooks.Notify(Info, "Accepted alarm: %s", alarm)
		}
	}
}

// showData lists the warnings about data that a session has used, and about the labelled accounts
// that are missing from them.
func (r monthReview) showData() {
	manifest, _ := r.Session.Propagation() // an invitation's sessions are always propagations
	rules := propagate.Rules(manifest).WithHubLimit(r.Config.HubLimit)
	l, err := r.reports.ReadLedger(r.dir, rules, r.terms.Consortium.Roster().Names())
	if err != nil {
		r.warnOfData(warning.List{warning.New(warning.Data, "%v", err)})
		return
	}
	r.warnOfData(l.Findings)
	outcomes := r.labels.Read()
	labels := outcomes.Labels(l, func(string) bool { return false })
	r.notifier.WarnRedacted(r.month, outcomes.Journal.Name, outcomes.Journal.Strangers(l, labels))
}

func (r monthReview) warnOfData(warnings warning.List) {
	r.notifier.WarnRedacted(r.month, "the data in "+r.dir, warnings)
}

// tryExport shows the warnings about the month's export, and returns its alarms. A rejected export
// is only a warning too, since no session is waiting for it.
func (r monthReview) tryExport(ctx context.Context) alarm.List {
	alarms, err := r.builder.TryExport(ctx)
	if err != nil {
		r.notifier.WarnOnce("%v", err)
	}
	return alarms
}

// warnIfFrozen warns if the export has changed too late for the session to use it. A dry run also
// reports whether repeating the month with the new export would fail or raise alarms.
func (r monthReview) warnIfFrozen(ctx context.Context, s step.Snapshot, next step.Step, repeat func() string) {
	if next.Kind != step.Done || s.Inputs.Export == "" || s.Inputs.Export == s.Record.Export ||
		r.builder.Reproduces(ctx, s.Record) {
		return
	}
	r.notifier.WarnOnce("the export or its mapping has changed since %s began, but the results use the original: "+
		"if that was wrong, %s", next.Session, repeat())
	if !r.DryRun {
		return
	}
	alarms, err := r.builder.TryExport(ctx)
	if err != nil {
		r.notifier.WarnOnce("a repeat would fail: %v", err)
	} else if alarms == nil {
		r.Hooks.Notify(Info, "A repeat can read the new export, and would raise no alarm.")
	}
	for _, alarm := range alarms {
		r.notifier.WarnOnce("a repeat would raise an alarm: %s", alarm)
	}
}

func (r monthReview) showAlarms(record step.Record) {
	for _, alarm := range record.Alarms {
		r.notifier.WarnOnce("%s", alarm)
	}
}

// accept saves a person's acceptance of the alarms in record. It fails if they were not raised for
// the current export, or if r.AlarmCode is set and does not match. If no alarm is pending, it can
// instead accept a sharp drop in the number of reported accounts.
func (r monthReview) accept(record *step.Record) (state string, err error) {
	outcomes := r.labels.Read()
	if outcomes.Fall != nil && !record.AwaitsPerson() && r.AlarmCode == "" && !r.DryRun {
		if err := r.labels.AcceptFall(outcomes); err != nil {
			return "", err
		}
		r.Hooks.Notify(Info, "Accepted the drop in the number of reports.")
		return "accepted", nil
	}
	digest, err := r.exports.Digest(r.month)
	digest = cmp.Or(digest, record.Scored) // a month can be repeated after its export is removed
	if err != nil || digest != record.Export || record.Alarms == nil || r.DryRun {
		return "", fmt.Errorf("there is no alarm to accept for the current export of %s: "+
			"first run riskprop monthly --month %[1]s, or choose another month", r.month)
	}
	if r.AlarmCode != "" && !strings.EqualFold(r.AlarmCode, record.AlarmCode()) {
		return "", fmt.Errorf("the current alarms of %s do not match the code %.20q, so nothing was accepted: "+
			"review them with riskprop monthly --month %[1]s, or pass the month that the code belongs to",
			r.month, r.AlarmCode)
	}
	record.Accepted = cmp.Or(record.Accepted, time.Now().UTC().Format(time.RFC3339))
	if err := store.WriteRecord(r.dir, *record); err != nil {
		return "", err
	}
	if outcomes.Fall != nil && record.Alarms.Contains(*outcomes.Fall) {
		if err := r.labels.AcceptFall(outcomes); err != nil {
			return "", err
		}
	}
	r.showAlarms(*record)
	r.Hooks.Notify(Info, "Accepted %s of %s. Run riskprop monthly to continue.",
		human.Count(len(record.Alarms), "alarm"), r.month)
	return "accepted", nil
}
