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

// Limits of what [Model.Reasons] lists.
const (
	explainedAccounts = 10_000
	leastContribution = 0.05 // to the log-odds
)

// behaviours maps the start of a feature's name, without its side, to the behaviour that the
// feature shares with others. Any other feature is a behaviour of its own.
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

// featureGroup has the indices of the features of a behaviour.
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

// contribution is how far an account's log-odds fall if the features of a behaviour are at the
// means of their month.
type contribution struct {
	behaviour string
	level     string // of the behaviour's first feature: "high" or "low"
	logOdds   float64
}

// Reasons returns the content of reasons.csv: the behaviours that have raised each of the highest
// scores, the strongest first. The scores are [Result.Sent]. docs/learning.md has the format.
func (m *Model) Reasons(f *Features, scores []float64) []byte {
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
	_ = w.Flush() // a buffer takes all
	return text.Bytes()
}

// contributions returns those that raise an account's score, the largest first.
func (m *Model) contributions(e example, groups []featureGroup) (list []contribution) {
	variants := slices.Repeat([]example{e}, len(groups)+1) // the last is the account as it is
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
		if c.logOdds >= leastContribution {
			list = append(list, c)
		}
	}
	slices.SortStableFunc(list, func(a, b contribution) int { return cmp.Compare(b.logOdds, a.logOdds) })
	return list
}
