package inputs

import (
	"cmp"
	"context"
	"io"
	"maps"
	"slices"

	"riskprop/bus/disk"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/month/alarm"
	"riskprop/party/month/step"
	"riskprop/party/propagate"
	"riskprop/party/riskprop/internal/notify"
	"riskprop/party/riskprop/internal/outcomes"
	"riskprop/schema"
)

// scorer computes the initial scores for one build of a month's data.
type scorer struct {
	Options
	training Training
	late     bool // the month's deadline has passed

	// earlierFolder returns an earlier month's up-to-date data folder, or "" if none is usable.
	earlierFolder func(ctx context.Context, month store.Month, needed ...string) (string, error)

	historyErr  error // why an earlier month is unusable; already free of account ids
	lostReports int   // set by learn if it has no reports to train on; see mangledReports
}

// alarms returns the alarms about the labels, if training is enabled. sent says that the month has
// sent scores from the same export, so that other words could no longer change them.
func (s *scorer) alarms(sent bool) (list alarm.List) {
	if !s.Config.Monthly.Learn {
		return nil
	}
	if fall := s.training.outcomes.Fall; fall != nil {
		list = append(list, *fall)
	}
	if s.training.outcomes.UnknownWords && !sent {
		list = append(list, alarm.Alarm{Kind: alarm.Words})
	}
	return list
}

// score sets the initial scores of the prepared data in dir. They come from a model if there is
// one, and otherwise from the mapping. They are scaled to the month's mean_score, if set.
func (s *scorer) score(ctx context.Context, dir string, record *step.Record) error {
	mean := s.Terms.Session.MeanScore
	if !s.Config.Monthly.Learn && mean == 0 {
		return nil
	}
	input, err := config.ReadBank(dir)
	if err != nil {
		return err
	}
	if !s.Config.Monthly.Learn {
		accounts, err := learn.ScaleAccounts(input.Accounts, s.Config.Name, mean)
		if err != nil {
			return err
		}
		return s.writeScores(dir, accounts, nil)
	}
	reader := s.Folders.Cache(dir)
	reader.Progress = func(_ string, percent int) {
		notify.Steps(s.Notifier.Hooks, "reading "+string(s.Month), percent, 100)
	}
	manifest, _ := s.Terms.Session.Propagation() // a month's session is always a propagation
	banks := s.Terms.Consortium.Roster().Names()
	prepared, err := reader.Prepared(ctx, input, propagate.Rules(manifest), s.Config.Name, banks)
	if err != nil {
		return err
	}
	scoring, err := s.learn(ctx, learn.Month{Features: prepared.Features}, record)
	if err != nil {
		return err
	}
	accounts, reasons, err := scoring.Files(input.Accounts)
	if err != nil {
		return err
	}
	if err := s.writeScores(dir, accounts, reasons); err != nil {
		return err
	}
	scored, err := config.ReadBank(dir)
	if err == nil {
		prepared.Rescored(ctx, scored)
	}
	return err
}

// writeScores writes accounts.csv and reasons.csv to dir. If there is no model, reasons is nil. In
// that case writeScores replaces accounts.csv only if mean_score is set, and first saves the
// original as store.UnscaledFile.
func (s *scorer) writeScores(dir string, accounts, reasons []byte) (err error) {
	mean := s.Terms.Session.MeanScore
	if reasons == nil && mean == 0 {
		return nil
	}
	out := disk.Output{Dir: dir, Private: true}
	if reasons == nil {
		err = out.Write(copyOf(out.Path(store.AccountsFile), store.UnscaledFile))
	} else {
		err = out.Write(disk.File{Path: store.ReasonsFile, Data: reasons})
	}
	if err != nil {
		return err
	}
	if mean > 0 {
		s.Notifier.Notify(client.Info, "Scaled the initial scores of %s to the agreed mean of %v.", s.Month, mean)
	}
	return out.Write(disk.File{Path: store.AccountsFile, Data: accounts})
}

