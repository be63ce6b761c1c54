package learn

import (
	"maps"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/bank/learn"
	"riskprop/party/bank/store"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// report is the command's JSON output.
type report struct {
	Bank         string   `json:"bank"`
	Accounts     int      `json:"accounts"`
	Payments     int      `json:"payments"`
	Time         string   `json:"time"`
	Features     []string `json:"features"`
	Model        *model   `json:"model,omitempty"`
	Out          string   `json:"out,omitempty"`
	FeaturesFile string   `json:"features_file,omitempty"`
	ModelFile    string   `json:"model_file,omitempty"`
	Months       []month  `json:"months,omitempty"`
	Unplaced     int      `json:"reports_unplaced,omitempty"`
	Release      *release `json:"release,omitempty"`
	MeanScore    float64  `json:"mean_score,omitempty"`
	Marked       int      `json:"marked_reported,omitempty"` // accounts that score 1 because they were reported

	hidden bool
}

// month describes one month's training data.
type month struct {
	Data     flags.Folder `json:"data"`
	Reported int          `json:"reported"`
}

type model struct {
	Seed       uint64             `json:"seed"`
	Reported   int                `json:"reported"`
	Trained    map[string]int     `json:"trained"`
	HeldBack   map[string]int     `json:"held_back"`
	Quality    learn.Quality      `json:"quality"`
	Importance []learn.Importance `json:"importance"`
	Hidden     bool               `json:"reports_hidden,omitempty"`
	Stored     string             `json:"stored,omitempty"`
	Used       []string           `json:"experience_used,omitempty"` // banks whose experience files were used
	LeftOut    []string           `json:"experience_left_out,omitempty"`
	Checked    bool               `json:"experience_checked,omitempty"`
}

func (j *job) describe(m *learn.Model, bank string) *model {
	d := &model{Seed: m.Seed, Reported: m.Reported, Trained: m.Trained, HeldBack: j.heldBack,
		Quality: m.Quality, Importance: m.Importance, Stored: j.Model, Checked: m.Checked,
		Hidden: j.HideReports && j.Out != ""}
	for _, x := range m.Experience {
		d.Used = append(d.Used, x.Bank)
	}
	for _, x := range j.experience {
		if !slices.Contains(d.Used, x.Bank) && !slices.Contains(d.LeftOut, x.Bank) && x.Bank != bank {
			d.LeftOut = append(d.LeftOut, x.Bank)
		}
	}
	return d
}

func (r *report) say(u *ui.UI) {
	when := "without timing (add a day column to include it)"
	if r.Time != "" {
		when = "with timing from the " + r.Time + " column"
	}
	u.Say("Features of %s: %d for each of %s, from %s, %s.",
		r.Bank, len(r.Features), human.Count(r.Accounts, "account"), human.Count(r.Payments, "row"), when)
	for k, m := range r.Months {
		if m.Reported == 0 && k < len(r.Months)-1 {
			u.Warn("%s has no matching reports and is not used for training: "+
				"list the oldest month first, and date the reports in the date column of labels.csv", m.Data)
		} else if len(r.Months) > 1 {
			u.Say("Reports for %s: %d.", m.Data, m.Reported)
		}
	}
	if r.Unplaced > 0 {
		u.Warn("training skipped %s whose date or account is not in the data: add earlier months with --history",
			human.Count(r.Unplaced, "report"))
	}
	if r.Model != nil {
		r.Model.say(u)
		r.Model.sayExperience(u)
	}
	if r.Out != "" {
		r.sayScores(u)
		if name, _ := folders.Name(r.Out); name != r.Bank {
			u.Warn("--data takes the bank's name from the folder name: rename %s to %s before using it",
				r.Out, r.Bank)
		}
	}
	if r.ModelFile != "" {
		u.Say("Wrote %s, which is secret: it discloses who is reported, and must not leave the bank.", r.ModelFile)
	}
	if r.Release != nil {
		r.Release.say(u)
	}
	if r.FeaturesFile != "" {
		u.Say("Wrote %s", r.FeaturesFile)
	}
}

func (r *report) sayScores(u *ui.UI) {
	source := "model's"
	if r.Model == nil {
		source = "bank's own"
	}
	if r.MeanScore > 0 {
		u.Say("Wrote %s with the %s scores, scaled to a mean of %v. Reported for this month, with a score of 1: %s.",
			r.Out, source, r.MeanScore, human.Count(r.Marked, "account"))
	} else {
		u.Say("Wrote %s with the model's scores. Reported in labels.csv, with a score of 1: %s.",
			r.Out, human.Count(r.Marked, "account"))
	}
	if r.hidden && r.Marked > 0 {
		u.Say("The score of 1 is stored in private_score and stays in the bank. "+
			"Sessions send risk_score, which has the %s score for every account.", source)
	}
}

func (m *model) sayExperience(u *ui.UI) {
	if len(m.LeftOut) > 0 {
		u.Say("Not using experience from %s: it ranks this bank's reported accounts lower.", human.List(m.LeftOut))
	}
	how := "without validation, since too few reports match the data"
	if m.Checked {
		how = "validated against this bank's reports"
	}
	if len(m.Used) > 0 {
		u.Say("Using experience from %s, %s.", human.List(m.Used), how)
	}
}

func (m *model) say(u *ui.UI) {
	if m.Reported == 0 {
		u.Say("With fewer than %d reports, the scores come only from other banks' experience.", learn.MinReported)
		return
	}
	if m.Stored != "" {
		u.Say("Using the model in %s. These figures are from its training, not from this month.", m.Stored)
	}
	u.Say("Labels used for training: %s.", ledger.QuoteCounts(m.Trained))
	u.Say("Labels held back (treated as unlabelled): %s.", ledger.QuoteCounts(m.HeldBack))
	u.Say("Cross-validated on reported accounts: average precision %s, base rate %s, AUC %.2f.",
		human.Percent(m.Quality.AveragePrecision), human.Percent(m.Quality.BaseRate), m.Quality.AUC)
	u.Say("Launderers that are not reported count as false alerts in these figures.")
	const shown = 8
	t := &human.Table{Left: []int{0, 2}}
	t.Add("feature", "importance", "if reported")
	for _, i := range m.Importance[:min(shown, len(m.Importance))] {
		mean := "lower"
		if i.Higher {
			mean = "higher"
		}
		t.Add(human.Printable(i.Feature), human.Percent(i.Share), mean)
	}
	u.Table(t)
	if m.Reported < 15 {
		u.Say("With only %d reported accounts, all these figures are rough.", m.Reported)
	}
	folders.WarnOfChance(u, m.Quality, "the model")
	if len(slices.DeleteFunc(slices.Collect(maps.Keys(m.Trained)), tabular.Reports)) > 0 {
		u.Warn("accounts selected by --train-on score 1 and count as found when a ranking is evaluated: "+
			"in %s, label them %s to exclude them", store.LabelsFile, ledger.Reported)
	}
}
