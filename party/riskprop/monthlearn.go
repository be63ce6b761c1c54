package riskprop

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"riskprop/bus/disk"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/internal/notify"
	"riskprop/party/internal/outcomes"
	"riskprop/party/internal/step"
	"riskprop/party/internal/store"
	"riskprop/party/learn"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/schema"
)

// unscaledFile keeps the mapping's scores beside the scaled ones, for a repeat without the export.
const unscaledFile = "unscaled.csv"

// score gives a prepared folder its initial scores: those of a model, or else of the mapping, on the
// month's scale.
func (w *monthWork) score(ctx context.Context, dir string, record *step.Record) error {
	mean := w.Session.MeanScore
	if !w.Config.Monthly.Learn && mean == 0 {
		return nil
	}
	input, err := config.ReadBank(dir)
	if err != nil {
		return err
	}
	if !w.Config.Monthly.Learn {
		accounts, err := learn.ScaleAccounts(input.Accounts, w.Config.Name, mean)
		if err != nil {
			return err
		}
		return w.writeScores(dir, accounts, nil)
	}
	reader := w.folders.Cache(dir)
	reader.Progress = func(_ string, percent int) { notify.Steps(w.Hooks, "reading "+w.Name(), percent, 100) }
	manifest, _ := w.Session.Propagation() // an invitation has no other sessions
	banks := w.terms.Consortium.Roster().Names()
	prepared, err := reader.Prepared(ctx, input, propagate.Rules(manifest), w.Config.Name, banks)
	if err != nil {
		return err
	}
	scoring, err := w.learn(ctx, learn.Month{Features: prepared.Features}, record)
	if err != nil {
		return err
	}
	accounts, reasons, err := scoring.Files(input.Accounts)
	if err != nil {
		return err
	}
	if err := w.writeScores(dir, accounts, reasons); err != nil {
		return err
	}
	scored, err := config.ReadBank(dir)
	if err == nil {
		prepared.Rescored(ctx, scored)
	}
	return err
}

// writeScores writes accounts.csv and, if there is a model, reasons.csv.
func (w *monthWork) writeScores(dir string, accounts, reasons []byte) (err error) {
	mean := w.Session.MeanScore
	if reasons == nil && mean == 0 {
		return nil
	}
	out := disk.Output{Dir: dir, Private: true}
	if reasons == nil {
		err = out.Write(copyOf(out.Path(config.AccountsFile), unscaledFile))
	} else {
		err = out.Write(disk.File{Path: config.ReasonsFile, Data: reasons})
	}
	if err != nil {
		return err
	}
	if mean > 0 {
		w.Hooks.Notify(Info, "Scaled the initial scores of %s to the agreed mean of %v.", w.month, mean)
	}
	return out.Write(disk.File{Path: config.AccountsFile, Data: accounts})
}

// learn runs the pipeline.
func (w *monthWork) learn(ctx context.Context, current learn.Month, record *step.Record) (_ *learn.Scoring, err error) {
	pipeline := learn.Pipeline{Seed: 1, Fallback: true, // the default seed of the command learn
		HideReports: w.Config.Monthly.HideReports, MeanScore: w.Session.MeanScore}
	pipeline.Experience, err = w.parseExperience(w.training.experience)
	if err != nil {
		return nil, err
	}
	if err := w.addLabels(&current, record); err != nil {
		return nil, err
	}
	pipeline.Progress = func(text string, step, steps int) { notify.Steps(w.Hooks, text, step, steps) }
	scoring, err := w.runPipeline(ctx, pipeline, current, record)
	if err != nil {
		return nil, err
	}
	if scoring.Model == nil || scoring.Model.Reported == 0 {
		record.Trained = nil
	}
	w.warnOfUnusedWords()
	w.sayModel(scoring.Model, record.Trained)
	return scoring, nil
}

// runPipeline runs a pipeline on the history. It begins again if it has failed because the call for
// an earlier month has replaced that month's data.
func (w *monthWork) runPipeline(ctx context.Context, pipeline learn.Pipeline, current learn.Month,
	record *step.Record) (scoring *learn.Scoring, err error) {
	const attempts = 3
	for range attempts {
		var history *learn.History
		var sources []ledger.Input
		history, err = w.readHistory(ctx, current, record, &sources)
		if err == nil {
			scoring, err = pipeline.Run(ctx, history)
		}
		if err == nil || !slices.ContainsFunc(sources, hasChanged) {
			break
		}
	}
	return scoring, err
}

// hasChanged reports whether a file of [config.ReadBank] can no longer be read.
func hasChanged(file ledger.Input) bool {
	_, content := file.Open()
	_, err := content.Read(make([]byte, 1))
	return err != nil && err != io.EOF
}

// warnOfUnusedWords names the words of train_on that no label has. The command learn refuses them,
// but here that would hold up the other banks.
func (w *monthWork) warnOfUnusedWords() {
	journal := w.training.outcomes.Journal
	for _, word := range w.Config.Monthly.TrainOn {
		folded := ledger.FoldWord(word)
		uses := func(e ledger.Event) bool { return e.Meaning == ledger.Reported && ledger.FoldWord(e.Word) == folded }
		if len(journal.Events) > 0 && !slices.ContainsFunc(journal.Events, uses) {
			w.notifier.WarnOnce("train_on names %s, but no line of %s has that label: check its spelling in %s",
				ledger.Quote(word), journal.Name, w.configFile)
		}
	}
}

