// Package learn has the command that gives a bank's folder the scores of a model of its own
// reports.
package learn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"riskprop/bus/disk"
	"riskprop/cmd/riskprop/internal/folders"
	"riskprop/cmd/riskprop/internal/param"
	"riskprop/cmd/riskprop/internal/ui"
	"riskprop/party/analysis"
	"riskprop/party/config"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// Options are those of the command learn.
type Options struct {
	Data     param.Folder `required:"" placeholder:"DIR" help:"Folder of the bank, with accounts.csv, transactions.csv and labels.csv."`
	Out      param.Folder `placeholder:"DIR" help:"New folder for the copy with the model's scores. Name it after the bank, as in learned/alice."`
	Features string       `placeholder:"FILE" help:"New file for the table of features, for a model of your own. Without --out, no labels are needed."`
	TrainOn  []string     `placeholder:"LABEL,…" help:"More labels that mark reported accounts, such as SAR or 1. Other labels are held back."`
	Bank     config.Name  `placeholder:"NAME" help:"The bank's name in its transactions (default: that of the folder)."`
	Seed     uint64       `default:"1" help:"Random seed; the same seed gives the same scores."`

	HideReports bool `help:"Send the model's score for reported accounts too, and keep their score of 1 in the bank, as private_score."`
	ui.Format
}

// Validate is called by the parser of the command line.
func (o Options) Validate() error {
	switch {
	case o.Data != "" && o.Out == "" && o.Features == "":
		return errors.New("give --out for the scores, --features for the table of features, or both")
	case o.Out == "" && (len(o.TrainOn) > 0 || o.HideReports):
		return errors.New("--train-on and --hide-reports need --out")
	}
	return nil
}

// From this size of the transactions on, garbage is collected earlier than by default.
const largeFile = 50 << 20

