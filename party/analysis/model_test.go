package analysis_test

import (
	"slices"
	"strings"
	"testing"

	"riskprop/party/bank/store"
)

// Only the highest scores have rows in reasons.csv, but the model gave the others too.
func TestOriginOfInitialScores(t *testing.T) {
	t.Parallel()
	const header = "id,score,behaviour,level,log_odds\n"
	row := func(id, score string) string { return id + "," + score + ",reach,high,1\n" }
	for name, c := range map[string]struct {
		reasons   string
		fromModel string // ids
	}{
		"no model":         {"", ""},
		"no reasons":       {header, "high low edited"},
		"current":          {header + row("high", "0.8") + row("suspect", "0.7"), "high low edited"},
		"only a suspect":   {header + row("suspect", "0.7"), "high low edited"},
		"one score edited": {header + row("high", "0.8") + row("edited", "0.7"), "high low"},
		"all replaced":     {header + row("high", "0.5") + row("suspect", "0.7"), ""},
		"other accounts":   {header + row("gone", "0.8"), ""},
	} {
		b := newBooks()
		b.scores = map[string]float64{"high": 0.8, "low": 0.1, "edited": 0.99, "suspect": 1}
		r := b.alone(t)
		r.Folder = t.TempDir()
		putFile(t, r.Folder, store.WeakModelFile, nil)
		if c.reasons != "" {
			putFile(t, r.Folder, store.ReasonsFile, []byte(c.reasons))
		}
		for _, a := range r.Accounts {
			reason := r.Reasons(a)[0]
			if strings.HasSuffix(reason, "model.") != slices.Contains(strings.Fields(c.fromModel), a.ID) {
				t.Errorf("%s, %s: %q", name, a.ID, reason)
			}
		}
		want := c.fromModel != ""
		warned := slices.Contains(r.Warnings().Texts(), r.ModelWarning())
		shown := publish(t, r).page.find("#model") != nil
		if warned != want || shown != want {
			t.Errorf("%s: the weak model is in the warnings: %v, in the report: %v", name, warned, shown)
		}
	}
}
