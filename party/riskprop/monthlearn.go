package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/learn"
	"riskprop/party/ledger"
)

// score gives the month's accounts their initial scores, unless it has done so from the same inputs.
func (w *monthWork) score(ctx context.Context) error {
	labels, err := w.readLabels()
	if err != nil {
		return err
	}
	files, err := w.readExperience()
	if err != nil {
		return err
	}
	settings := w.Config.Monthly
	exports, _ := fs.Glob(os.DirFS(settings.Exports), "*") // the pattern is valid
	digest := digestOf(fmt.Appendln(nil, settings.Learn, settings.HideReports, settings.TrainOn, exports,
		digestOf(labels.Data), files))
	if digest == w.record.Scored {
		return nil
	}
	out := disk.Output{Dir: w.folder(w.month), Private: true, Shared: true}
	if _, err := os.Stat(out.Path(preparedAccountsFile)); err != nil {
		if err := os.Rename(out.Path(config.AccountsFile), out.Path(preparedAccountsFile)); err != nil {
			return err
		}
	}
	accounts, err := os.ReadFile(out.Path(preparedAccountsFile))
	if err != nil {
		return err
	}
	// Until the end, the folder has the prepared scores, and the record says so.
	w.record.Scored, w.record.Trained = "", nil
	if err := cmp.Or(w.save(), out.Write(disk.File{Path: config.AccountsFile, Data: accounts})); err != nil {
		return err
	}
	if settings.Learn {
		if err := w.learn(ctx, out, labels, files); err != nil {
			return fmt.Errorf("cannot learn: %w", cmp.Or(context.Cause(ctx), w.discreet(err, seeDetails)))
		}
	}
	w.record.Scored = digest
	return w.save()
}

// readExperience returns the files in the folder for other banks' experience.
func (m *Month) readExperience() (files []ledger.File, err error) {
	dir := m.Config.Monthly.Experience
	if dir == "" {
		return nil, nil
	}
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		file := ledger.File{Name: filepath.Join(dir, entry.Name())}
		if file.Data, err = config.ReadFile(file.Name, 64<<10); err != nil {
			break
		}
		files = append(files, file)
	}
	return files, err
}

// learn replaces the prepared scores by those of a model, if there is enough to learn from.
func (w *monthWork) learn(ctx context.Context, out disk.Output, labels ledger.File, files []ledger.File) error {
	settings := w.Config.Monthly
	input, current, err := w.readFeatures(ctx, out.Dir)
	if err != nil {
		return err
	}
	if err := w.addLabels(&current, labels); err != nil {
		return err
	}
	history, err := w.readHistory(ctx, current)
	if err != nil {
		return err
	}
	model, err := w.train(ctx, history, files)
	if errors.Is(err, learn.ErrTooFew) {
		w.record.Trained = nil
		w.Hooks.Notify(Info, "No model for %s: that takes %d reports about this month or earlier ones with an "+
			"export. The initial scores are those of the mapping.", w.month, learn.MinReported)
		return nil
	}
	if err != nil {
		return err
	}
	result, err := model.Score(current.Features, current.Select(current.Labels.ByID, settings.TrainOn...).Reported)
	if err != nil {
		return err
	}
	sent, reports := result.Scores, "visible: reported accounts send a score of 1"
	if settings.HideReports {
		sent, reports = result.Sent, "hidden"
	}
	accounts, err := current.Ledger.RescoreSent(input.Accounts, result.Scores, sent)
	if err != nil {
		return err
	}
	w.Hooks.Notify(Info, "Scored %s with a model of %s. Reports are %s.", w.month, w.describe(model), reports)
	return out.Write(disk.File{Path: config.AccountsFile, Data: accounts})
}

func (w *monthWork) readFeatures(ctx context.Context, dir string) (input ledger.Files, m learn.Month, err error) {
	w.Hooks.Notify(Activity, "reading %s", dir)
	input, err = config.ReadBank(dir)
	if err == nil {
		m.Features, err = learn.Read(ctx, input, w.Config.Name)
	}
	return input, m, err
}

// addLabels gives the month its labels, each with a date. A report without one concerns the latest
// run before it was first seen, whose alerts were being investigated, or else this month.
func (w *monthWork) addLabels(m *learn.Month, file ledger.File) (err error) {
	if m.Labels, err = m.Ledger.ReadLabels(file); err != nil {
		return err
	}
	w.warn(file.Name, m.Labels.Warnings)
	if m.Dates, err = m.Ledger.ReadLabelDates(file); err != nil {
		return err
	}
	latest, seen := w.month, make(map[string]string)
	for _, month := range slices.Backward(w.earlierMonths()) {
		record, err := readMonthRecord(w.folder(month))
		if err != nil {
			return err
		}
		if record.Labels != "" {
			latest = month
			maps.Copy(seen, record.Undated)
		}
	}
	w.record.Undated = make(map[string]string)
	for id := range m.Labels.ByID {
		if m.Dates[id] == 0 {
			month := cmp.Or(seen[id], latest)
			date, _ := strconv.Atoi(strings.Replace(month, "-", "", 1) + "15") // digits
			w.record.Undated[id], m.Dates[id] = month, ledger.Date(date)
		}
	}
	return nil
}

// readHistory reads the earlier months that the reports concern.
func (w *monthWork) readHistory(ctx context.Context, current learn.Month) (*learn.History, error) {
	concerned := make(map[string]bool)
	for id := range current.Labels.ByID {
		concerned[current.Dates[id].String()[:len(w.month)]] = true
	}
	var names []string
	var months []learn.Month
	for _, name := range slices.Backward(w.earlierMonths()) {
		if !concerned[name] {
			continue
		}
		dir, err := w.earlierFolder(ctx, name)
		if err != nil {
			return nil, err
		}
		if dir == "" {
			continue
		}
		_, month, err := w.readFeatures(ctx, dir)
		if err != nil {
			return nil, err
		}
		names, months = append(names, name), append(months, month)
	}
	history, err := learn.NewHistory(append(months, current), w.Config.Monthly.TrainOn...)
	if err != nil {
		return nil, err
	}
	w.record.Trained = make(map[string]int)
	for i, name := range append(names, w.month) {
		if history.ByMonth[i] > 0 {
			w.record.Trained[name] = history.ByMonth[i]
		}
	}
	if history.Unplaced > 0 {
		w.Hooks.Notify(Remark, "reports that do not train, since their month has no export among the last %d, or "+
			"lacks the account: %d", historyMonths, history.Unplaced)
	}
	return history, nil
}

// train returns a model of the bank's reports and the other banks' experience.
func (w *monthWork) train(ctx context.Context, history *learn.History, files []ledger.File) (*learn.Model, error) {
	var experience []*learn.Experience
	for _, file := range files {
		x, err := learn.ParseExperience(file)
		if err != nil {
			return nil, err
		}
		experience = append(experience, x)
	}
	w.Hooks.Notify(Activity, "training")
	model, err := history.Train(ctx, 1) // the default seed of the command learn
	if experience != nil && (err == nil || errors.Is(err, learn.ErrTooFew)) {
		return history.Consult(model, experience)
	}
	return model, err
}

// describe says what a model is made of.
func (w *monthWork) describe(model *learn.Model) string {
	var parts []string
	if model.Reported == 0 {
		w.record.Trained = nil
	}
	for _, month := range slices.Sorted(maps.Keys(w.record.Trained)) {
		parts = append(parts, human.Count(w.record.Trained[month], "report")+" about "+month)
	}
	for _, x := range model.Experience {
		parts = append(parts, "the experience of "+x.Bank)
	}
	return human.List(parts)
}
