package convert_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"

	"riskprop/party/partytest/long"
)

// withColumn converts pooledPayments with a list and --score-column, unless column is empty.
func withColumn(t *testing.T, list, column string) outcome {
	t.Helper()
	options := writeScores(t, plainMap, "", list)
	options.ScoreColumn = column
	return runWith(t, options)
}

// wantScores checks the initial scores of K1 and K2, and that no other account has one.
func (o outcome) wantScores(t *testing.T, k1, k2 float64) {
	t.Helper()
	o.wantSuccess(t)
	want := map[string]float64{"north/K1": k1, "south/K2": k2}
	maps.DeleteFunc(want, func(_ string, score float64) bool { return score == 0 })
	if got := positiveScores(t); !maps.Equal(got, want) {
		t.Errorf("the scores are %v, want %v", got, want)
	}
	if strings.Contains(o.stderr, "warning") {
		t.Errorf("want no warning, got %s", o.stderr)
	}
}

// Each list is refused with the name of a column, and "none" then makes both accounts suspects.
func TestUndecidedLists(t *testing.T) {
	for list, column := range map[string]string{
		"account,cleared / K1,1 / K2,1":                       "cleared",
		"account,reason / K1,mule / K2,scam":                  "reason",
		"account,active,name / K1,0,Smith / K2,1,Jones":       "active",
		"account,fraud_cases,age / K1,0,3 / K2,2,4":           "fraud_cases",
		"account,label,age / K1,smurf,3 / K2,mule,4":          "label",
		"account,reported,age / K1,2026-01-03,3 / K2,,4":      "reported",
		"account,suspect / K1,Smith / K2,Jones":               "suspect",
		"account,nov_fraud / K1,0 / K2,1":                     "nov_fraud",
		"account,status_id / K1,1 / K2,2":                     "status_id",
		"account,outcome_id / K1,10 / K2,20":                  "outcome_id",
		"account,valid / K1,0 / K2,1":                         "valid",
		"account,valid / K1,1 / K2,1":                         "valid",
		"account,is_fraud,is_mule / K1,1,1 / K2,1,1":          "is_mule",
		"probability,account / 0,K1 / 0.25,K2":                "probability",
		"fraud_confirmed,account / 0,K1 / 1,K2":               "fraud_confirmed",
		"account,name,address,note / K1,a,x,no / K2,c,y,":     "note",
		"account,Cleared by bank / K1,no / K2,yes":            "Cleared by bank",
		"account,case_no / K1,501 / K2,no":                    "case_no",
		"account,date / K1,2026-01-03 / K2,no":                "date",
		"account,date / K1,2026-01-03 / K2,2026-01-04 closed": "date",
		"account,date / K1,2026-01-03 / K2,4 Jan 2026 (no)":   "date",
		"account,date / K1,2026-01-03 / K2,2026-01-04 ✗":      "date",
		"account,,name / K1,yes,a / K2,no,c":                  "column 2",
		"account,name, / K1,a, / K2,c,no":                     "column 3",
		",account / yes,K1 / no,K2":                           "column 1",
		"K1,yes / K2,no":                                      "column 2",
		"K1,1,yes / K2,1,no":                                  "column 3",
		"K1,2026-01-03, / K2,2026-01-04,no":                   "column 3",

		// Codes for yes and no are not keys, although the name ends like one.
		"account,fraud_yes_no / K1,1 / K2,2 / K1,1": "fraud_yes_no",
		// A verdict must not be overruled by another one because it has an unusual value.
		"account,flagged,is_fraud / K1,1,pending / K2,1,0": "is_fraud",
		// An empty cell says no, so this verdict clears every account.
		"account,is_fraud / K1, / K2,": "is_fraud",
	} {
		t.Run(list, func(t *testing.T) {
			o := withColumn(t, lines(list), "")
			if o.err == nil {
				t.Fatalf("accepted, with the suspects %v", positiveScores(t))
			}
			o.wantProblem(t, `"`+column+`"`)
			o.wantProblem(t, "--score-column none")
			withColumn(t, lines(list), "none").wantScores(t, 1, 1)
		})
	}
}

func TestHarmlessListColumns(t *testing.T) {
	for _, list := range []string{
		"account,name,address,date / K2,Jones,1 High St,2026-01-03",
		"Date;Account;Name;ADDRESS / 03.01.2026 10:15;K2;Jones;No",
		"account,opened,seen / K2,3 Jan 2026,2026-01-03T10:00:00+01:00",
		"account,note, / K2,,",
		"case_no,account / 501,K2",
		",account / 0,K2",
		"K2,2026-01-03",
		"account,name,address / K2,M\xfcller,Stra\xdfe 1",
		"account,Begr\xfcndung / K2,",
		"account,suspect,Begr\xfcndung / K2,1,gepr\xfcft / K1,0,gekl\xe4rt",
	} {
		t.Run(list, func(t *testing.T) { withColumn(t, lines(list), "").wantScores(t, 0, 1) })
	}
}

