// Package learn implements the learn command, which scores a bank's accounts with a model trained
// on the accounts that the bank has reported as suspicious.
package learn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/ledger"
)

// Options holds the flags of the learn command.
type Options struct {
	Data     flags.Folder `required:"" placeholder:"DIR" help:"The bank's folder, with accounts.csv, transactions.csv and, to train, labels.csv."`
	Out      flags.Folder `placeholder:"DIR" help:"New folder for the copy with the model's scores. Name it after the bank, as in learned/alice."`
	Features string       `placeholder:"FILE" help:"New file for the feature table, to train your own model. Without --out, no labels are needed."`
	TrainOn  []string     `placeholder:"LABEL,…" help:"Additional labels that mark reported accounts, such as SAR or 1. Training ignores other labels."`
	Bank     config.Name  `placeholder:"NAME" help:"The bank's name in its transactions (default: the folder name)."`
	Seed     uint64       `default:"1" help:"Random seed; the same seed gives the same scores."`

	HideReports bool     `default:"true" negatable:"" help:"Keep the score 1 of reported accounts in the bank, as private_score. With --no-hide-reports it is sent, and other banks can infer who is reported."`
	MeanScore   *float64 `placeholder:"MEAN" help:"Scale the scores to the mean that the banks have agreed on, such as 0.01. Only accounts reported for the --data month then score 1. With too few reports to train, the existing scores are scaled."`

	History        []flags.Folder `xor:"history" placeholder:"DIR,…" help:"Folders of earlier months to train on, oldest first."`
	SaveModel      string         `xor:"save" placeholder:"FILE" help:"New file for the model. It discloses who is reported: keep it secret."`
	Model          string         `xor:"history,save,release" placeholder:"FILE" help:"Score with this stored model instead of training. No labels are needed."`
	SaveExperience string         `xor:"release" placeholder:"FILE" help:"New experience file for other banks: a differentially private summary learned from the reports."`
	Experience     []string       `placeholder:"FILE,…" help:"Also use these experience files from other banks. No labels are needed."`
	ui.Format
}

// Validate rejects invalid flags. The command-line parser calls it.
func (o Options) Validate() error {
	switch {
	case o.Data != "" && !o.learns() && o.Features == "":
		return errors.New("no output specified: use --out, --save-model, --save-experience or --features")
	case o.Out == "" && (o.Model != "" || !o.HideReports):
		return errors.New("--model and --no-hide-reports need --out")
	case o.Out == "" && o.MeanScore != nil:
		return errors.New("--mean-score needs --out: it does not affect saved models or experience files")
	case o.MeanScore != nil && config.CheckMeanScore(*o.MeanScore) != nil:
		return fmt.Errorf("--mean-score: %w", config.CheckMeanScore(*o.MeanScore))
	case !o.learns() && len(o.TrainOn)+len(o.History)+len(o.Experience) > 0:
		return errors.New("--train-on, --history and --experience need --out, --save-model or --save-experience")
	}
	return nil
}

// learns reports whether any output other than --features is requested.
func (o Options) learns() bool { return o.Out != "" || o.SaveModel != "" || o.SaveExperience != "" }

// Trains reports whether the options make the command train a model.
func (o Options) Trains() bool { return o.learns() && o.Model == "" }

