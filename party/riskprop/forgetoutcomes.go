package riskprop

import (
	"fmt"
	"maps"
	"slices"

	"riskprop/party/config"
	"riskprop/party/internal/store"
	"riskprop/party/ledger"
)

// eventMonth returns the month of an outcome's date, or "".
func eventMonth(e ledger.Event) string { return ledger.Outcome{Date: e.Date}.Month() }

// withoutForgotten returns the outcomes that are not dated in a forgotten month.
func withoutForgotten(events []ledger.Event, forgotten config.Forgotten) []ledger.Event {
	if forgotten.Before == "" {
		return events
	}
	return slices.DeleteFunc(slices.Clone(events), func(e ledger.Event) bool { return forgotten.Has(eventMonth(e)) })
}

// forgottenReports counts the accounts that have reports only in forgotten months.
func forgottenReports(events []ledger.Event, forgotten config.Forgotten) int {
	count := func(events []ledger.Event) int {
		journal := ledger.Journal{Events: events}
		return len(journal.Labels(new(ledger.Ledger)).Reports)
	}
	if rest := withoutForgotten(events, forgotten); len(rest) < len(events) {
		return count(events) - count(rest)
	}
	return 0
}

// forgetOutcomes removes riskprop's copies of the outcomes of forgotten months, and names their
// lines in the bank's labels.
func (m *Month) forgetOutcomes(e *Erasure) error {
	if m.Config.Monthly == nil {
		return nil
	}
	dry := &labelReader{Month: &Month{Party: Party{Config: m.Config, DryRun: true}},
		month: store.Month(e.Forgotten.Before), everyLine: true}
	outcomes := dry.read()
	events := outcomes.journal.Events
	listed := make(map[string]bool)
	for _, event := range events {
		listed[ledger.NormalizeID(event.ID)] = true
	}
	if err := m.trimKeptOutcomes(e, listed); err != nil {
		return err
	}
	concerned, err := m.trimUndated(e, listed)
	labels := RemainingPath{Path: m.Config.Monthly.Labels, Kind: "labels", Problems: outcomes.state.Problems}
	for _, event := range events {
		month := eventMonth(event)
		if event.Date == 0 {
			month = concerned[ledger.NormalizeID(event.ID)]
		}
		switch {
		case event.Line == 0: // only the copy has it
		case e.Forgotten.Has(month):
			labels.Lines = append(labels.Lines, event.Line)
		case event.Date == 0 && month == "":
			labels.Undated++
		}
	}
	slices.Sort(labels.Lines)
	if store.Exists(labels.Path) {
		e.Remaining = append(e.Remaining, labels)
	}
	return err
}

// trimKeptOutcomes leaves in the copy of the labels only the listed accounts and the kept months.
func (m *Month) trimKeptOutcomes(e *Erasure, listed map[string]bool) error {
	reader := labelReader{Month: m}
	kept := reader.readKept()
	damaged := kept.Version == 0 && store.Exists(m.files().OutcomesFile())
	peak := kept.Peak - forgottenReports(kept.Events, e.Forgotten)
	unlisted := func(event ledger.Event) bool { return !listed[ledger.NormalizeID(event.ID)] }
	rest := slices.DeleteFunc(withoutForgotten(kept.Events, e.Forgotten), unlisted)
	if len(rest) == len(kept.Events) && !damaged {
		return nil
	}
	e.Rewritten = append(e.Rewritten, m.files().OutcomesFile())
	return reader.keep(rest, peak)
}

// trimUndated returns the month that each report without a date concerns. A kept month's record
// loses the report of a forgotten month only once its account is no longer listed, since the line
// would otherwise count as a new report.
func (m *Month) trimUndated(e *Erasure, listed map[string]bool) (concerned map[string]string, err error) {
	concerned = make(map[string]string)
	stale := func(id, month string) bool { return e.Forgotten.Has(month) && !listed[ledger.NormalizeID(id)] }
	items, _ := m.files().Inventory(store.Month.Valid) // monthly reports what it cannot read of a kept month
	for _, item := range items {
		dir, month := item.Path, item.Month
		if !slices.Contains(item.Own, store.RecordFile(dir)) {
			continue
		}
		record, _ := store.ReadRecord(dir)
		outdated := false
		for id, about := range record.Undated {
			concerned[ledger.NormalizeID(id)] = about
			outdated = outdated || stale(id, about)
		}
		if !outdated || string(month) < e.Forgotten.Before { // an excepted month stays as it is
			continue
		}
		path := store.RecordFile(dir)
		e.Rewritten = append(e.Rewritten, path)
		err := m.locked(month, func() error {
			record, err := store.ReadRecord(dir)
			if err != nil || m.DryRun {
				return err
			}
			maps.DeleteFunc(record.Undated, stale)
			return store.WriteRecord(dir, record)
		})
		if err != nil {
			return nil, fmt.Errorf("%s still names a report of a forgotten month: %w", path, err)
		}
	}
	return concerned, nil
}