// learn trains a model and scores the current month's accounts. It sets record.Trained to the
// number of reports from each month that were used for training.
func (s *scorer) learn(ctx context.Context, current learn.Month, record *step.Record) (_ *learn.Scoring, err error) {
	pipeline := learn.Pipeline{Seed: 1, Fallback: true, // same seed as riskprop learn uses by default
		ShowReports: s.Config.Monthly.ShowReports, MeanScore: s.Terms.Session.MeanScore}
	pipeline.Experience, err = parseExperience(s.training.experience)
	if err != nil {
		return nil, err
	}
	if err := s.addLabels(&current, record); err != nil {
		return nil, err
	}
	pipeline.Progress = func(text string, step, steps int) { notify.Steps(s.Notifier.Hooks, text, step, steps) }
	scoring, err := s.runPipeline(ctx, pipeline, current, record)
	if err != nil {
		return nil, err
	}
	if scoring.Model == nil || scoring.Model.Reported == 0 {
		record.Trained = nil
		s.lostReports = mangledReports(s.trainableReports(), current.Ledger.Accounts)
	}
	s.warnOfUnusedWords()
	s.describeModel(scoring.Model, record.Trained)
	return scoring, nil
}

func parseExperience(files []ledger.File) ([]*learn.Experience, error) {
	var experience []*learn.Experience
	for _, file := range files {
		x, err := learn.ParseExperience(file)
		if err != nil {
			return nil, err
		}
		experience = append(experience, x)
	}
	return experience, nil
}

// runPipeline reads the history and runs pipeline on it. It retries after a failure if another
// invocation has replaced an earlier month's data in the meantime.
func (s *scorer) runPipeline(ctx context.Context, pipeline learn.Pipeline, current learn.Month,
	record *step.Record) (scoring *learn.Scoring, err error) {
	const attempts = 3
	for range attempts {
		var history *learn.History
		var sources []ledger.Input
		history, err = s.readHistory(ctx, current, record, &sources)
		if err == nil {
			scoring, err = pipeline.Run(ctx, history)
		}
		if err == nil || !slices.ContainsFunc(sources, hasChanged) {
			break
		}
	}
	return scoring, err
}

// hasChanged reports whether file was replaced after [config.ReadBank]. It treats any read error as
// a replacement.
func hasChanged(file ledger.Input) bool {
	_, content := file.Open()
	_, err := content.Read(make([]byte, 1))
	return err != nil && err != io.EOF
}

// warnOfUnusedWords warns about train_on entries that match no label. The learn command rejects
// such entries, but failing here would delay the other banks.
func (s *scorer) warnOfUnusedWords() {
	journal := s.training.outcomes.Journal
	for _, word := range s.Config.Monthly.TrainOn {
		folded := ledger.FoldWord(word)
		uses := func(e ledger.Event) bool { return e.Meaning == ledger.Reported && ledger.FoldWord(e.Word) == folded }
		if len(journal.Events) > 0 && !slices.ContainsFunc(journal.Events, uses) {
			s.Notifier.WarnOnce("train_on names %s, but no line of %s has that label: check its spelling in %s",
				ledger.Quote(word), journal.Name, s.ConfigFile)
		}
	}
}

