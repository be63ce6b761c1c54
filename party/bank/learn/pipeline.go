package learn

import (
	"context"
	"errors"
	"slices"

	"riskprop/party/ledger"
	"riskprop/party/parallel"
)

// Pipeline computes the initial scores for the last month of a history. The learn, monthly and
// evaluate commands all use it, with different options.
type Pipeline struct {
	Seed       uint64
	Model      *Model // if non-nil, used instead of training a new model
	Experience []*Experience

	// Judge enables measuring the [Quality] of a new model, which requires scoring all training
	// examples.
	Judge bool
	// Fallback makes Run use the accounts' existing scores if there are too few labels to train on.
	// Without it, Run returns an error wrapping [ErrTooFew].
	Fallback bool
	// ShowReports gives a reported account the score 1 in [Scoring.Sent] too, instead of its
	// ordinary score. Other banks can then infer the report.
	ShowReports bool
	// MeanScore is the mean to which the scores are scaled. If it is set, only accounts reported
	// for the scored month get a score of 1. If it is 0, nothing is scaled and report dates do not
	// affect which accounts get a 1.
	MeanScore float64

	// Progress, if non-nil, is called with the current activity. step and steps are 0 if unknown.
	Progress func(activity string, step, steps int)
}

func (p Pipeline) show(activity string, step, steps int) {
	if p.Progress != nil {
		p.Progress(activity, step, steps)
	}
}

// Scoring is the result of a [Pipeline].
type Scoring struct {
	Model  *Model // model used, or nil if the pipeline fell back to the existing scores
	TooFew error  // reason for the fallback, if any

	// Scores is used within the bank, and Sent is propagated to other banks. Both are in
	// Ledger.Accounts order.
	Scores, Sent []float64
	Reported     []string // ids of the accounts that score 1 because of a report
	// Undated is true if MeanScore is set and an account in Reported has an undated report, which
	// may really concern an earlier month.
	Undated bool

	features *Features
	unmarked []float64 // like Sent, but before Run sets the scores of reported accounts to 1
}

// Run trains a model unless p.Model is set, adds the experience of other banks, and scores the last
// month of h.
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
			accounts = WithoutMarks(accounts, h.reported)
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
		s.Reported = month.Select(month.Labels.ByID, h.extraLabels...).Reported
	}
	s.Sent = slices.Clone(s.unmarked)
	for _, id := range s.Reported {
		i, _ := month.Ledger.Index(id) // cannot fail: s.Reported lists only this month's accounts
		s.Scores[i] = 1
		if p.ShowReports {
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

// Files returns the contents of accounts.csv, updated with the new scores, and of reasons.csv.
// reasons is nil if there is no model.
func (s *Scoring) Files(original ledger.Input) (accounts, reasons []byte, err error) {
	parallel.Do(func() {
		accounts, err = s.features.Ledger.RescoreSent(original, s.Scores, s.Sent)
	}, func() {
		if s.Model != nil {
			reasons = s.Model.reasons(s.features, s.unmarked)
		}
	})
	return accounts, reasons, err
}