// Run executes the learn command. If one of the requested files cannot be written, it removes the
// others.
func (o Options) Run(ctx context.Context, u *ui.UI) (err error) {
	bank := string(o.Bank)
	if bank == "" {
		if bank, err = folders.Name(string(o.Data)); err != nil {
			return fmt.Errorf("%w; or name the bank with --bank", err)
		}
	}
	out := disk.Output{New: true, Private: true}
	if err := o.checkOutputs(out); err != nil {
		return err
	}
	j := &job{Options: o, UI: u, heldBack: make(map[string]int)}
	if err := j.readStored(bank); err != nil {
		return err
	}
	if j.input, j.features, err = readMonth(ctx, u, o.Data, bank); err != nil {
		return err
	}
	f := j.features
	r := &report{Bank: bank, Accounts: len(f.Ledger.Accounts), Payments: f.Payments, Time: f.Time,
		Features: f.Names, FeaturesFile: o.Features, Out: string(o.Out), ModelFile: o.SaveModel}
	var files []disk.File
	if o.learns() {
		spill, remove := o.spillFolder()
		defer remove()
		if err := j.readHistory(ctx, spill); err != nil {
			return err
		}
		if files, err = j.run(ctx, r); err != nil {
			return j.advise(err)
		}
	}
	if o.Features != "" {
		files = append(files, disk.File{Path: o.Features, Text: f.WriteCSV})
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := out.Write(files...); err != nil {
		return err
	}
	r.say(u)
	return u.Report(r)
}

// bankFiles returns the names of the standard files in a bank's folder.
func bankFiles() []string {
	return append([]string{store.AccountsFile, store.TransactionsFile, store.MarginFile, store.LabelFormatFile,
		store.ReasonsFile, store.TotalsFile, store.AdjacentFile, store.WeakModelFile}, store.LabelFiles...)
}

func (o Options) path(name string) string { return filepath.Join(string(o.Out), name) }

// checkOutputs verifies that the outputs can be written, before any work is done.
func (o Options) checkOutputs(out disk.Output) error {
	var paths []string
	if o.Out != "" {
		if err := folders.Unused(string(o.Out)); err != nil {
			return err
		}
		paths = append(paths, o.path(store.AccountsFile))
	}
	for _, path := range []string{o.Features, o.SaveModel, o.SaveExperience} {
		switch {
		case path == "":
		case slices.Contains(bankFiles(), strings.ToLower(filepath.Base(path))):
			return fmt.Errorf("%s has the same name as a bank's input file: choose another name", path)
		case slices.Contains(paths, filepath.Clean(path)):
			return fmt.Errorf("%s is used for two outputs: give each a different name", path)
		default:
			paths = append(paths, filepath.Clean(path))
		}
	}
	return out.Check(paths...)
}

// readMonth loads one month's data from dir and computes its features.
func readMonth(ctx context.Context, u *ui.UI, dir flags.Folder, bank string) (ledger.Files, *learn.Features, error) {
	u.Show("  reading %s …", dir)
	input, features, err := folders.Features(ctx, u, string(dir), bank)
	if err != nil {
		return input, nil, err
	}
	l := features.Ledger
	u.WarnEach(config.FolderWarnings(string(dir)), l.SessionWarnings("").Texts(), l.Warnings)
	return input, features, nil
}

// run scores the accounts, fills in r, and returns the files for --out, --save-model and
// --save-experience.
func (j *job) run(ctx context.Context, r *report) (files []disk.File, err error) {
	if j.Model == "" {
		r.Unplaced = j.history.Unplaced
		for k, dir := range j.folders() {
			r.Months = append(r.Months, month{dir, j.history.ByMonth[k]})
		}
	}
	pipeline := j.pipeline()
	// Train even if --save-experience is the only output. A poor model warns the user that the
	// reported accounts do not match the data.
	s, err := pipeline.Run(ctx, j.history)
	if err != nil {
		return nil, err
	}
	r.MeanScore = pipeline.MeanScore
	r.Marked = len(s.Reported)
	r.hidden = j.HideReports
	j.warnOfScores(s)
	if s.Model != nil {
		r.Model = j.describe(s.Model, r.Bank)
	}
	if j.Out != "" {
		if files, err = j.outputFiles(s); err != nil {
			return nil, err
		}
	}
	if j.SaveModel != "" {
		files = slices.Insert(files, 0, disk.File{Path: j.SaveModel, Text: s.Model.Encode})
	}
	if j.SaveExperience != "" { // done last, so that a failure above wastes no privacy budget
		var x *learn.Experience
		r.Release, x, err = j.release(r.Bank)
		files = slices.Insert(files, 0, disk.File{Path: j.SaveExperience, Text: x.Encode})
	}
	return files, err
}

// outputFiles returns the files for --out: a copy of the bank's data with the scores from s.
func (j *job) outputFiles(s *learn.Scoring) ([]disk.File, error) {
	accounts, reasons, err := s.Files(j.input.Accounts)
	if err != nil {
		return nil, err
	}
	files := []disk.File{{Path: j.path(store.TransactionsFile), Text: copyOf(j.input.Transactions)}}
	if reasons != nil {
		files = append(files, disk.File{Path: j.path(store.ReasonsFile), Data: reasons})
	}
	if m := s.Model; m != nil && m.Reported > 0 { // experience alone has no measured quality
		files = append(files, folders.WeakModelFiles(string(j.Out), m.Quality)...)
	}
	if j.labelled {
		labels, format, err := config.LabelsOf(string(j.Data)).Read()
		if err != nil {
			return nil, err
		}
		name := "labels" + filepath.Ext(labels.Name)
		if !slices.Contains(bankFiles(), name) {
			name = store.LabelsFile
		}
		files = append(files, disk.File{Path: j.path(name), Data: labels.Data})
		if format.Data != nil {
			files = append(files, disk.File{Path: j.path(store.LabelFormatFile), Data: format.Data})
		}
	}
	if j.input.Margin != nil {
		files = append(files, disk.File{Path: j.path(store.MarginFile), Text: copyOf(j.input.Margin)})
	}
	entries, err := os.ReadDir(string(j.Data))
	if err != nil {
		return nil, err
	}
	var others []string // unrecognized files; not copied, since they may hold keys or results
	for _, e := range entries {
		if e.Name() == store.TotalsFile || e.Name() == store.AdjacentFile {
			var data []byte
			if e.Name() == store.TotalsFile && store.ReadTotals(string(j.Data)).Written.Hashes != nil {
				data, err = store.SealedTotals(string(j.Data), accounts)
			} else {
				data, err = disk.ReadText(filepath.Join(string(j.Data), e.Name()))
			}
			if err != nil {
				return nil, err
			}
			files = append(files, disk.File{Path: j.path(e.Name()), Data: data})
		}
		if !slices.Contains(bankFiles(), e.Name()) && !strings.HasPrefix(e.Name(), ".") {
			others = append(others, e.Name())
		}
	}
	if len(others) > 0 {
		j.Note("Not copied (not needed for a run): %s", ledger.QuoteAll(others))
	}
	// The accounts file is renamed into place last, so that a folder left incomplete by a crash is
	// rejected.
	return append(files, disk.File{Path: j.path(store.AccountsFile), Data: accounts}), nil
}

// copyOf returns a function that copies the content of f to a writer.
func copyOf(f ledger.Input) func(io.Writer) error {
	return func(to io.Writer) error {
		_, content := f.Open()
		_, err := io.Copy(to, content)
		return err
	}
}