// addLabels gives the month its labels, each with a date. A report without one concerns the latest
// run before it was first seen, whose alerts were being investigated, or else this month. The local
// report of a month that is over counts as a run here.
func (w *monthWork) addLabels(m *learn.Month, record *step.Record) error {
	journal := w.training.outcomes.Journal
	m.Labels = journal.Labels(m.Ledger)
	m.Dates = m.Labels.Dates
	w.notifier.WarnRedacted(journal.Name, journal.Strangers(m.Ledger, m.Labels))
	latest := w.Name()
	seen := make(map[string]string)
	for _, month := range slices.Backward(slices.Insert(w.month.History(), 0, w.month)) { // it may be repeated
		earlier, err := store.ReadRecord(w.files().DataDir(month))
		if err != nil {
			return err
		}
		state := earlier.Announced.State
		over := month != w.month || w.late || state == schema.MonthAbsent || state == schema.MonthSpent
		if earlier.Finished() || over && w.localPage(month) != "" {
			latest = string(month)
		}
		for id, concerned := range earlier.Undated {
			seen[ledger.NormalizeID(id)] = concerned
		}
	}
	record.Undated = make(map[string]string)
	for id, dates := range m.Labels.Reports {
		if dates[0] != 0 {
			continue
		}
		month := cmp.Or(seen[id], latest)
		date, _ := strconv.Atoi(strings.Replace(month, "-", "", 1) + "15") // digits
		record.Undated[id] = month
		dates[0] = ledger.Date(date)
		m.Dates[id] = cmp.Or(m.Dates[id], dates[0])
	}
	if n := len(record.Undated); n > 0 {
		w.Hooks.Notify(Warning, "reports without a date: %d; new ones count for %s. If the column has another name "+
			"than date, give it in %s", n, latest, config.LabelFormatFile)
	}
	return nil
}

// withFall returns the alarms of a month's export, and that of the labels if they train its model.
func (w *monthWork) withFall(month store.Month, alarms []string) (all []string) {
	all = append(all, slices.DeleteFunc(slices.Clone(alarms), outcomes.IsFall)...) // nil if there are none
	if month == w.month && w.Config.Monthly.Learn && w.training.outcomes.Fall != "" {
		all = append(all, w.training.outcomes.Fall)
	}
	return all
}

// readHistory reads the earlier months that the reports concern, and lists their accounts files in
// sources.
func (w *monthWork) readHistory(ctx context.Context, current learn.Month, record *step.Record,
	sources *[]ledger.Input) (*learn.History, error) {
	concerned := make(map[string]bool)
	for _, dates := range current.Labels.Reports {
		for _, date := range dates {
			concerned[date.String()[:len(w.month)]] = true
		}
	}
	var names []store.Month
	var months []learn.Month
	for _, name := range slices.Backward(w.month.History()) {
		if !concerned[string(name)] {
			continue
		}
		dir, err := w.earlierFolder(ctx, name)
		if err != nil {
			return nil, err
		}
		if dir == "" {
			continue
		}
		input, err := config.ReadBank(dir)
		if err != nil {
			return nil, err
		}
		*sources = append(*sources, input.Accounts)
		w.Hooks.Notify(Activity, "reading %s", name)
		reader := w.folders.Cache(dir)
		reader.Write = reader.Write || w.folders.Staged(name)
		features, err := reader.EarlierMonth(ctx, input, w.Config.Name)
		if err != nil {
			return nil, err
		}
		names = append(names, name)
		months = append(months, learn.Month{Features: features})
	}
	history, err := learn.NewHistory(append(months, current))
	if err != nil {
		return nil, err
	}
	record.Trained = make(map[string]int)
	for i, name := range append(names, w.month) {
		if history.ByMonth[i] > 0 {
			record.Trained[string(name)] = history.ByMonth[i]
		}
	}
	if history.Unplaced > 0 {
		w.Hooks.Notify(Remark, "reports that do not train, since their date is unreadable, or their month has no "+
			"usable export among the last %d, or lacks the account: %d", store.HistoryMonths, history.Unplaced)
	}
	return history, nil
}

// sayModel says what a model is made of, or that there is none.
func (w *monthWork) sayModel(model *learn.Model, trained map[string]int) {
	if model == nil {
		w.Hooks.Notify(Info, "No model for %s: that takes %d accounts labelled reported, for this month or earlier "+
			"ones with an export. The initial scores are those of the mapping.", w.month, learn.MinReported)
		return
	}
	var parts []string
	for _, month := range slices.Sorted(maps.Keys(trained)) {
		parts = append(parts, human.Count(trained[month], "report")+" about "+month)
	}
	for _, x := range model.Experience {
		parts = append(parts, "the experience of "+x.Bank)
	}
	reports := "visible: reported accounts send a score of 1"
	if w.Config.Monthly.HideReports {
		reports = "hidden"
	} else if w.Session.MeanScore > 0 {
		reports = "visible: accounts reported for this month send a score of 1"
	}
	w.Hooks.Notify(Info, "Scored %s with a model of %s. Reports are %s.", w.month, human.List(parts), reports)
}
