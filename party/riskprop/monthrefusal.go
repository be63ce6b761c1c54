package riskprop

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/party"
	"riskprop/party/config"
	"riskprop/party/export"
	"riskprop/party/human"
	"riskprop/party/internal/store"
)

// explainRefusal returns the error for data that are not those with which the bank began a session.
// The log has only one digest of them, so the times of the inputs must tell which of these differs.
func (w *monthWork) explainRefusal(ctx context.Context, session string) error {
	var begun time.Time
	first := w.party.named().HeadSlot(0, w.Config.Name).Subject()
	err := bus.ReadAll(ctx, w.party.log, 0, first, func(r bus.Record) error {
		begun = r.Time
		return nil
	})
	suspects := "No input is newer, so one may be older than it was then, as after a restore: " +
		human.List(w.inputsSince(time.Time{}))
	if newer := w.inputsSince(begun); newer != nil && err == nil {
		suspects = "Written since then: " + human.List(newer)
	}
	return fmt.Errorf("%w: %s began at %s, with other data. %s. Put back what was there at that time and call "+
		"monthly again, or %s", party.ErrInput, session, begun.UTC().Format(human.Time), suspects, w.askForRepeat())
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