// addLabels sets m's labels, with each report in the month of its alert, and assigns a month to
// each undated report. Such a report keeps the month it was first assigned. Without an alert, it
// gets the month of the latest run, or the current month if there was no run. A month that ended
// with only a local report counts as having a run.
func (s *scorer) addLabels(m *learn.Month, record *step.Record) error {
	journal := s.training.outcomes.Journal
	m.Labels = journal.Select(m.Ledger, func(id string, reports []ledger.Event, _ ledger.Event) bool {
		if len(reports) == 0 {
			return false
		}
		_, own := m.Ledger.Index(id) // addFormerAccounts handles accounts found only in earlier months
		return own || reports[0].Date == 0
	})
	m.Dates = m.Labels.Dates
	alerted := s.training.outcomes.Alerted
	for id, written := range m.Labels.Reports {
		if dates := alerted[ledger.NormalizeID(id)].Dates; dates != nil && !slices.Equal(dates, written) {
			m.Labels.Reports[id] = slices.Clone(dates)
			delete(m.Dates, id) // learn takes this for the date of a report that ByID has
			if m.Labels.Outcomes[id] == ledger.Reported {
				m.Dates[id] = dates[len(dates)-1]
			}
		}
	}
	s.Notifier.WarnRedacted(s.Month, journal.Name, journal.Strangers(m.Ledger, m.Labels))
	latest := string(s.Month)
	seen := make(map[string]string)
	// Include the current month: if it is being repeated, it already has a run.
	for _, month := range slices.Backward(slices.Insert(s.Month.History(), 0, s.Month)) {
		earlier, err := store.ReadRecord(s.Config.Store().DataDir(month))
		if err != nil {
			return err
		}
		state := earlier.Announced.State
		over := month != s.Month || s.late || state == schema.MonthAbsent || state == schema.MonthSpent
		if earlier.Finished() || (over && s.Config.Store().LocalPage(month) != "") {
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
		month := cmp.Or(seen[id], alerted[ledger.NormalizeID(id)].Alert, latest)
		record.Undated[id] = month
		dates[0] = outcomes.MiddleOf(month)
		m.Dates[id] = cmp.Or(m.Dates[id], dates[0])
	}
	if n := len(record.Undated); n > 0 {
		s.Notifier.Notify(client.Warning, "%s without a date; new ones are assigned to the month of their "+
			"alert, or else to %s. If the date column has a different name, set it in %s",
			human.Count(n, "report"), latest, store.LabelFormatFile)
	}
	return nil
}

// readHistory builds the training history from current and the earlier months that have reports. It
// appends the earlier months' accounts files to *sources.
func (s *scorer) readHistory(ctx context.Context, current learn.Month, record *step.Record,
	sources *[]ledger.Input) (*learn.History, error) {
	days := make(map[ledger.Date]bool)
	unplaced := 0
	for _, account := range s.training.outcomes.Reported {
		unplaced += len(account.Dates)
		for _, date := range account.Dates {
			days[date] = true
		}
	}
	concerned := make(map[string]bool)
	for date := range days {
		concerned[ledger.Outcome{Date: date}.Month()] = true
	}
	for _, month := range record.Undated {
		concerned[month] = true
	}
	var names []store.Month
	var months []learn.Month
	for _, name := range slices.Backward(s.Month.History()) {
		if !concerned[string(name)] {
			continue
		}
		dir, err := s.earlierFolder(ctx, name, store.AccountsFile, store.TransactionsFile)
		if err != nil {
			s.historyErr = err
			return nil, err
		}
		if dir == "" {
			continue
		}
		input, err := config.ReadBank(dir)
		if err != nil {
			return nil, err
		}
		for _, warning := range config.FolderWarnings(dir) {
			s.Notifier.Notify(client.Warning, "%s", warning)
		}
		*sources = append(*sources, input.Accounts)
		s.Notifier.Notify(client.Activity, "reading %s", name)
		reader := s.Folders.Cache(dir)
		reader.Write = reader.Write || s.Folders.Staged(name)
		features, err := reader.EarlierMonth(ctx, input, s.Config.Name)
		if err != nil {
			return nil, err
		}
		if err := s.addFormerAccounts(current.Labels.Reports, features); err != nil {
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
	for i, name := range append(names, s.Month) {
		if history.ByMonth[i] > 0 {
			record.Trained[string(name)] = history.ByMonth[i]
		}
	}
	// Count the reports not used for training. Either they were not passed to NewHistory, or
	// NewHistory could not assign them to a month.
	for _, dates := range current.Labels.Reports {
		unplaced -= len(dates)
	}
	unplaced += history.Unplaced
	if unplaced > 0 {
		s.Notifier.Notify(client.Remark, "%s not used for training: the date is invalid, "+
			"the month has no usable export in the last %d months, or the account is not in that export",
			human.Count(unplaced, "report"), store.HistoryMonths)
	}
	return history, nil
}

// addFormerAccounts finds the reported accounts that appear in the earlier month but not in the
// current one, and adds their dates to reports.
func (s *scorer) addFormerAccounts(reports map[string][]ledger.Date, earlier *learn.Features) error {
	earlier, err := earlier.Loaded(false)
	if err != nil {
		return err
	}
	for _, account := range s.training.outcomes.Reported {
		if _, found := earlier.Ledger.Find(account.ID); found && reports[account.ID] == nil {
			reports[account.ID] = account.Dates
		}
	}
	return nil
}

// describeModel tells the user which data the model was trained on, or that there is no model.
func (s *scorer) describeModel(model *learn.Model, trained map[string]int) {
	if model == nil {
		s.Notifier.Notify(client.Info, "Using the initial scores from your export and mapping for %s. "+
			"Training a model needs %d reported accounts and %[2]d others, in months that have an export.",
			s.Month, learn.MinReported)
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
	if !s.Config.Monthly.ShowReports {
		reports = "hidden"
	} else if s.Terms.Session.MeanScore > 0 {
		reports = "visible: accounts reported for this month send a score of 1"
	}
	s.Notifier.Notify(client.Info, "Scored %s with a model trained on %s. Reports are %s.",
		s.Month, human.List(parts), reports)
}
