package ledger

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestFormatScores(t *testing.T) {
	scores := []Score{{ID: "b", Initial: 1, Final: 1.0 / 3}, {ID: "a,1", Initial: 0.1}, {ID: `q"`, Final: 1e-13}, {ID: "w", Initial: 0.5, Withheld: true}}
	before := slices.Clone(scores)
	const want = "id,initial_score,risk_score\n" +
		"\"a,1\",0.100000000000,0.000000000000\n" +
		"b,1.000000000000,0.333333333333\n" +
		"\"q\"\"\",0.000000000000,0.000000000000\n" +
		"w,0.500000000000,\n"
	if got := string(FormatScores(scores)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if !slices.Equal(scores, before) {
		t.Error("the argument was sorted")
	}
	if got := string(FormatScores(nil)); got != "id,initial_score,risk_score\n" {
		t.Errorf("no scores are %q", got)
	}
}

func TestParseScoresTakesAnyOrderAndOtherColumns(t *testing.T) {
	got, err := ParseScores(File{"S.csv", []byte("risk_score,x,id,initial_score\r\n0.5,,b,0.25\r\n1,,a,0\r\n,,w,1\r\n")})
	if want := []Score{{ID: "a", Final: 1}, {ID: "b", Initial: 0.25, Final: 0.5}, {ID: "w", Initial: 1, Withheld: true}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}

func TestParseScoresRefuses(t *testing.T) {
	for file, want := range map[string]string{
		"":                                     `S.csv: the file is empty: expected a header line with the columns id,initial_score,risk_score`,
		"id,risk_score\n":                      `S.csv:1: column initial_score is missing: the header has "id", "risk_score"`,
		"id,initial_score,risk_score\n,0,0\n":  `S.csv:2: column id: an account id is missing`,
		"id,initial_score,risk_score\na,2,0\n": `S.csv:2: column initial_score: the score must be between 0 and 1, found "2"`,
		"id,initial_score,risk_score\na,0,x\n": `S.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "x"`,
		"id,initial_score,risk_score\na,0,0\na,0,0\n": `S.csv:3: column id: duplicate account "a", first seen on line 2`,
		"id,initial_score,risk_score\na,0\n":          `S.csv:2: the line has 2 fields, the header has 3: add the missing fields, or quote any field that contains a line break`,
	} {
		if got, err := ParseScores(File{"S.csv", []byte(file)}); err == nil || err.Error() != want {
			t.Errorf("%q:\n got %v, %v\nwant %s", file, got, err, want)
		}
	}
}

func TestScoresAreReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ids := rapid.SliceOfNDistinct(rapid.StringMatching(`[!-~é]([ -~é]{0,18}[!-~é])?`), 0, 8, rapid.ID[string]).Draw(t, "ids")
		var scores []Score
		for _, id := range ids {
			scores = append(scores, Score{ID: id, Initial: rapid.Float64Range(0, 1).Draw(t, "initial"),
				Final: rapid.Float64Range(0, 1).Draw(t, "final")})
		}
		back, err := ParseScores(File{"S.csv", FormatScores(scores)})
		if err != nil || len(back) != len(scores) {
			t.Fatalf("%v, %v", back, err)
		}
		for i, s := range sortScores(scores) {
			if b := back[i]; b.ID != s.ID || !(math.Abs(b.Initial-s.Initial) <= 1e-12) || !(math.Abs(b.Final-s.Final) <= 1e-12) {
				t.Fatalf("%v came back as %v", s, b)
			}
		}
	})
}

// Closed accounts (Score.Local) add a basis column. The flow method writes no g column; the
// neighbourhood method writes one even if g is 0.
func TestScoresWithBasis(t *testing.T) {
	for header, want := range map[string][]Score{
		"basis":   {{ID: "a", Final: 0.5}, {ID: "b", Local: true}, {ID: "c", Withheld: true}},
		"g,basis": {{ID: "a", Initial: 0.9999, Final: 0.5, Local: true}},
	} {
		text := FormatScores(want)
		got, err := ParseScores(File{"S.csv", text})
		if !strings.HasPrefix(string(text), "id,initial_score,risk_score,"+header+"\n") || !slices.Equal(got, want) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}

// The g and basis columns survive a round trip, even after reformatting by a spreadsheet.
func TestScoresWithG(t *testing.T) {
	want := []Score{{ID: "a", Final: 0.5, G: 3.125}, {ID: "b", Final: 0.25, G: -0.00005, Local: true}, {ID: "c", Withheld: true}}
	const header = "id;initial_score;risk_score;G;Basis\n"
	for _, text := range []string{
		string(FormatScores(want)),
		string(FormatScores(want)) + "Total,0.000000000000,0.750000000000,3.124950000000,\n",
		header + "a;0;0,5;3,125;joint\nb;0;0,25;-5E-05;Alone\nc;0;;;withheld\n",
	} {
		if got, err := ParseScores(File{"S.csv", []byte(text)}); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
	for row, column := range map[string]string{
		"a;0;0;;joint": "g", "a;0;0;NaN;joint": "g", "a;0;0;1e999;joint": "g",
		"a;0;0;0;": "basis", "a;0;0;0;withheld": "basis", "a;0;;;alone": "basis",
	} {
		_, err := ParseScores(File{"S.csv", []byte(header + row + "\n")})
		if err == nil || !strings.HasPrefix(err.Error(), "S.csv:2: column "+column+": ") {
			t.Errorf("%s: %v", row, err)
		}
	}
	if _, err := ParseScores(File{"S.csv", []byte("id,initial_score,risk_score,basis\na,0,0,a tip\n")}); err != nil {
		t.Errorf("an analyst's own column: %v", err)
	}
}
