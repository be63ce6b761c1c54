package learn

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/gonum/stat"

	"riskprop/party/internal/behaviour"
	"riskprop/party/ledger"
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
	raised := slices.DeleteFunc(f.examples(), func(e example) bool { return scores[e.account] <= mean })
	slices.SortStableFunc(raised, func(a, b example) int { return cmp.Compare(scores[b.account], scores[a.account]) })
	raised = raised[:min(len(raised), explainedAccounts)]
	names := make([]string, len(f.Names))
	for j, feature := range f.Names {
		names[j] = behaviourOf(feature)
	}
	lists := make([][]contribution, len(raised))
	parallel.For(len(raised), func(i int) { lists[i] = m.contributions(raised[i], names) })
	var text bytes.Buffer
	w := tabular.NewWriter(&text)
	w.Write("id", "score", "behaviour", "level", "log_odds")
	for i, e := range raised {
		for _, c := range lists[i] {
			w.Write(e.id(), strconv.FormatFloat(scores[e.account], 'f', 6, 64), c.behaviour, c.level,
				strconv.FormatFloat(c.logOdds, 'f', 2, 64))
		}
	}
	_ = w.Flush() // a buffer takes all
	return text.Bytes()
}

// contributions returns those that raise an account's score, the largest first. Names has the
// behaviour of each feature.
func (m *Model) contributions(e example, names []string) (list []contribution) {
	row := e.Row(e.account)
	variants := []example{e}
	for first, name := range names {
		if slices.Index(names, name) < first {
			continue
		}
		variant := &Features{Ledger: &ledger.Ledger{Accounts: e.Ledger.Accounts[e.account:]}, Names: e.Names,
			values: slices.Clone(row), columns: e.columns}
		for j := range names {
			if names[j] == name {
				variant.values[j] = float32(e.columns[j].mean)
			}
		}
		c := contribution{behaviour: name, level: behaviour.Low}
		if row[first] > variant.values[first] {
			c.level = behaviour.High
		}
		list = append(list, c)
		variants = append(variants, example{variant, 0})
	}
	z := m.logOdds(variants)
	for i := range list {
		list[i].logOdds = z[0] - z[i+1]
	}
	slices.SortStableFunc(list, func(a, b contribution) int { return cmp.Compare(b.logOdds, a.logOdds) })
	return slices.DeleteFunc(list, func(c contribution) bool { return c.logOdds < leastContribution })
}
