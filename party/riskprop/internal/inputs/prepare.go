package inputs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/ledger/warning"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/sent"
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
	request := b.request(month, out)
	request.Previous = previous
	request.Progress = progress
	reply, err := export.Prepare(ctx, b.program, request)
	b.Notifier.WarnRedacted(month, b.Exports.dir(month), reply.Warnings)
	if err == nil && reply.Error != "" {
		public := notify.SeeDetails(month)
		if reply.NotText {
			public = "a table is not UTF-8: name its encoding in the mapping, such as encoding: windows-1252; " + public
		}
		err = rejectedExportError{b.Notifier.Redact(errors.New(reply.Error), public)}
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
	earlierUse := sync.OnceValues(func() (alarm.List, bool) { return b.earlierUse(month, dir) }) // it hashes the data
	for _, a := range reply.Alarms {
		if a.Kind != alarm.Doubling && a.Kind != alarm.Doubt {
			changes++
		} else if raised, used := earlierUse(); used && !raised.Contains(a) {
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

// request returns the request to convert month's export into the folder out.
func (b *Builder) request(month store.Month, out string) export.Request {
	return export.Request{Bank: b.Config.Name, Month: string(month), Export: b.Exports.dir(month),
		Mapping: b.Config.Monthly.Mapping, Invitation: b.Config.Consortium, Out: out}
}

// Reproduces reports whether the month's export and mapping still give the files that record
// describes, as they do after the user has merely added a key such as "ignore". It prints nothing.
func (b *Builder) Reproduces(ctx context.Context, record step.Record) bool {
	stage, remove, err := b.stage(b.Month)
	if err != nil {
		return false
	}
	defer remove()
	if reply, err := export.Prepare(ctx, b.program, b.request(b.Month, stage)); err != nil || reply.Error != "" {
		return false
	}
	stored := b.Folders.Dir(b.Month)
	same := func(name, storedName string) bool {
		return store.HashFile(filepath.Join(stage, b.Config.Name, name)) == writtenHash(record, stored, storedName)
	}
	sameAccounts := same(store.AccountsFile, store.AccountsFile) || same(store.AccountsFile, store.UnscaledFile)
	if HasModelScores(stored) { // the model has replaced the prepared accounts, so compare their source
		_, sameAccounts = b.Exports.contentDigest(b.Month, stored, record)
	}
	return sameAccounts && same(store.TransactionsFile, store.TransactionsFile) &&
		same(store.MarginFile, store.MarginFile)
}

// earlierUse reports whether month has already run, or has served as history, on the export that
// was converted into dir, and returns the alarms that it had then. Earlier releases raised fewer
// alarms about an export's content, and their months must stay usable when rebuilt or repeated.
func (b *Builder) earlierUse(month store.Month, dir string) (raised alarm.List, used bool) {
	// Errors ignored here leave the alarm in place.
	sessions, _, _ := sent.Sessions(b.Config, string(month))
	if sessions == nil && month == b.Month {
		return nil, false
	}
	stored := b.Folders.Dir(month)
	old, err := b.Folders.Record(month)
	if err != nil || !old.Exists() { // the data were lost, so there is nothing to compare with
		current, _ := b.Folders.Record(b.Month)
		_, hasTrained := current.Trained[string(month)]
		return nil, err == nil && (sessions != nil || (hasTrained && current.Checks < step.CurrentChecks))
	}
	if sessions == nil && old.AwaitsPerson() && old.Alarms.OfKind(alarm.Doubt) != nil {
		return nil, false // a finding, which may now be worded otherwise, has kept the month from serving
	}
	_, sameFiles := b.Exports.contentDigest(month, stored, old)
	damaged := store.CheckData(stored, store.TransactionsFile) != nil
	// A mapping that settles one new finding changes the payments, but must not raise the others.
	isFormerHistory := month != b.Month && old.Checks < step.CurrentChecks
	return old.Alarms, sameFiles && (damaged || isFormerHistory || b.samePayments(month, dir, old))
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