// A first row with only an id must not be skipped as a title because a later row has a date too.
func TestListWithoutHeaderKeepsFirstRow(t *testing.T) {
	for _, list := range []string{"K1 / K2,2026-01-03", "K1, / K2,2026-01-03"} {
		if o := withColumn(t, lines(list), ""); o.err == nil && len(positiveScores(t)) != 2 {
			t.Errorf("%s: want a refusal or two suspects, got %v", list, positiveScores(t))
		}
	}
}

func TestScoreColumnOverrides(t *testing.T) {
	for _, c := range []struct {
		list, column string
		k1, k2       float64
	}{
		{"account,active / K1,no / K2,yes", "active", 0, 1},
		{"account,SAR Filed / K1, / K2,x", "sar_filed", 0, 1},
		{"account,probability / K1,0 / K2,0.25", "probability", 0, 0.25},
		{"account,score,p / K1,1,0 / K2,0,0.25", "p", 0, 0.25},
		{"account,suspect,is_mule / K1,1,0 / K2,0,1", "is_mule", 0, 1},
		{"account,name / K1,no / K2,yes", "name", 0, 1},
		{"account,score, / K1,1,no / K2,0,yes", "column 3", 0, 1},
		{"account,x,x / K1,1,0 / K2,0,1", "column 3", 0, 1},
		{"K1,1,no / K2,0,yes", "column 3", 0, 1},
		{"no,K1 / yes,K2", "column 1", 0, 1},
		{"account,Verd\xe4chtig / K1,nein / K2,ja", "column 2", 0, 1},
		{"account,score / K1,no / K2,yes", "score", 0, 1},
		{"account,score / K1,0 / K2,95", "none", 1, 1},
		{"account,suspect / K1,0 / K2,1", "none", 1, 1},
		{"K1,0 / K2,0.5", "none", 1, 1},
		{"K1, / K2,mule", "none", 1, 1},
		{"account,Begr\xfcndung / K1,gepr\xfcft / K2,", "none", 1, 1},
	} {
		t.Run(c.list, func(t *testing.T) { withColumn(t, lines(c.list), c.column).wantScores(t, c.k1, c.k2) })
	}
}

func TestInvalidScoreColumn(t *testing.T) {
	for _, c := range []struct{ list, column, problem string }{
		{"account,x / K1,1", "y", `"account", "x"`},
		{"account,x / K1,1", "column 3", `"column 3"`},
		{"account,x / K1,1 / K2,perhaps", "x", "list.csv:3"},
		{"account,x / K1,1 / K2,95", "x", "list.csv:3"},
		{"account,x / K1, / K2,", "x", "empty"},
		{"K1 / K2", "column 1", "account ids"},
	} {
		withColumn(t, lines(c.list), c.column).wantProblem(t, c.problem)
	}
	runWith(t, Options{Map: "map.yaml", Out: "out", ScoreColumn: "x"}).wantProblem(t, "--scores")
}

// The columns are chosen from the first rows, but must stay harmless to the end.
func TestListColumnChangesAfterTheSample(t *testing.T) {
	long.Gate(t)
	type row struct {
		Account string `parquet:"account"`
		Value   string `parquet:"case_no"`
	}
	formats := map[string]func([]row) (string, error){
		"CSV": func(rows []row) (string, error) {
			text := []byte("account,case_no\n")
			for _, r := range rows {
				text = append(text, r.Account+","+r.Value+"\n"...)
			}
			return string(text), nil
		},
		"Parquet": func(rows []row) (string, error) {
			var file strings.Builder
			err := parquet.Write(&file, rows)
			return file.String(), err
		},
		"xlsx": func(rows []row) (string, error) {
			book := excelize.NewFile()
			for i, r := range append([]row{{"account", "case_no"}}, rows...) {
				start, _ := excelize.CoordinatesToCellName(1, i+1) // within the sheet
				if err := book.SetSheetRow("Sheet1", start, &[]string{r.Account, r.Value}); err != nil {
					return "", err
				}
			}
			file, err := book.WriteToBuffer()
			return file.String(), err
		},
	}
	for name, encode := range formats {
		for _, usual := range []string{"", "2026-01-03", "501"} {
			t.Run(name+" "+usual, func(t *testing.T) {
				list, err := encode(append(slices.Repeat([]row{{"K1", usual}}, 10_050), row{"K2", "no"}))
				if err != nil {
					t.Fatal(err)
				}
				o := withColumn(t, list, "")
				o.wantProblem(t, `list.csv:10052: the columns "case_no"`)
				o.wantProblem(t, "--score-column")
			})
		}
	}
	for name, list := range map[string]string{
		"unnamed":    "account,name,\n" + strings.Repeat("K1,a,\n", 10_050) + "K2,c,no\n",
		"no header":  strings.Repeat("K1,\n", 10_051) + "K2,no\n",
		"one column": strings.Repeat("K1\n", 10_051) + "K2,no\n",
		"verdict":    "account,suspect\n" + strings.Repeat("K1,1\n", 10_050) + "K2,No - cleared\n",
	} {
		t.Run(name, func(t *testing.T) { withColumn(t, list, "").wantProblem(t, "list.csv:10052") })
	}
}
