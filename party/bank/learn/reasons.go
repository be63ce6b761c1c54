package learn

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/gonum/stat"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// Limits on the output of [Model.reasons].
const (
	explainedAccounts = 10_000
	minContribution   = 0.05 // smallest log-odds increase that is listed
)

// behaviours maps feature name prefixes to behaviours, the groups of related features that
// reasons.csv lists. The prefix may follow a payment direction. A feature that matches no prefix
// forms its own group.
var behaviours = map[string]string{
	"burst": behaviour.Counterparties, "amount_mean": behaviour.AmountMax, "amount_deviation": behaviour.AmountMax,
	"reach": "reach", "time": "time", "quick": behaviour.Quick, "passed": behaviour.Passed,
}

func behaviourOf(feature string) string {
	for start, name := range behaviours {
		if side, _, found := strings.Cut(feature, start); found {
			return side + name
		}
	}
	return feature
}

// featureGroup holds the indices of the features that describe one behaviour.
type featureGroup struct {
	behaviour string
	features  []int
}

func groupFeatures(names []string) (groups []featureGroup) {
	for j, feature := range names {
		name := behaviourOf(feature)
		at := slices.IndexFunc(groups, func(g featureGroup) bool { return g.behaviour == name })
		if at < 0 {
			at = len(groups)
			groups = append(groups, featureGroup{behaviour: name})
		}
		groups[at].features = append(groups[at].features, j)
	}
	return groups
}

// contribution measures a behaviour's effect on an account: the drop in log-odds when the
// behaviour's features are replaced by their monthly means.
type contribution struct {
	behaviour string
	level     string // "high" if the behaviour's first feature exceeds its mean, else "low"
	logOdds   float64
}

// reasons returns the content of reasons.csv. For each top-scoring account, it lists the behaviours
// that raised the score, strongest first. Pass [Result.Sent] as scores. See docs/outputs.md for
// the format.
func (m *Model) reasons(f *Features, scores []float64) []byte {
	mean := stat.Mean(scores, nil)
	var raised []int
	for account, score := range scores {
		if score > mean {
			raised = append(raised, account)
		}
	}
	parallel.Sort(raised, func(a, b int) int { return cmp.Or(cmp.Compare(scores[b], scores[a]), a-b) })
	raised = raised[:min(len(raised), explainedAccounts)]
	groups := groupFeatures(f.Names)
	lists := make([][]contribution, len(raised))
	parallel.For(len(raised), func(i int) { lists[i] = m.contributions(f.example(raised[i]), groups) })
	var text bytes.Buffer
	w := tabular.NewWriter(&text)
	w.Write("id", "score", "behaviour", "level", "log_odds")
	for i, account := range raised {
		id, score := f.Ledger.Accounts[account].ID, strconv.FormatFloat(scores[account], 'f', 6, 64)
		for _, c := range lists[i] {
			w.Write(id, score, c.behaviour, c.level, strconv.FormatFloat(c.logOdds, 'f', 2, 64))
		}
	}
	_ = w.Flush() // writing to a bytes.Buffer cannot fail
	return text.Bytes()
}

// contributions returns the behaviours that raise e's log-odds by at least minContribution, largest
// first.
func (m *Model) contributions(e example, groups []featureGroup) (list []contribution) {
	variants := slices.Repeat([]example{e}, len(groups)+1) // the last variant stays unmodified
	for i, g := range groups {
		variants[i] = e.detached()
		for _, j := range g.features {
			variants[i].row[j] = float32(e.columns[j].Mean)
		}
	}
	z := m.logOddsOf(variants)
	for i, g := range groups {
		c := contribution{g.behaviour, behaviour.Low, z[len(groups)] - z[i]}
		if first := g.features[0]; e.row[first] > variants[i].row[first] {
			c.level = behaviour.High
		}
		if c.logOdds >= minContribution {
			list = append(list, c)
		}
	}
	slices.SortStableFunc(list, func(a, b contribution) int { return cmp.Compare(b.logOdds, a.logOdds) })
	return list
}
