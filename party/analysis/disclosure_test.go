package analysis

import (
	"testing"

	"riskprop/party/ledger"
	"riskprop/schema"
)

func TestRevealsReported(t *testing.T) {
	for name, c := range map[string]struct {
		scores   []float64
		reported int // number of leading accounts labelled as reported
		want     bool
	}{
		"learned":                   {[]float64{1, 1, 0.99, 0.9, 0.8, 0.1}, 2, true},
		"another model":             {[]float64{0.4, 0.3, 0.35, 0.1, 0, 0}, 2, true},
		"reported, with low scores": {[]float64{0.1, 0.2, 1, 0.9, 0.3, 0}, 2, false},
		"reported, among equals":    {[]float64{1, 1, 1, 0}, 1, false},
		"all scores 0":              {[]float64{0, 0}, 1, false},
		"ones among zeros":          {[]float64{1, 0, 0.1, 0}, 0, true},
		"cash shares":               {[]float64{1, 0.9, 0.6, 0.1}, 0, false},
		"no one":                    {[]float64{0.99, 0, 0}, 0, false},
		"all ones":                  {[]float64{1, 1}, 0, false},
		"no account":                {nil, 0, false},
	} {
		var accounts []ledger.Account
		labels := make(map[string]string)
		for i, score := range c.scores {
			accounts = append(accounts, ledger.Account{ID: string(rune('a' + i)), Score: score})
			if i < c.reported {
				labels[accounts[i].ID] = ledger.Reported
			}
		}
		if got := revealsReported(accounts, labels, 1); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// A hidden suspect has a private score of 1, but no label.
func TestRevealsHiddenSuspects(t *testing.T) {
	for name, c := range map[string]struct {
		suspects, others []float64 // sent scores
		want             bool
	}{
		"the model finds them": {[]float64{0.95, 0.9}, []float64{0.2, 0.1, 0, 0}, true},
		"among lookalikes":     {[]float64{0.6, 0.5}, []float64{0.9, 0.8, 0.7, 0}, false},
		"without a model":      {[]float64{0, 0}, []float64{0, 0, 0}, false},
		"others send their 1":  {[]float64{0}, []float64{1, 1, 0, 0, 0}, true},
	} {
		var accounts []ledger.Account
		for _, score := range c.suspects {
			accounts = append(accounts, ledger.Account{Score: score}.Raised(1))
		}
		for _, score := range c.others {
			accounts = append(accounts, ledger.Account{Score: score})
		}
		if got := revealsReported(accounts, nil, 1); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

func TestWarningWhenScoresRevealReports(t *testing.T) {
	marked := ledger.Account{ID: "a", Score: 1}
	hidden, barely := ledger.Account{ID: "a", Score: 0.1}.Raised(1), ledger.Account{ID: "a", Score: 0.9}.Raised(1)
	for _, c := range []struct {
		account  ledger.Account
		manifest schema.PropagateManifest
		warnings int
	}{
		{marked, schema.PropagateManifest{}, 1},
		{marked, schema.PropagateManifest{AlertShare: 20_000}, 1},
		{hidden, schema.PropagateManifest{}, 0},
		{hidden, schema.PropagateManifest{AlertShare: 20_000}, 0},
		// The score sent to other banks stands out as the lowest.
		{ledger.Account{ID: "a"}.Raised(1), schema.PropagateManifest{AlertShare: 20_000}, 1},
		{barely, schema.PropagateManifest{AlertShare: 20_000}, 1},
	} {
		l := &ledger.Ledger{Accounts: []ledger.Account{c.account, {Score: 0.2}, {Score: 0.3}, {Score: 0.05},
			{Score: 0.02}}}
		if got := DisclosureWarnings(l, map[string]string{"a": ledger.Reported}, c.manifest); len(got) != c.warnings {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