// Run writes all the files that were asked for, or none.
func (o Options) Run(ctx context.Context, u *ui.UI) (err error) {
	bank := string(o.Bank)
	if bank == "" {
		if bank, err = folders.Name(string(o.Data)); err != nil {
			return fmt.Errorf("%w; or name the bank with --bank", err)
		}
	}
	out := disk.Output{New: true, Private: true}
	if err := o.check(out); err != nil {
		return err
	}
	u.Show("  reading %s …", o.Data)
	input, err := config.ReadBank(string(o.Data))
	if err != nil {
		return err
	}
	if _, content := input.Transactions.Open(); content.Size() >= largeFile {
		debug.SetGCPercent(20)
	}
	features, err := learn.Read(ctx, input, bank)
	if err != nil {
		return err
	}
	l := features.Ledger
	for _, w := range slices.Concat(config.IgnoredFiles(string(o.Data)), l.SessionWarnings(""), l.Warnings) {
		u.Warn("%s", w)
	}
	r := &report{Bank: bank, Accounts: len(features.Ledger.Accounts), Payments: features.Payments, Time: features.Time,
		Features: features.Names, FeaturesFile: o.Features, Out: string(o.Out)}
	var files []disk.File
	if o.Out != "" {
		if r.Model, err = o.train(ctx, u, features); err != nil {
			return err
		}
		if files, err = o.copy(u, input, features.Ledger, r.Model); err != nil {
			return err
		}
	}
	if o.Features != "" {
		files = append(files, disk.File{Path: o.Features, Text: features.WriteCSV})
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

// copied are the files of a bank's folder.
func copied() []string {
	return []string{config.AccountsFile, config.TransactionsFile, config.MarginFile, config.LabelsFile}
}

func (o Options) path(name string) string { return filepath.Join(string(o.Out), name) }

// check returns the error with which writing would fail, before any work is done.
func (o Options) check(out disk.Output) error {
	var paths []string
	if o.Out != "" {
		if err := folders.Unused(string(o.Out)); err != nil {
			return err
		}
		paths = append(paths, o.path(config.AccountsFile))
	}
	if o.Features != "" {
		if slices.Contains(copied(), strings.ToLower(filepath.Base(o.Features))) {
			return fmt.Errorf("%s has the name of a bank's input file: choose another, such as features.csv", o.Features)
		}
		paths = append(paths, o.Features)
	}
	return out.Check(paths...)
}

// train reads the labels and trains on those that were chosen.
func (o Options) train(ctx context.Context, u *ui.UI, f *learn.Features) (*model, error) {
	path := filepath.Join(string(o.Data), config.LabelsFile)
	labels, err := analysis.ReadLabels(string(o.Data), f.Ledger)
	if err != nil {
		return nil, err
	}
	if labels.ByID == nil {
		return nil, fmt.Errorf("%s is missing: list at least %d accounts in it, with the columns id and label and the label %s",
			path, learn.MinReported, ledger.Reported)
	}
	for _, w := range labels.Warnings {
		u.Warn("%s", w)
	}
	s := f.Select(labels.ByID, o.TrainOn...)
	if len(s.Unused) > 0 {
		return nil, fmt.Errorf("--train-on names %s, but no account has that as a label of suspicion; %s",
			ledger.QuoteAll(s.Unused), labels.Summary)
	}
	u.Show("  training on %d reported accounts …", len(s.Reported))
	result, err := f.Train(ctx, s.Reported, o.Seed)
	switch {
	case errors.Is(err, learn.ErrTooFew) && len(s.Reported) < learn.MinReported && len(s.HeldBack) > 0:
		return nil, fmt.Errorf("%w; %s also has the labels %s: if they mark past cases, name them with --train-on",
			err, path, list(s.HeldBack))
	case errors.Is(err, learn.ErrTooFew) && len(s.Reported) < learn.MinReported:
		return nil, fmt.Errorf("%w: give more of them the label %s in %s, or keep the scores that they have",
			err, ledger.Reported, path)
	case err != nil:
		return nil, err
	}
	return &model{o.Seed, len(s.Reported), s.Trained, s.HeldBack, result.Quality, result.Importance, o.HideReports,
		result}, nil
}

// copy returns the files of the new folder.
func (o Options) copy(u *ui.UI, input ledger.Files, l *ledger.Ledger, m *model) ([]disk.File, error) {
	sent := m.result.Scores
	if o.HideReports {
		sent = m.result.Sent
	} else if l.HasPrivate() {
		u.Warn("private_score is replaced, so reported accounts will send a score of 1: add --hide-reports")
	}
	accounts, err := l.RescoreSent(input.Accounts, m.result.Scores, sent)
	if err != nil {
		return nil, err
	}
	labels, err := os.ReadFile(filepath.Join(string(o.Data), config.LabelsFile))
	if err != nil {
		return nil, err
	}
	files := []disk.File{
		{Path: o.path(config.TransactionsFile), Text: copyOf(input.Transactions)},
		{Path: o.path(config.LabelsFile), Data: labels},
	}
	if input.Margin != nil {
		files = append(files, disk.File{Path: o.path(config.MarginFile), Text: copyOf(input.Margin)})
	}
	entries, err := os.ReadDir(string(o.Data))
	if err != nil {
		return nil, err
	}
	var others []string // keys and results may lie there, which should not spread
	for _, e := range entries {
		if !slices.Contains(copied(), e.Name()) && !strings.HasPrefix(e.Name(), ".") {
			others = append(others, e.Name())
		}
	}
	if len(others) > 0 {
		u.Note("Not copied, since no run reads them: %s", ledger.QuoteAll(others))
	}
	// The accounts get their name last, so that a folder that a crash has left incomplete is refused.
	return append(files, disk.File{Path: o.path(config.AccountsFile), Data: accounts}), nil
}

// copyOf returns a function that writes the content of a file.
func copyOf(f ledger.Input) func(io.Writer) error {
	return func(to io.Writer) error {
		_, content := f.Open()
		_, err := io.Copy(to, content)
		return err
	}
}
