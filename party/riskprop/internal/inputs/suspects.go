package inputs

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"riskprop/party/bank/export"
	"riskprop/party/bank/store"
	"riskprop/party/month/step"
	"riskprop/party/riskprop/internal/datadir"
)

// Missing lists missing training inputs. It checks the labels file and each earlier month that has
// reports. Read must have been called.
func (r *Reader) Missing() (missing []string) {
	if !r.Config.Monthly.Learn {
		return nil
	}
	if !store.Exists(r.Config.Monthly.Labels) {
		missing = append(missing, r.Config.Monthly.Labels)
	}
	for _, month := range r.Month.History() {
		switch {
		case !r.training.outcomes.HasReportIn(month):
		case errors.Is(datadir.CheckKept(r.Config, month), datadir.ErrForgotten):
			missing = append(missing, fmt.Sprintf("%s (deleted with riskprop forget)", month))
		case !store.Exists(r.Folders.Dir(month)):
			missing = append(missing, r.Exports.dir(month))
		}
	}
	return missing
}

// WrittenSince returns the paths of inputs modified after since, newest first. record.Trained
// determines which earlier months' exports are checked.
func (r *Reader) WrittenSince(since time.Time, record step.Record) (paths []string) {
	written := make(map[string]time.Time)
	add := func(path string, files []export.File) {
		for _, file := range files {
			if file.ModTime.After(since) && file.ModTime.After(written[path]) {
				written[path] = file.ModTime
			}
		}
	}
	settings := r.Config.Monthly
	inputs := []string{settings.Mapping, r.ConfigFile}
	months := []store.Month{r.Month}
	if settings.Learn {
		format := filepath.Join(filepath.Dir(settings.Labels), store.LabelFormatFile)
		inputs = append(inputs, settings.Labels, format, settings.Experience)
		for month := range record.Trained {
			months = append(months, store.Month(month))
		}
	}
	for _, path := range inputs {
		if info, err := os.Stat(path); err == nil {
			files, _ := export.List(path) // include the contents if path is a folder
			add(path, append(files, export.File{ModTime: info.ModTime()}))
		}
	}
	for _, month := range months {
		files, _ := r.Exports.list(month)
		add(r.Exports.dir(month), files)
	}
	return slices.SortedFunc(maps.Keys(written), func(a, b string) int { return written[b].Compare(written[a]) })
}
