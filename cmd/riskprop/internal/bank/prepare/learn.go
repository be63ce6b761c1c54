package prepare

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/convert"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// training describes the outcome of --learn at one bank.
type training struct {
	Suspects int            `json:"suspects"`
	Quality  *learn.Quality `json:"quality,omitempty"` // nil if the bank has too few accounts to train a model
	silent   bool           // hiding the suspects has left only scores of 0 to send
}

// models holds the outcome of --learn by bank. It is nil without that flag.
type models map[string]training

// trainAll replaces the initial scores of the folders that the conversion r wrote to stage. If hide
// is set, the suspects' score of 1 becomes private.
func trainAll(ctx context.Context, u *ui.UI, stage string, r *convert.Result, hide bool) (models, error) {
	if list := r.ScoreList; list.HasScores {
		return nil, fmt.Errorf("%s: --learn needs a list of suspects, but the column %s has scores: omit --learn, "+
			"or list only the suspects' ids, or mark them with 1 in a column named suspect; nothing was written",
			list.File, list.Column)
	}
	trained := make(models)
	for _, f := range r.Folders {
		debug.FreeOSMemory() // the previous step's garbage would add to this bank's peak
		t, err := train(ctx, u, filepath.Join(stage, f.Bank), f, hide)
		if err != nil {
			return nil, fmt.Errorf("train the model of %s: %w; nothing was written", f.Bank, err)
		}
		trained[f.Bank] = t
	}
	return trained, nil
}

// train trains a model on f's suspects, and writes its scores and reasons to f's folder, dir. If
// the bank has too few suspects or other accounts, it only hides the suspects, if hide is set.
func train(ctx context.Context, u *ui.UI, dir string, f convert.Folder, hide bool) (training, error) {
	t := training{Suspects: len(f.Suspects)}
	if t.Suspects == 0 || (!hide && !hasEnoughSuspects(f)) { // saves reading the payments again
		return t, nil
	}
	input, features, err := folders.Features(ctx, u, dir, f.Bank)
	if err != nil {
		return t, err
	}
	// The pipeline trains on reported accounts. These labels stay in memory, since a suspect has no
	// outcome yet.
	labels := ledger.Labels{ByID: make(map[string]string)}
	for _, id := range f.Suspects {
		labels.ByID[id] = ledger.Reported
	}
	history, err := learn.NewHistory([]learn.Month{{Features: features, Labels: labels}})
	if err != nil {
		return t, err
	}
	// The seed is that of riskprop learn.
	pipeline := learn.Pipeline{Seed: 1, Judge: true, Fallback: hide, ShowReports: !hide, Progress: u.ShowSteps}
	scoring, err := pipeline.Run(ctx, history)
	if errors.Is(err, learn.ErrTooFew) {
		return t, nil
	} else if err != nil {
		return t, err
	}
	if scoring.Model == nil {
		for i, a := range learn.WithoutMarks(features.Ledger.Accounts, slices.Sorted(slices.Values(f.Suspects))) {
			scoring.Sent[i] = a.Sent()
		}
		if t.Suspects == len(scoring.Sent) { // no other account has a score to send in their place
			clear(scoring.Sent)
		}
		t.silent = slices.Max(scoring.Sent) == 0
	}
	accounts, reasons, err := scoring.Files(input.Accounts)
	if err != nil {
		return t, err
	}
	var files []disk.File
	if scoring.Model != nil {
		t.Quality = new(scoring.Model.Quality)
		files = append(folders.WeakModelFiles("", *t.Quality), disk.File{Path: store.ReasonsFile, Data: reasons})
	}
	files = append(files, disk.File{Path: store.AccountsFile, Data: accounts})
	return t, disk.Output{Dir: dir, Private: true}.Write(files...)
}

// count returns the number of banks that have a model.
func (m models) count() (n int) {
	for _, t := range m {
		if t.Quality != nil {
			n++
		}
	}
	return n
}

// report says which banks have a model, and how good it is.
func (m models) report(u *ui.UI, list []convert.Folder) {
	var tooFew []string
	for _, f := range list {
		if m[f.Bank].silent {
			u.Warn("%s sends only scores of 0, so it has no risk to propagate: it has no model, and its suspects "+
				"are hidden; --no-hide-reports sends their 1, from which other banks can infer them", f.Bank)
		}
		quality := m[f.Bank].Quality
		if quality == nil {
			tooFew = append(tooFew, fmt.Sprintf("%s (%s)", f.Bank, human.Count(len(f.Suspects), "suspect")))
			continue
		}
		u.Say("Trained the model of %s on %d suspects. Cross-validated: average precision %s, base rate %s, AUC %.2f.",
			f.Bank, len(f.Suspects), human.Percent(quality.AveragePrecision), human.Percent(quality.BaseRate),
			quality.AUC)
		folders.WarnOfChance(u, *quality, "the model of "+f.Bank)
	}
	if tooFew != nil {
		u.Say("A model needs %d suspects and %[1]d other accounts, so none is trained at %s.",
			learn.MinReported, human.List(tooFew))
	}
}

// hasEnoughSuspects reports whether f's bank has the suspects that training requires.
func hasEnoughSuspects(f convert.Folder) bool { return len(f.Suspects) >= learn.MinReported }
