package folders

import (
	"encoding/json"
	"io"
	"path/filepath"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/analysis"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
)

// isWeak reports whether a model of quality q ranks hardly better than chance.
func isWeak(q learn.Quality) bool { return q.AUC < 0.6 }

// WarnOfChance warns if q shows that a model is weak. The warning refers to it as model.
func WarnOfChance(u *ui.UI, q learn.Quality, model string) {
	if isWeak(q) {
		u.Warn("%s", analysis.WeakModel(model, "will affect"))
	}
}

// WeakModelFiles returns the file that makes runs on the data folder dir repeat the warning of
// [WarnOfChance], or nil if the model is not weak.
func WeakModelFiles(dir string, q learn.Quality) []disk.File {
	if !isWeak(q) {
		return nil
	}
	text := func(w io.Writer) error { return json.NewEncoder(w).Encode(q) }
	return []disk.File{{Path: filepath.Join(dir, store.WeakModelFile), Text: text}}
}
