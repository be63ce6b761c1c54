package analysis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/ledger"
)

// Compare says in what two runs of a bank differ, and what that has done to the ranking.
func Compare(run1, run2 string) (string, error) {
	u := new(strings.Builder)
	var runs [2]Run
	var scores [2][]ledger.Score
	paths := [2]string{findScores(run1), findScores(run2)}
	for i, path := range paths {
		var err error
		if runs[i], err = readRun(filepath.Dir(path)); err != nil {
			return "", err
		}
		if scores[i], err = ReadScores(path); err != nil {
			return "", err
		}
		if len(scores[i]) != runs[i].Data.Accounts {
			return "", fmt.Errorf("%s has %d accounts, and its run had %d: rows were deleted or added; use the file as it was written",
				path, len(scores[i]), runs[i].Data.Accounts)
		}
	}
	if runs[0].Bank != runs[1].Bank {
		return "", fmt.Errorf("%s is a run of %s, and %s is one of %s: choose two runs of the same bank",
			run1, human.Printable(runs[0].Bank), run2, human.Printable(runs[1].Bank))
	}
	if err := alignIDs(paths, scores, runs[0].Data == runs[1].Data); err != nil {
		return "", err
	}
	fmt.Fprintf(u, "%s\n", sameness("parameters", runs[0].settings(), runs[1].settings()))
	fmt.Fprintf(u, "%s\n", sameness("data", runs[0].contents(), runs[1].contents()))
	if runs[0].Data != runs[1].Data && runs[0].counting() != runs[1].counting() {
		fmt.Fprintf(u, "The files may be the same: with other banks or rules, other payments count.\n")
	}
	showMoves(u, scores)
	return u.String(), nil
}

// alignIDs gives an IBAN in the second run the spelling that it has in the first. It refuses ids
// that a spreadsheet has changed, which would count as different accounts.
func alignIDs(paths [2]string, scores [2][]ledger.Score, sameData bool) error {
	missing := func(run int, id string) bool {
		_, found := slices.BinarySearchFunc(scores[run], id, func(s ledger.Score, id string) int { return strings.Compare(s.ID, id) })
		return !found
	}
	onlyFirst := make(map[string]string)
	for _, s := range scores[0] {
		if missing(1, s.ID) {
			onlyFirst[strings.TrimLeft(ledger.NormalizeID(s.ID), "0")] = s.ID
		}
	}
	for i, s := range scores[1] {
		switch first, similar := onlyFirst[strings.TrimLeft(ledger.NormalizeID(s.ID), "0")]; {
		case !missing(0, s.ID):
		case similar && ledger.NormalizeID(first) == ledger.NormalizeID(s.ID):
			scores[1][i].ID = first
		case similar:
			return fmt.Errorf("%s has account %s where %s has %s: leading zeros were lost; use the files as they were written",
				paths[0], human.Printable(first), paths[1], human.Printable(s.ID))
		case sameData:
			return fmt.Errorf("%s has account %s and %s does not, though the data were the same: use the files as they were written",
				paths[1], human.Printable(s.ID), paths[0])
		}
	}
	return nil
}

// settings returns the parameters on which the scores depend, and which of them are opened.
func (r Run) settings() map[string]string {
	settings := map[string]string{
		"delta":               r.deltas(),
		"periods":             fmt.Sprint(r.Periods),
		"banks":               strings.Join(r.Banks, ", "),
		"own funds count":     fmt.Sprint(r.Rules.OwnFunds),
		"left out":            r.Rules.kinds(),
		"outside counts":      fmt.Sprint(r.Rules.Outside),
		"other banks' scores": "known",
		"min_sources":         cmp.Or(r.Parameters["min_sources"], "0"),
	}
	if r.Session == "" {
		settings["other banks' scores"] = "0, as the bank was alone"
	}
	return settings
}

// counting is what decides which payments count.
func (r Run) counting() string { return fmt.Sprint(r.Banks, r.Rules) }

// contents describes the data of a run.
func (r Run) contents() map[string]string {
	return map[string]string{
		"accounts": fmt.Sprint(r.Data.Accounts),
		"payments": fmt.Sprint(r.Data.Payments),
		"digest":   r.Data.Digest[:min(16, len(r.Data.Digest))],
	}
}

