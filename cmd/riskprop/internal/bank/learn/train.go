package learn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/cache"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
)

// job holds the options, UI and loaded inputs of one invocation.
type job struct {
	Options
	*ui.UI
	stored     *learn.Model
	experience []*learn.Experience
	history    *learn.History
	// heldBack maps each label that training ignores to its number of accounts. Each count is from
	// the latest month in which the label occurs.
	heldBack map[string]int

	// These fields describe the --data folder.
	input    ledger.Files
	labelled bool // whether the --data folder has labels
	features *learn.Features
}

// spillFolder creates a temporary folder, near the output, for keeping earlier months' features on
// disk. If there are no earlier months or the folder cannot be created, dir is "" and the features
// stay in memory.
func (o Options) spillFolder() (dir string, remove func()) {
	if len(o.History) == 0 {
		return "", func() {}
	}
	parent := filepath.Dir(filepath.Clean(cmp.Or(string(o.Out), o.SaveModel, o.SaveExperience)))
	dir, remove, err := folders.StageNear(parent)
	if err != nil {
		return "", func() {}
	}
	return dir, remove
}

// readHistory builds j.history from the --history folders and the current month, including their
// labels. If spill is not empty, it names a folder to which earlier months' features are moved to
// save memory.
func (j *job) readHistory(ctx context.Context, spill string) (err error) {
	months, unused := make([]learn.Month, len(j.History)+1), j.TrainOn
	reportedIn := make(map[string]flags.Folder)
	for k, dir := range j.folders() {
		m := &months[k]
		m.Features = j.features
		var input ledger.Files
		if k < len(j.History) {
			if input, m.Features, err = readMonth(ctx, j.UI, dir, m.Ledger.Bank); err != nil {
				return err
			}
		}
		if err := j.readLabels(dir, m, months[:k]); err != nil {
			return err
		}
		j.warnOfWithdrawals(dir, m.Labels, reportedIn)
		s := m.Select(m.Labels.ByID, j.TrainOn...)
		maps.Copy(j.heldBack, s.HeldBack)
		unused = m.Select(m.Labels.ByID, unused...).Unused
		if k < len(j.History) && spill != "" {
			reader := cache.Reader{Dir: filepath.Join(spill, strconv.Itoa(k)), Write: true, Progress: j.ShowReading}
			m.Features = reader.Keep(ctx, input, m.Features)
		}
	}
	if len(unused) > 0 && j.Model == "" {
		return fmt.Errorf("--train-on names %s, but no account is marked as suspicious with such a label; %s",
			ledger.QuoteAll(unused), cmp.Or(months[len(j.History)].Labels.Summary, labelsIn(j.Data)+" is missing"))
	}
	j.history, err = learn.NewHistory(months, j.TrainOn...)
	return err
}

// warnOfWithdrawals warns when the labels in dir withdraw an earlier folder's report by clearing
// the account. It updates reportedIn, which maps each reported account to the folder containing its
// report.
func (j *job) warnOfWithdrawals(dir flags.Folder, labels ledger.Labels, reportedIn map[string]flags.Folder) {
	for _, id := range slices.Sorted(maps.Keys(reportedIn)) {
		if labels.Outcomes[id] == ledger.Cleared && labels.Reports[id] == nil {
			j.Warn("a clearance in %s withdraws the report of %s in %s: "+
				"to keep the report, repeat it in the later file",
				labelsIn(dir), ledger.Quote(id), labelsIn(reportedIn[id]))
			delete(reportedIn, id)
		}
	}
	for id := range labels.Reports {
		reportedIn[id] = dir
	}
}

// folders returns the data folders of all months, oldest first.
func (o Options) folders() []flags.Folder { return append(slices.Clone(o.History), o.Data) }

func labelsIn(dir flags.Folder) string { return config.LabelsOf(string(dir)).Path }

