package ledger

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"

	"riskprop/party/ledger/internal/idtable"
	"riskprop/party/ledger/tabular"
	"riskprop/party/parallel"
)

// Score holds an account's scores before and after a propagation.
type Score struct {
	ID             string
	Initial, Final float64
	Withheld       bool // final score not decrypted: it could reveal a foreign account's score

	G float64 // neighbourhood risk (neighbourhood method only); noise can make it negative
	// Local is set if G and Final were computed from this bank's data alone, for example because
	// open_share or alert_share prevented the release of the joint score.
	Local bool
}

// Basis indicates whether a result was computed jointly, computed locally or withheld.
type Basis string

// Values of the basis column.
const (
	BasisJoint    Basis = "joint"
	BasisAlone    Basis = "alone" // computed from this bank's data alone; see Score.Local
	BasisWithheld Basis = "withheld"
)

// Basis returns the value of the basis column for s.
func (s Score) Basis() Basis {
	switch {
	case s.Withheld:
		return BasisWithheld
	case s.Local:
		return BasisAlone
	}
	return BasisJoint
}

// Columns of a scores file. Only the neighbourhood method writes the g column.
const (
	scoreID = iota
	scoreInitial
	scoreFinal
	scoreG
	scoreBasis
)

func scoreColumns() []string {
	return []string{scoreID: "id", scoreInitial: "initial_score", scoreFinal: "risk_score",
		scoreG: "g", scoreBasis: "basis"}
}

// FormatScores returns a CSV file with the columns id, initial_score and risk_score, sorted by id.
// For results of the neighbourhood method it adds the columns g and basis; otherwise it adds the
// basis column if any score is Local. Numbers have 12 decimals, and withheld values are empty. It
// does not modify scores.
func FormatScores(scores []Score) []byte {
	end := scoreBasis // end of the range of omitted columns, which starts at scoreG
	if slices.ContainsFunc(scores, Score.hasG) {
		end = scoreG
	} else if !slices.ContainsFunc(scores, func(s Score) bool { return s.Local }) {
		end++
	}
	var out bytes.Buffer
	w := csv.NewWriter(&out) // writing to a bytes.Buffer never fails
	w.Write(slices.Delete(scoreColumns(), scoreG, end))
	for _, s := range sortScores(slices.Clone(scores)) {
		row := append(s.Row(), decimals(s.G), string(s.Basis()))
		if s.Withheld {
			row[scoreG] = ""
		}
		w.Write(slices.Delete(row, scoreG, end))
	}
	w.Flush()
	return out.Bytes()
}

// hasG reports whether s appears to come from the neighbourhood method: either G is non-zero, or s
// is Local and Final matches that method's result for G = 0.
func (s Score) hasG() bool {
	isolated := Rules{Neighbourhood: true}.Score(Account{Score: s.Initial}, 0)
	return decimals(s.G) != decimals(0) || (s.Local && decimals(s.Final) == decimals(isolated.Final))
}

// Row returns the first three values of the account's line in a scores file.
func (s Score) Row() []string {
	row := []string{scoreID: Escape(s.ID), scoreInitial: decimals(s.Initial), scoreFinal: decimals(s.Final)}
	if s.Withheld {
		row[scoreFinal] = ""
	}
	return row
}

// ParseScores parses the output of [FormatScores], or any CSV file with the same columns, and
// returns the scores sorted by id. Ids and scores are validated as in an accounts file.
//
// Without a basis column, the g column is ignored. Without a g column, basis may hold unrelated
// data, so only the value "alone" is recognized.
func ParseScores(f File) ([]Score, error) {
	var scores []Score
	err := EachScore(f, func(_ int, s Score) error {
		scores = append(growIfFull(scores), s)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return sortScores(scores), nil
}

// EachScore parses f like [ParseScores] and calls do with each score and its line number. Errors
// from do are accumulated like parse errors, and reading continues.
func EachScore(f File, do func(line int, s Score) error) error { return eachScore(f, firstBatch, do) }

func eachScore(f File, batch int, do func(line int, s Score) error) error {
	t, err := open(f, scoreColumns(), scoreFinal+1)
	if err != nil {
		return err
	}
	neighbourhood := t.has(scoreG) && t.has(scoreBasis)
	// Distinguish an account named Total from a totals row. An account's row has an initial score
	// formatted as FormatScores writes it and, with the neighbourhood method, a value in the basis
	// column.
	t.reader.IsData = func(row []string) bool {
		if neighbourhood && row[t.Field[scoreBasis]] == "" {
			return false
		}
		text := row[t.Field[scoreInitial]]
		return len(text) == len(decimals(0)) && text <= decimals(1)
	}
	type parsed struct {
		Score
		err error
	}
	var lines idtable.Table
	return eachParsed(t, batch, func(t *table, p *parsed) bool {
		p.Score, p.err = t.parseScore(neighbourhood)
		return p.err == nil
	}, func(p *parsed) error {
		if p.ID == "" {
			return p.err
		}
		if err := cmp.Or(t.addID(scoreID, p.ID, &lines), p.err); err != nil {
			return err
		}
		return do(t.line, p.Score)
	})
}

// parseScore parses the current row. It sets s.ID even if another field is invalid.
func (t *table) parseScore(neighbourhood bool) (s Score, err error) {
	if s.ID, err = t.id(scoreID); err != nil {
		return s, err
	}
	s.ID = strings.Clone(s.ID) // avoid keeping the whole row in memory
	if s.Initial, err = t.score(scoreInitial); err != nil {
		return s, err
	}
	s.Withheld = t.Text(scoreFinal) == ""
	if !s.Withheld {
		s.Final, err = t.score(scoreFinal)
	}
	s.Local = !s.Withheld && strings.EqualFold(t.Text(scoreBasis), string(BasisAlone))
	if err == nil && neighbourhood {
		err = s.readNeighbourhood(t)
	}
	return s, err
}

// readNeighbourhood validates the current row's basis column and parses its g column.
func (s *Score) readNeighbourhood(t *table) (err error) {
	if !strings.EqualFold(t.Text(scoreBasis), string(s.Basis())) {
		return t.invalidValue(scoreBasis, "expected withheld if risk_score is empty, otherwise joint or alone")
	}
	if s.Withheld {
		return nil
	}
	if s.G, err = tabular.ParseScore(t.Text(scoreG)); err != nil {
		return t.invalidValue(scoreG, "%w", err)
	}
	return nil
}

func sortScores(scores []Score) []Score {
	parallel.Sort(scores, func(a, b Score) int { return strings.Compare(a.ID, b.ID) })
	return scores
}

func decimals(x float64) string { return strconv.FormatFloat(x, 'f', 12, 64) }