// sameness says whether two runs have the same of something, and otherwise in what they differ.
func sameness(what string, a, b map[string]string) string {
	if maps.Equal(a, b) {
		return "The same " + what + "."
	}
	text := "Other " + what + ":"
	for _, name := range slices.Sorted(maps.Keys(a)) {
		if a[name] != b[name] {
			text += fmt.Sprintf("\n  %s: %s, then %s", name, human.Printable(a[name]), human.Printable(b[name]))
		}
	}
	return text
}

// move is an account with its ranks in two runs; 0 where it has none.
type move struct {
	id   string
	rank [2]int
}

// moves returns the accounts of two runs that have a rank in one of them, sorted by id.
func moves(scores [2][]ledger.Score) []move {
	byID := make(map[string]move)
	for run, list := range scores {
		var open []float64
		for _, s := range list {
			if !s.Withheld {
				open = append(open, s.Final)
			}
		}
		ranking := newRanking(open)
		for _, s := range list {
			if m := byID[s.ID]; !s.Withheld {
				m.id = s.ID
				m.rank[run], _ = ranking.of(s.Final)
				if coarse(s.Final) == 0 { // the rank that these share can be in the head
					m.rank[run] = len(open)
				}
				byID[s.ID] = m
			}
		}
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b move) int { return strings.Compare(a.id, b.id) })
}

// showMoves says how similar two rankings are, and who has entered and left the head.
func showMoves(u *strings.Builder, scores [2][]ledger.Score) {
	all := moves(scores)
	both := slices.DeleteFunc(slices.Clone(all), func(m move) bool { return m.rank[0] == 0 || m.rank[1] == 0 })
	fmt.Fprintf(u, "Rank correlation of the %d accounts in both, from -1 for the opposite order to 1 for the same: %s\n", len(both), correlation(both))
	most := head(len(both))
	inHead := func(rank int) bool { return rank > 0 && rank <= most }
	for run, text := range []string{"left", "entered"} {
		moved := slices.DeleteFunc(slices.Clone(all), func(m move) bool { return !inHead(m.rank[run]) || inHead(m.rank[1-run]) })
		fmt.Fprintf(u, "%d accounts have %s the first %d\n", len(moved), text, most)
		if len(moved) == 0 {
			continue
		}
		slices.SortStableFunc(moved, func(a, b move) int { return a.rank[run] - b.rank[run] })
		t := &human.Table{Left: []int{0}}
		t.Add("account", "rank", "then")
		for _, m := range moved[:min(most, len(moved))] {
			t.Add(human.Printable(m.id), placed(m.rank[0]), placed(m.rank[1]))
		}
		fmt.Fprintf(u, "\n%s\n", t)
	}
}

func placed(rank int) string {
	if rank == 0 {
		return human.Unknown
	}
	return fmt.Sprint(rank)
}

// correlation returns Spearman's rank correlation: 1 for the same order, -1 for the opposite one.
func correlation(list []move) string {
	if len(list) == 0 {
		return "none, as no account has a score in both runs"
	}
	var ranks [2][]float64
	for run := range ranks {
		var given []float64
		for _, m := range list {
			given = append(given, float64(m.rank[run]))
		}
		sorted := slices.Sorted(slices.Values(given))
		for _, rank := range given { // equal ranks share the mean of their places
			from, _ := slices.BinarySearch(sorted, rank)
			to, _ := slices.BinarySearch(sorted, rank+1)
			ranks[run] = append(ranks[run], float64(from+to-1)/2)
		}
	}
	mean := float64(len(list)-1) / 2
	var product, squares0, squares1 float64
	for i := range list {
		a, b := ranks[0][i]-mean, ranks[1][i]-mean
		product, squares0, squares1 = product+a*b, squares0+a*a, squares1+b*b
	}
	if squares0 == 0 || squares1 == 0 {
		return "none, as all scores of a run are equal"
	}
	return fmt.Sprintf("%.3f", product/math.Sqrt(squares0*squares1))
}
