package riskprop

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/human"
	"riskprop/party/internal/datadir"
	"riskprop/party/internal/store"
)

// explainRefusal returns the error for data that are not those with which the bank began a session.
// The log has only one digest of them, so the files themselves must tell which input differs.
func (w *monthWork) explainRefusal(ctx context.Context, session string) error {
	var begun time.Time
	first := w.party.named().HeadSlot(0, w.Config.Name).Subject()
	err := bus.ReadAll(ctx, w.party.log, 0, first, func(r bus.Record) error {
		begun = r.Time
		return nil
	})
	var suspects []string
	if newer := w.inputsSince(begun); newer != nil && err == nil {
		suspects = append(suspects, "Written since then: "+human.List(newer)+".")
	}
	if missing := w.missingInputs(); missing != nil {
		suspects = append(suspects, "Missing: "+human.List(missing)+".")
	}
	if suspects == nil {
		suspects = []string{"No input is newer or missing, so one of these is older than it was then: " +
			human.List(w.inputsSince(time.Time{})) + "."}
	}
	// The text of ErrInput, which %.0w leaves out, speaks of records and manifests.
	return fmt.Errorf("%.0w%s began %s at %s with other data. %s Put back all inputs as they were at that time "+
		"and call monthly again, or %s", party.ErrInput, w.Config.Name, session, begun.UTC().Format(human.Time),
		strings.Join(suspects, " "), w.askForRepeat())
}

// missingInputs returns what is missing of the labels, and of the months that their reports concern.
func (w *monthWork) missingInputs() (missing []string) {
	if !w.Config.Monthly.Learn {
		return nil
	}
	if !store.Exists(w.Config.Monthly.Labels) {
		missing = append(missing, w.Config.Monthly.Labels)
	}
	for _, month := range w.month.History() {
		switch {
		case !w.training.outcomes.HasReportIn(month):
		case errors.Is(datadir.CheckKept(w.Config, month), datadir.ErrForgotten):
			missing = append(missing, fmt.Sprintf("%s (it is forgotten)", month))
		case !store.Exists(w.folders.Dir(month)):
			missing = append(missing, w.exportDir(month))
		}
	}
	return missing
}

// inputsSince returns the inputs of the month's data that were written after some time, the latest
// first.
func (w *monthWork) inputsSince(since time.Time) (paths []string) {
	written := make(map[string]time.Time)
	add := func(path string, files []export.File) {
		for _, file := range files {
			if file.ModTime.After(since) && file.ModTime.After(written[path]) {
				written[path] = file.ModTime
			}
		}
	}
	settings := w.Config.Monthly
	inputs := []string{settings.Mapping, w.configFile}
	months := []store.Month{w.month}
	if settings.Learn {
		format := filepath.Join(filepath.Dir(settings.Labels), config.LabelFormatFile)
		inputs = append(inputs, settings.Labels, format, settings.Experience)
		for month := range w.record.Trained {
			months = append(months, store.Month(month))
		}
	}
	for _, path := range inputs {
		if info, err := os.Stat(path); err == nil {
			files, _ := export.List(path) // of a folder
			add(path, append(files, export.File{ModTime: info.ModTime()}))
		}
	}
	for _, month := range months {
		files, _ := w.listExport(month)
		add(w.exportDir(month), files)
	}
	return slices.SortedFunc(maps.Keys(written), func(a, b string) int { return written[b].Compare(written[a]) })
}