// readLabels loads the labels in dir, if any, into m.
func (j *job) readLabels(dir flags.Folder, m *learn.Month, earlier []learn.Month) error {
	journal, err := config.LabelsOf(string(dir)).Load()
	j.labelled = journal != nil // --data is read last, so it overwrites the value set for earlier folders
	if err != nil || journal == nil {
		return err
	}
	readAgain := len(earlier) < len(j.History) && journal.Name == labelsIn(j.Data)
	m.Labels = journal.Select(m.Ledger, func(id string, reports []ledger.Event, status ledger.Event) bool {
		if len(reports) > 0 {
			_, own := m.Ledger.Index(id)
			return own || !readAgain || !reports[0].Dated()
		}
		// There can be millions of cleared accounts. Skip those that had no label or report in an
		// earlier month.
		return status.Meaning != ledger.Cleared || slices.ContainsFunc(earlier, func(e learn.Month) bool {
			return e.Labels.ByID[id] != "" || e.Labels.Reports[id] != nil
		})
	})
	j.WarnEach(m.Labels.Warnings.Texts())
	if len(j.History) == 0 { // with --history, an unknown account may belong to another month
		j.WarnEach(journal.Strangers(m.Ledger, m.Labels).Texts())
	}
	for id, word := range m.Labels.Words {
		named := func(other string) bool { return strings.EqualFold(word, strings.TrimSpace(other)) }
		if slices.ContainsFunc(j.TrainOn, named) && !named(ledger.Reported) && m.Labels.Outcomes[id] != ledger.Cleared {
			m.Labels.ByID[id] = word
		}
	}
	// Report dates are not needed when only scoring with a stored model.
	if j.Model != "" && len(j.Experience) == 0 && j.MeanScore == nil {
		return nil
	}
	if len(j.History)+len(j.Experience) > 0 || j.SaveModel != "" || j.SaveExperience != "" || j.MeanScore != nil {
		m.Dates = m.Labels.Dates
		return journal.DateErr()
	}
	// Without any of the flags above, ignore the date column for compatibility with release 0.2.0.
	if len(m.Labels.Dates) > 0 {
		j.Warn("the dates in %s are ignored, so training includes reports from other months: "+
			"add the earlier months with --history", journal.Name)
	}
	return nil
}

func (j *job) pipeline() learn.Pipeline {
	p := learn.Pipeline{Seed: j.Seed, Model: j.stored, Experience: j.experience, ShowReports: !j.HideReports,
		Judge: true, Progress: j.ShowSteps}
	if j.MeanScore != nil {
		p.MeanScore = *j.MeanScore
		p.Fallback = j.SaveModel == "" && j.SaveExperience == ""
	}
	return p
}

// warnOfScores warns when the scores may not be what the user expects.
func (j *job) warnOfScores(s *learn.Scoring) {
	if s.Model == nil {
		j.Warn("no model was trained, so the scores in %s are scaled instead: %v",
			store.AccountsFile, j.advise(s.TooFew))
	}
	if s.Undated {
		j.Warn("reports without a date are assigned to the scored month, so their accounts score 1: "+
			"if they are older, add their dates in %s", labelsIn(j.Data))
	}
}

// advise adds a remedy to err if training failed because too few accounts were reported.
func (j *job) advise(err error) error {
	path := labelsIn(j.Data)
	switch {
	case !errors.Is(err, learn.ErrTooFew) || slices.Max(j.history.ByMonth) >= learn.MinReported:
		return err
	case j.history.Unplaced > 0:
		return fmt.Errorf("%w; skipped %s for other months or accounts: add those months with --history",
			err, human.Count(j.history.Unplaced, "report"))
	case !j.labelled && len(j.History)+len(j.Experience) == 0:
		return fmt.Errorf("%s is missing: create it with the columns id and label and at least %d accounts labelled "+
			"%s, or score with --model or --experience", path, learn.MinReported, ledger.Reported)
	case len(j.heldBack) > 0:
		return fmt.Errorf("%w; %s also has the labels %s: if they mark past cases, name them with --train-on",
			err, path, ledger.QuoteCounts(j.heldBack))
	}
	return fmt.Errorf("%w: label more accounts as %s in %s, or score with --model or --experience",
		err, ledger.Reported, path)
}
