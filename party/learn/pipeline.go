package learn

import (
	"context"
	"errors"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Pipeline gives the last month of a history its initial scores. The commands learn, monthly and
// evaluate differ only in its options. It is exported for riskprop's own commands.
type Pipeline struct {
	Seed       uint64
	Model      *Model // used instead of training
	Experience []*Experience

	// Judge measures the [Quality] of a new model, which scores every account of the history.
	Judge bool
	// Fallback uses the accounts' own scores if there is too little to learn from. Otherwise that is
	// an error, which wraps [ErrTooFew].
	Fallback bool
	// HideReports keeps the score 1 of a reported account in the bank.
	HideReports bool
	// MeanScore is the mean to which the scores are scaled. Only a report about the scored month then
	// gives the score 1. If it is 0, nothing is scaled, and any report gives 1.
	MeanScore float64

	// Progress, if set, is told what is being done, with its steps if they are known.
	Progress func(activity string, step, steps int)
}

func (p Pipeline) show(activity string, step, steps int) {
	if p.Progress != nil {
		p.Progress(activity, step, steps)
	}
}

// Scoring is the result of a [Pipeline]. It is exported for riskprop's own commands.
type Scoring struct {
	Model  *Model // nil after a fallback
	TooFew error  // the reason for a fallback

	// Scores count in the bank, and Sent at the others. Both are in the order of Ledger.Accounts.
	Scores, Sent []float64
	Reported     []string // the accounts to which a report has given the score 1
	Undated      bool     // with a mean, such a report has no date, and may be older

	features *Features
	unmarked []float64 // the scores that would be sent without those reports
}

// Run trains a model, adds the experience of other banks, and scores the month.
func (p Pipeline) Run(ctx context.Context, h *History) (*Scoring, error) {
	month := h.months[len(h.months)-1]
	model, err := p.model(ctx, h)
	p.show("scoring", 0, 0)
	s := &Scoring{Model: model, features: month.Features}
	switch {
	case p.Fallback && errors.Is(err, ErrTooFew):
		s.TooFew = err
		accounts := month.Ledger.Accounts
		if p.MeanScore > 0 {
			accounts = withoutMarks(accounts, h.reported)
		}
		s.Scores, s.unmarked = scaleOwn(accounts, p.MeanScore)
	case err != nil:
		return nil, err
	default:
		s.unmarked, err = model.scores(month.Features, p.MeanScore)
		if err != nil {
			return nil, err
		}
		s.Scores = slices.Clone(s.unmarked)
	}
	if p.MeanScore > 0 {
		s.Reported = slices.Compact(slices.Clone(h.current))
		s.Undated = h.undated
	} else if model != nil {
		s.Reported = month.Select(month.Labels.ByID, h.more...).Reported
	}
	s.Sent = slices.Clone(s.unmarked)
	for _, id := range s.Reported {
		i, _ := month.Ledger.Index(id) // both lists have only accounts of the month
		s.Scores[i] = 1
		if !p.HideReports {
			s.Sent[i] = 1
		}
	}
	return s, nil
}

func (p Pipeline) model(ctx context.Context, h *History) (m *Model, err error) {
	m = p.Model
	if m == nil {
		m, err = h.train(ctx, p)
	}
	if len(p.Experience) > 0 && (err == nil || errors.Is(err, ErrTooFew)) {
		return h.Consult(m, p.Experience)
	}
	return m, err
}

// Files returns the month's accounts.csv with the new scores, and reasons.csv, which is nil without
// a model.
func (s *Scoring) Files(original ledger.Input) (accounts, reasons []byte, err error) {
	parallel.Do(func() {
		accounts, err = s.features.Ledger.RescoreSent(original, s.Scores, s.Sent)
	}, func() {
		if s.Model != nil {
			reasons = s.Model.Reasons(s.features, s.unmarked)
		}
	})
	return accounts, reasons, err
}
