package inputs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"riskprop/party/client"
	"riskprop/party/export"
	"riskprop/party/human"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/sent"
	"riskprop/party/store"
)

// findings holds the problems that converting an export has revealed. The fields are saved in the
// month's record.
type findings struct {
	alarms   alarm.List
	warnings warning.List
	history  string
}

// prepare runs a child process that converts month's export and compares it with the latest usable
// earlier month. The request to the child includes neither the bank's configuration nor its
// identity.
func (b *Builder) prepare(ctx context.Context, month store.Month, out string) (findings, error) {
	// Take the digest first, so that a later change to an earlier export cannot go unnoticed.
	found := findings{history: store.Digest(b.describeHistory(month))}
	previous, err := b.baseline(ctx, month)
	if err != nil {
		return findings{}, err
	}
	c := b.Config
	b.Exports.WarnOfStrayMappings(month)
	progress := func(percent int) { notify.Steps(b.Notifier.Hooks, "preparing "+b.Exports.dir(month), percent, 100) }
	progress(0)
	reply, err := export.Prepare(ctx, cmp.Or(b.program, "riskprop"), export.Request{
		Bank: c.Name, Month: string(month), Export: b.Exports.dir(month), Mapping: c.Monthly.Mapping,
		Invitation: c.Consortium, Previous: previous, Out: out, Progress: progress,
	})
	b.Notifier.WarnRedacted(month, b.Exports.dir(month), reply.Warnings)
	if err == nil && reply.Error != "" {
		err = rejectedExportError{b.Notifier.Redact(errors.New(reply.Error), notify.SeeDetails(month))}
	}
	if err != nil {
		return findings{}, cmp.Or(context.Cause(ctx), fmt.Errorf("cannot prepare the export of %s: %w", month, err))
	}
	dir := filepath.Join(out, c.Name)
	if store.Exists(filepath.Join(dir, store.LabelsFile)) {
		return findings{}, fmt.Errorf("%s maps a label column, which riskprop monthly does not read: remove it, "+
			"and put the labels in %s", c.Monthly.Mapping, c.Monthly.Labels)
	}
	found.warnings = append(warning.List{}, reply.Warnings...) // never nil; see step.Record
	changes := 0
	for _, a := range reply.Alarms {
		if a.Kind != alarm.Doubling {
			changes++
		} else if b.hasRunWithout(a, month, dir) {
			continue
		}
		found.alarms = append(found.alarms, a)
	}
	compared := "There is no previous month to compare it with."
	if previous != "" {
		compared = "The comparison with the previous month raised " + human.Count(changes, "alarm") + "."
	}
	b.Notifier.Notify(client.Info, "Prepared %s: kept %d of %d rows. %s", month, reply.Kept, reply.Read, compared)
	return found, nil
}

// hasRunWithout reports whether month has already run, without the alarm a, on the export that was
// converted into dir. Releases up to 0.8.0 found fewer doubled exports, and their months must still
// be usable when they are rebuilt or repeated.
func (b *Builder) hasRunWithout(a alarm.Alarm, month store.Month, dir string) bool {
	// Errors ignored here leave the alarm in place.
	if sessions, _, _ := sent.Sessions(b.Config, string(month)); sessions == nil {
		return false
	}
	stored := b.Folders.Dir(month)
	old, err := b.Folders.Record(month)
	if err != nil || !old.Exists() {
		return err == nil // the run's data were lost, so there is nothing to compare with
	}
	_, sameFiles := b.Exports.contentDigest(month, stored, old)
	damaged := store.CheckData(stored, store.TransactionsFile) != nil
	return sameFiles && (damaged || samePayments(dir, stored)) && !old.Alarms.Contains(a)
}

// TryExport checks that the month's export can be converted. It returns any alarms and discards the
// converted data.
func (b *Builder) TryExport(ctx context.Context) (alarm.List, error) {
	stage, remove, err := b.stage(b.Month)
	if err != nil {
		return nil, err
	}
	defer remove()
	found, err := b.prepare(ctx, b.Month, stage)
	return found.alarms, err
}

// WarnOfAlarms shows the unaccepted alarms that keep month's data from being used by later months.
func (b *Builder) WarnOfAlarms(month store.Month) {
	record, _ := b.Folders.Record(month) // the caller has reported any error
	if !record.AwaitsPerson() {
		return
	}
	for _, a := range record.Alarms {
		b.Notifier.WarnOnce("alarm in %s: %s", month, a)
	}
	remedy := fmt.Sprintf("correct its export or the one before it or, unless this is a dry run, "+
		"run riskprop monthly --month %s --accept %s", month, record.AlarmCode())
	if !store.Exists(b.Exports.dir(month)) {
		remedy = fmt.Sprintf("deliver its export again, or remove %s", b.Config.Store().DataDir(month))
	}
	b.Notifier.WarnOnce("%s has unaccepted alarms and is not used for comparison or training: %s", month, remedy)
}
