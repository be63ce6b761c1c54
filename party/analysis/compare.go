package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"gonum.org/v1/gonum/stat"

	"riskprop/bus/disk"
	"riskprop/party/human"
	"riskprop/party/internal/mangled"
	"riskprop/party/ledger"
	"riskprop/schema"
)

// Comparison describes how two runs of a bank differ in parameters, data and ranking.
type Comparison struct {
	Parameters []Difference `json:"parameters"`
	Data       []Difference `json:"data"`
	// Recounted reports whether a difference in the runs' data may be due to a change in the banks
	// or in the rules for including payments. If so, the input files may be identical.
	Recounted bool `json:"recounted"`
	Noisy     bool `json:"noisy,omitempty"`   // either run uses noise, which can itself change ranks
	Limited   bool `json:"limited,omitempty"` // either run uses alert_share, which releases only the top joint scores

	Accounts int `json:"accounts"` // number of accounts scored in both runs
	// Correlation is Spearman's rank correlation, from -1 to 1, or nil if all common accounts tie
	// in either run.
	Correlation *float64 `json:"rank_correlation"`
	Top         int      `json:"top"`     // number of top ranks compared for Left and Entered
	Left        []Move   `json:"left"`    // accounts in the top ranks of the first run only, by rank
	Entered     []Move   `json:"entered"` // accounts in the top ranks of the second run only, by rank
}

// Difference is a value that differs between two runs.
type Difference struct {
	Name   string `json:"name"`
	First  string `json:"first"`
	Second string `json:"second"`
}

// Move holds an account's ranks in two runs. Rank 0 means unranked.
type Move struct {
	ID    string `json:"id"`
	Ranks [2]int `json:"ranks"`
}

// Compare compares two runs of a bank. Each argument is a run's folder, or a scores.csv with
// run.json beside it. It reads those files as they are now, with any edits.
func Compare(run1, run2 string) (*Comparison, error) {
	var runs [2]Run
	var scores [2][]ledger.Score
	paths := [2]string{findScores(run1), findScores(run2)}
	for i, path := range paths {
		var err error
		if runs[i], scores[i], err = readStored(path, disk.ReadText); err != nil {
			return nil, err
		}
	}
	if runs[0].Bank != runs[1].Bank {
		return nil, fmt.Errorf("%s belongs to %s, but %s belongs to %s: compare two runs of the same bank",
			run1, human.Printable(runs[0].Bank), run2, human.Printable(runs[1].Bank))
	}
	if err := alignIDs(paths, scores, runs[0].Data == runs[1].Data); err != nil {
		return nil, err
	}
	c := compareRanks(runs, scores)
	c.Noisy = runs[0].Noise+runs[1].Noise > 0
	c.Limited = runs[0].AlertShare+runs[1].AlertShare > 0
	c.Parameters = differences(runs[0].settings(), runs[1].settings())
	c.Data = differences(runs[0].contents(), runs[1].contents())
	c.Recounted = runs[0].Data != runs[1].Data && runs[0].inclusionKey() != runs[1].inclusionKey()
	return c, nil
}

// alignIDs rewrites the second run's IBANs to match their spelling in the first. It rejects ids
// mangled by a spreadsheet, which would be mistaken for different accounts.
func alignIDs(paths [2]string, scores [2][]ledger.Score, sameData bool) error {
	var next [2]int // index into each run's scores; ids are looked up in ascending order
	missing := func(run int, id string) bool {
		for next[run] < len(scores[run]) && scores[run][next[run]].ID < id {
			next[run]++
		}
		return next[run] == len(scores[run]) || scores[run][next[run]].ID != id
	}
	onlyFirst := make(map[string]string)
	var unshared [2][]string
	for _, s := range scores[0] {
		if missing(1, s.ID) {
			onlyFirst[strings.TrimLeft(ledger.NormalizeID(s.ID), "0")] = s.ID
			unshared[0] = append(unshared[0], s.ID)
		}
	}
	for i, s := range scores[1] {
		if !missing(0, s.ID) {
			continue
		}
		unshared[1] = append(unshared[1], s.ID)
		switch first, similar := onlyFirst[strings.TrimLeft(ledger.NormalizeID(s.ID), "0")]; {
		case similar && ledger.NormalizeID(first) == ledger.NormalizeID(s.ID):
			scores[1][i].ID = first
		case similar:
			return fmt.Errorf("%s has account %s where %s has %s: "+
				"leading zeros were lost; restore the original files",
				paths[0], human.Printable(first), paths[1], human.Printable(s.ID))
		case sameData:
			return fmt.Errorf("%s has account %s but %s does not, although both runs used the same data: "+
				"restore the original files",
				paths[1], human.Printable(s.ID), paths[0])
		}
	}
	for run := range scores {
		if id, rounded := findRounded(unshared[1-run], scores[run]); id != "" {
			return fmt.Errorf("%s has account %s where %s has %s: the ids were rounded; restore the original files",
				paths[1-run], id, paths[run], rounded)
		}
	}
	return nil
}

