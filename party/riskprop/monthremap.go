package riskprop

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
)

// refusal is the error for an export that the child has read and refused.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

// exportFiles returns the digest of a month's export without the mapping, and whether the record is
// of these files. Where it has no digest, none of them may be newer than the data.
func (w *monthWork) exportFiles(month store.Month, record step.Record) (digest string, same bool) {
	files, err := w.listExport(month)
	if err != nil || files == nil {
		return record.Files, false
	}
	digest = listingDigest(new(config.Map), files)
	if record.Files != "" {
		return digest, digest == record.Files
	}
	data, err := os.Stat(filepath.Join(w.folders.Dir(month), config.TransactionsFile))
	newer := func(f export.File) bool { return f.ModTime.After(data.ModTime()) }
	return digest, err == nil && !slices.ContainsFunc(files, newer)
}

// buildEarlier prepares an earlier month. If the mapping no longer reads the files that the month
// was prepared from, its data stay, and the record says so.
func (w *monthWork) buildEarlier(ctx context.Context, month store.Month, next step.Step) error {
	failure := w.build(ctx, month, next)
	if !errors.As(failure, new(refusal)) {
		return failure
	}
	record, err := w.folders.Record(month)
	if err != nil {
		return err
	}
	if _, same := w.exportFiles(month, record); !same {
		return fmt.Errorf("%w. Add that month's layout under sources in %s, export the month again, "+
			"or move %s away to go on without that export", failure, w.Config.Monthly.Mapping, w.exportDir(month))
	}
	record.Refused = next.Inputs.Export
	w.refused[month] = record.Refused
	if w.DryRun {
		return nil
	}
	return store.WriteRecord(w.folders.Dir(month), record)
}

// carryOver completes the record of the data in dir, which are from the same files as the old ones, or
// have their payments. Accepted alarms stay so, in an earlier month even with other numbers.
func (w *monthWork) carryOver(month store.Month, dir string, old step.Record, record *step.Record) {
	earlier := month != w.month
	isNew := func(alarm string) bool {
		subject, _, _ := strings.Cut(alarm, ": ")
		return !slices.ContainsFunc(old.Alarms, func(known string) bool {
			return known == alarm || earlier && strings.HasPrefix(known, subject+": ")
		})
	}
	if record.Alarms != nil && !slices.ContainsFunc(record.Alarms, isNew) {
		record.Accepted = old.Accepted
	}
	if earlier && !samePayments(dir, w.folders.Dir(month)) {
		w.notifier.WarnOnce("today's mapping and bank codes change the payments of %s: if the mapping is meant only for "+
			"later months, add the former layout under sources, with files: \"%[1]s/*\"", month)
	}
}

// samePayments reports whether two folders of data have the same transactions.
func samePayments(a, b string) bool {
	return hashFile(filepath.Join(a, config.TransactionsFile)) == hashFile(filepath.Join(b, config.TransactionsFile))
}

func (w *monthWork) warnOfStrayMappings(month store.Month) {
	for _, warning := range export.StrayMappings(w.exportDir(month), w.Config.Monthly.Mapping) {
		w.notifier.WarnOnce("%s", warning)
	}
}
