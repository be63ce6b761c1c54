package learn

import (
	"maps"
	"slices"

	"riskprop/cmd/riskprop/internal/cli/flags"
	"riskprop/cmd/riskprop/internal/cli/folders"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/learn"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// report is the JSON object of the command.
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
	Marked       int      `json:"marked_reported,omitempty"` // accounts with the score 1

	hidden bool
}

// month is a folder that was offered for training.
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
	Used       []string           `json:"experience_used,omitempty"` // banks
	LeftOut    []string           `json:"experience_left_out,omitempty"`
	Checked    bool               `json:"experience_checked,omitempty"`
}

func (j *job) describe(m *learn.Model, bank string) *model {
	d := &model{Seed: m.Seed, Reported: m.Reported, Trained: m.Trained, HeldBack: j.heldBack,
		Quality: m.Quality, Importance: m.Importance, Hidden: j.HideReports, Stored: j.Model, Checked: m.Checked}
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
	when := "without time; the column day would add it"
	if r.Time != "" {
		when = "with the time from the column " + r.Time
	}
	u.Say("Features of %s: %d for each of %s, from %s, %s.",
		r.Bank, len(r.Features), human.Count(r.Accounts, "account"), human.Count(r.Payments, "row"), when)
	for k, m := range r.Months {
		if m.Reported == 0 && k < len(r.Months)-1 {
			u.Warn("no report concerns %s, so it does not train: give the oldest month first, "+
				"and date the reports in a column named date of labels.csv", m.Data)
		} else if len(r.Months) > 1 {
			u.Say("Reports that concern %s: %d.", m.Data, m.Reported)
		}
	}
	if r.Unplaced > 0 {
		u.Warn("reports that do not train, since their date or account is not in these data: %d; "+
			"--history adds earlier months", r.Unplaced)
	}
	if r.Model != nil {
		r.Model.say(u)
		r.Model.sayExperience(u)
	}
	if r.Out != "" {
		r.sayScores(u)
		if name, _ := folders.Name(r.Out); name != r.Bank {
			u.Warn("commands with --data take the name of a folder for that of its bank: rename %s to %s for them",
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
		u.Say("Wrote %s with the %s scores, scaled to a mean of %v. Reported for this month, with the score 1: %s.",
			r.Out, source, r.MeanScore, human.Count(r.Marked, "account"))
	} else {
		u.Say("Wrote %s: the %d accounts that its labels.csv marks as reported have the score 1, "+
			"the others that of the model.", r.Out, r.Marked)
	}
	if r.hidden && r.Marked > 0 {
		u.Say("The 1 is in private_score, and stays in the bank. risk_score, which is sent, is the %s for all.", source)
	}
}

func (m *model) sayExperience(u *ui.UI) {
	if len(m.LeftOut) > 0 {
		u.Say("The experience of %s is left out: with it, the bank's own reports rank lower.", human.List(m.LeftOut))
	}
	how := "unchecked, since too few reports concern the data"
	if m.Checked {
		how = "after a check on the bank's own reports"
	}
	if len(m.Used) > 0 {
		u.Say("The experience of %s is used, %s.", human.List(m.Used), how)
	}
}

func (m *model) say(u *ui.UI) {
	if m.Reported == 0 {
		u.Say("With fewer than %d reports, the scores come from the other banks' experience alone.", learn.MinReported)
		return
	}
	if m.Stored != "" {
		u.Say("The model is that of %s. These figures are from its training, not from this month.", m.Stored)
	}
	u.Say("Labels that trained: %s.", ledger.QuoteCounts(m.Trained))
	u.Say("Labels held back, and treated like no label: %s.", ledger.QuoteCounts(m.HeldBack))
	u.Say("Cross-validated, on reported accounts: average precision %s, base rate %s, AUC %.2f.",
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
	if m.Quality.AUC < 0.6 {
		u.Warn("the model is hardly better than chance: its scores add little to the reports themselves")
	}
	if len(slices.DeleteFunc(slices.Collect(maps.Keys(m.Trained)), tabular.Reports)) > 0 {
		u.Warn("accounts that trained have the score 1, and count as found when a ranking is judged: "+
			"in %s, label them %s to leave them out", config.LabelsFile, ledger.Reported)
	}
}