// findRounded returns one of ids that appears in scores only in rounded form, and that form. Real
// accounts may differ in just their last digits, so it finds nothing unless all long ids in scores
// look rounded, as they do after a spreadsheet has saved them.
func findRounded(ids []string, scores []ledger.Score) (id, rounded string) {
	listed := make(map[string]bool)
	for _, s := range scores {
		if mangled.LooksRounded(s.ID) {
			listed[s.ID] = true
		} else if mangled.ExcessDigits(s.ID) != "" {
			return "", ""
		}
	}
	for _, id := range ids {
		for _, form := range mangled.Forms(id) {
			if listed[form] {
				return id, form
			}
		}
	}
	return "", ""
}

// settings returns the parameters that determine the scores and which scores are released.
func (r Run) settings() map[string]string {
	settings := map[string]string{
		"delta":               r.deltas(),
		"periods":             fmt.Sprint(r.Periods),
		"banks":               strings.Join(r.Banks, ", "),
		"own funds count":     fmt.Sprint(r.Rules.OwnFunds),
		"left out":            excludedKinds(r.Rules),
		"outside counts":      fmt.Sprint(r.Rules.Outside),
		"other banks' scores": "known",
		"min_sources":         cmp.Or(r.Parameters["min_sources"], "0"),
		"method":              cmp.Or(r.Method, schema.Flow),
		"min_amount":          r.Rules.MinAmount.String(),
		"hub_limit":           r.hubLimit(),
		"noise":               fmt.Sprint(r.Noise),
		"open_share":          fmt.Sprint(cmp.Or(r.OpenShare, 1)),
		"alert_share":         cmp.Or(r.Parameters["alert_share"], "none"),
	}
	if r.Session == "" {
		settings["other banks' scores"] = "0, as the bank was alone"
	}
	return settings
}

// inclusionKey encodes the banks and rules that determine which payments are included.
func (r Run) inclusionKey() string { return fmt.Sprint(r.Banks, r.Rules.WithHubLimit(0)) }

// contents returns the run's data counts and shortened data digest, keyed by display name.
func (r Run) contents() map[string]string {
	return map[string]string{
		"accounts":       fmt.Sprint(r.Data.Accounts),
		"payments":       fmt.Sprint(r.Data.Payments),
		"private scores": fmt.Sprint(r.Data.Private),
		"digest":         r.Data.Digest[:min(16, len(r.Data.Digest))],
	}
}

// differences returns the entries that differ between a and b, sorted by name.
func differences(a, b map[string]string) []Difference {
	list := []Difference{}
	for _, name := range slices.Sorted(maps.Keys(a)) {
		if a[name] != b[name] {
			list = append(list, Difference{name, a[name], b[name]})
		}
	}
	return list
}

// compareRanks computes the correlation of two rankings and the accounts that entered or left the
// top.
func compareRanks(runs [2]Run, scores [2][]ledger.Score) *Comparison {
	all := moves(runs, scores)
	both := slices.DeleteFunc(slices.Clone(all), func(m Move) bool { return m.Ranks[0] == 0 || m.Ranks[1] == 0 })
	most := topCount(len(both))
	inHead := func(rank int) bool { return rank > 0 && rank <= most }
	onlyIn := func(run int) []Move {
		moved := slices.DeleteFunc(append([]Move{}, all...), func(m Move) bool {
			return !inHead(m.Ranks[run]) || inHead(m.Ranks[1-run])
		})
		slices.SortStableFunc(moved, func(a, b Move) int { return a.Ranks[run] - b.Ranks[run] })
		return moved
	}
	return &Comparison{Accounts: len(both), Correlation: correlation(both), Top: most,
		Left: onlyIn(0), Entered: onlyIn(1)}
}

// moves returns the accounts ranked in either run, sorted by id.
func moves(runs [2]Run, scores [2][]ledger.Score) []Move {
	byID := make(map[string]Move)
	for run, list := range scores {
		ranking := openRanking(list)
		for _, s := range list {
			if m := byID[s.ID]; !s.Withheld {
				m.ID = s.ID
				m.Ranks[run], _ = ranking.of(s.Final)
				// Accounts without risk all tie, and their shared rank may be near the top. Rank
				// them last instead.
				if quantize(s.Final) == quantize(runs[run].floor()) {
					m.Ranks[run] = len(ranking)
				}
				byID[s.ID] = m
			}
		}
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b Move) int { return strings.Compare(a.ID, b.ID) })
}

// correlation returns Spearman's rank correlation: 1 for the same order, -1 for the opposite one.
func correlation(list []Move) *float64 {
	var ranks [2][]float64
	for run := range ranks {
		var given []float64
		for _, m := range list {
			given = append(given, float64(m.Ranks[run]))
		}
		sorted := slices.Sorted(slices.Values(given))
		for _, rank := range given { // tied accounts get the mean of their positions
			from, _ := slices.BinarySearch(sorted, rank)
			to, _ := slices.BinarySearch(sorted, rank+1)
			ranks[run] = append(ranks[run], float64(from+to-1)/2)
		}
	}
	rho := stat.Correlation(ranks[0], ranks[1], nil)
	if math.IsNaN(rho) {
		return nil
	}
	return &rho
}

// compareID is the comparison function for binary searches of scores by id.
func compareID(s ledger.Score, id string) int { return strings.Compare(s.ID, id) }
