package evaluate

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"riskprop/party/bank/learn"
	"riskprop/party/ledger"
	"riskprop/party/partytest/long"
)

// When models are trained on an earlier month, reporting an account in the new month only removes
// it from the ranking.
func TestNewMonthScoresIgnoreReports(t *testing.T) {
	long.NoRace(t)
	const reports = learn.MinReported
	// reported returns a network in which some accounts at each bank are reported and have a score
	// of 1. The accounts after them are unreported launderers.
	reported := func(accounts, from int) *data {
		d := generate(t, accounts, 0)
		for bank, l := range d.Ledgers {
			d.labels[bank] = make(labels)
			for i, a := range l.Accounts[from:][:2*reports] {
				d.labels[bank][a.ID] = []string{ledger.Reported, "mule"}[i/reports]
			}
		}
		d.mark(d.Ledgers)
		return d
	}
	o := Options{History: "earlier", AlertShare: 0.1, OpenShare: 1}
	earlier, now := reported(120, 0), reported(150, 20)
	got, err := o.measureNetwork(t.Context(), now, earlier, 1, nil)
	if err != nil || len(got.ahead) != len(stepNames) || got.noModel != nil {
		t.Fatalf("%v, %v, %v", got.ahead, got.noModel, err)
	}

	// Build the same month without reports or scores, so training is expected to fail. Labels are
	// used only to evaluate the ranking.
	blind := generate(t, 150, 0)
	for bank, l := range blind.Ledgers {
		blind.labels[bank] = nil
		for i := range l.Accounts {
			l.Accounts[i].Score = 0
		}
	}
	own, _ := blind.train(t.Context(), 1)
	past, err := earlier.train(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	tr := newTrial(blind, 1)
	tr.labels = now.labels
	if want, err := o.measureNewMonth(*tr, own.features, past); err != nil || !slices.Equal(got.ahead, want) {
		t.Errorf("%v with reports, and %v without; %v", got.ahead, want, err)
	}
	local := tr.precision(func(bank int) []float64 {
		r, err := past.results[bank].Model.Score(own.features[bank], nil)
		if err != nil {
			t.Fatal(err)
		}
		return r.Scores
	})
	if !(math.Abs(got.ahead[0]-local) <= 1e-12) {
		t.Errorf("the first step has %v, and the earlier models %v", got.ahead[0], local)
	}
}

// The summary omits steps that were not measured, and is empty unless every network has a model.
func TestSummarizeNewMonth(t *testing.T) {
	var r report
	r.summarizeNewMonth([]result{{ahead: []float64{0.1, 0.5}}, {ahead: []float64{0.3, 0.7}}})
	var got []string
	for _, s := range r.NewMonth {
		got = append(got, fmt.Sprintf("%s %.0f", s.Name, s.Mean))
	}
	if want := []string{"local model 20", "with experience 60"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	r = report{}
	r.summarizeNewMonth([]result{{ahead: []float64{0.1, 0.5}}, {}, {ahead: []float64{0.3, 0.7}}})
	if r.NewMonth != nil {
		t.Errorf("two of three networks give %v", r.NewMonth)
	}
}
