package convert_test

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"github.com/xuri/excelize/v2"

	"riskprop/party/partytest/long"
)

// withColumn converts pooledPayments with a list and --score-column, unless column is empty. " & "
// separates several flags.
func withColumn(t *testing.T, list, column string) outcome {
	t.Helper()
	options := writeScores(t, plainMap, "", list)
	options.ScoreColumn = strings.Split(column, " & ")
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
		"account,reason / K1,mule / K2,scam":                  "reason",
		"account,fraud_cases,age / K1,0,3 / K2,2,4":           "fraud_cases",
		"account,label,age / K1,smurf,3 / K2,mule,4":          "label",
		"account,reported,age / K1,2026-01-03,3 / K2,,4":      "reported",
		"account,suspect / K1,Smith / K2,Jones":               "suspect",
		"account,nov_fraud / K1,0 / K2,1":                     "nov_fraud",
		"account,status_id / K1,1 / K2,2":                     "status_id",
		"account,outcome_id / K1,10 / K2,20":                  "outcome_id",
		"account,valid / K1,0 / K2,1":                         "valid",
		"account,valid / K1,1 / K2,1":                         "valid",
		"probability,account / 0,K1 / 0.25,K2":                "probability",
		"fraud_confirmed,account / 0,K1 / 1,K2":               "fraud_confirmed",
		"account,name,address,note / K1,a,x,no / K2,c,y,":     "note",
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

		// Constant text may be a yes, a no or a status. One row does not show that it is constant.
		"account,reported / K1,yes / K2,Yes":                               "reported",
		"account,zweryfikowany / K1,tak / K2,tak":                          "zweryfikowany",
		"account,reported / K1,no / K2,no":                                 "reported",
		"account,state / K1,closed / K2,closed":                            "state",
		"account,stage / K1,Rejected / K2,Rejected":                        "stage",
		"account,decision / K1,keep / K2,keep":                             "decision",
		"account,reason / K1,mule / K2,":                                   "reason",
		"account,role / K1,victim / K2,victim":                             "role",
		"account,p" + numbered(" / K1,High (0.%d) / K2,Low (0.0%[1]d)", 3): "p",
		// Different texts are harmless only in five rows, and if none says no or is an account.
		"account,note / K1,a1 / K2,b1 / K1,c1 / K2,d1":                 "note",
		"account,note / K1,a1 / K2,b1 / K1,c1 / K2,d1 / K1,a1":         "note",
		"account,note / K1,a1 / K2,b1 / K1,c1 / K2,d1 / K1,no":         "note",
		"account,note / K1,a1 / K2,b1 / K1,c1 / K2,d1 / K1,not a mule": "note",
		"account,other / K1,a1 / K2,b1 / K1,c1 / K2,d1 / K1,K2":        "other",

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
		"account,source,reason / K2,FIU,mule / K2,fiu,mule",
		"account,Customer Name,case" + numbered(" / K2,Released Motors %d,C-%[1]d", 5),
		"account,score,security_clearance,prior_false_positives,level / K2,1,secret,2,3",
		"account,score,cash_withdrawn / K2,1,2000",
		"account,score,cleared balance,note / K2,1,12.50,not cleared / K1,0,3.00,false positive",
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
		{"account,a=b / K1,no / K2,yes", "a=b", 0, 1},

		{"account,status / K1,Removed / K2,Active", "Status=active", 0, 1},
		{"account,status / K1,New / K2,Open", "status=New, Open", 1, 1},
		{"account,status / K1,Closed / K2,\"Filed, late\"", "status=filed*", 0, 1},
		{"account,status / K2, / K1,Active", "status=Active,", 1, 1},
		{"account,delisted_on / K1,2026-01-03 / K2,n/a", "delisted_on=", 0, 1},
		{"account,cleared / K1,1 / K2,0.0", "cleared=0", 0, 1},
		{"account,score,status / K1,0.9,Cleared / K2,0.25,Open", "status=Open", 0, 0.25},
		{"account,score,status / K1,,Cleared / K1,0.9,Old / K2,0.25,Open", "status=Open", 0, 0.25},
		{"account,suspect,status / K1,0,Open / K2,1,Open", "status=Open", 0, 1},
		{"account,status,removed_on / K1,Removed,2026-01-03 / K2,Active,", "status=Active", 0, 1},
		{"K1,gone / K2,here", "column 2=here", 0, 1},
		{"K1,0,here / K2,1,here", "column 3=here", 0, 1},
		{"account,status / K1,New / K2,Open", "status=New & status=Open", 1, 1},
		{"account,status,PEP / K1,Old,no / K2,Open,yes", "status=Open", 0, 1},
		{"K1,0.5,gone / K2,0.25,here", "column 3=here", 0, 0.25},
		{"account,p,status / K1,0.9,Cleared / K2,0.25,Open", "p & status=Open", 0, 0.25},
		{"account,p,status / K1,0.9,Cleared / K2,0.25,Open", "status=Open & none", 0, 1},
		{"account,status,cleared / K1,Open,yes / K2,Open,no", "status=Open & cleared=no", 0, 1},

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
		{"account,x / K1,a / K2,b", "y=a", `"account", "x"`},
		{"account,x / K1,a / K2,b", "x=c", `"a" (1), "b" (1)`},
		{"account,x,cleared / K1,a,no / K2,a,yes", "x=a", `list.csv:3`},
		{"account,is_fraud,is_mule / K1,1,1 / K2,1,1", "", "--score-column"},
		{"account,p,x / K1,0.5,a", "x=a", `"p"`},
		{"account,confirmed,x / K1,yes,a / K2,no,a", "x=a", `list.csv:3: the columns "confirmed"`},
		{"account,p,q / K1,0.5,1", "p & q", "both"},
		{"account,x / K1,offen / K2,best\xe4tigt", "x=offen,bestätigt", "UTF-8"},
	} {
		withColumn(t, lines(c.list), c.column).wantProblem(t, c.problem)
	}
	runWith(t, Options{Map: "map.yaml", Out: "out", ScoreColumn: []string{"x"}}).wantProblem(t, "--scores")
}

// In each list, K1 is cleared. No message may advise "none", which would make it a suspect.
func TestClearedAccountsStopAList(t *testing.T) {
	for _, c := range []struct{ list, given, choice string }{
		{"account,cleared / K1,1 / K2,0", "", "cleared=0"},
		{"account,cleared / K1,1 / K2,0", "cleared", "cleared=0"},
		{"account,Cleared by bank / K1,yes / K2,no", "", "Cleared by bank=no"},
		{"account,delisted_on / K1,2026-01-03 / K2,", "", "delisted_on="},
		{"account,active,name / K1,0,Smith / K2,1,Jones", "", "active=1"},
		{"account,reason,status / K1,mule,Removed / K2,scam,Active", "", "status=Active"},
		{"account,score,whitelisted / K1,1,Y / K2,1,N", "", "whitelisted=N"},
		{"account,score,outcome / K1,0.5,False Positive / K2,1,Confirmed", "", "outcome=Confirmed"},
		{"account,score,outcome / K1,95,Closed - no further action / K2,1,Open", "", "outcome=Open"},
		{"account,p,note / K1,0.5,Removed on 3 May / K2,1,tip", "p", "p & note=tip"},
		{"account,risk_status / K1,Cleared / K2,Open", "", "risk_status=Open"},
		{"account,status / K1,Cleared / K2,Open", "status", "status=Open"},
		{"account;score;Löschdatum / K1;1;03.01.2026 / K2;1;", "", "Löschdatum="},
		{"account,suspect,Stand / K1,1,Gestrichen / K2,1,aktiv", "", "Stand=aktiv"},
		{"account,note / K2,a1 / K2,b1 / K2,c1 / K2,d1 / K1,cleared after review", "", "note=*1"},
	} {
		t.Run(c.list, func(t *testing.T) {
			column, _, _ := strings.Cut(strings.TrimPrefix(c.choice, c.given+" & "), "=")
			o := withColumn(t, lines(c.list), c.given)
			if o.wantProblem(t, column+"=VALUE"); strings.Contains(o.said(), "none") {
				t.Errorf("none is advised: %s", o.said())
			}
			withColumn(t, lines(c.list), c.choice).wantScores(t, 0, 1)
			withColumn(t, lines(c.list), "none").wantScores(t, 1, 1)
		})
	}
}

func TestChosenValueThatNoRowHas(t *testing.T) {
	o := withColumn(t, lines("account,status / K1,Escalated / K2,Open"), "status=Open,Escalted")
	if o.wantSuccess(t); !strings.Contains(o.stderr, `"Escalted"`) {
		t.Errorf("no warning of the misspelt value: %s", o.stderr)
	}
}

// An account counts if one of its rows is chosen, although another may be a later clearance.
func TestPartlyChosenAccount(t *testing.T) {
	for _, rows := range []string{"K2,0.25,Open / K2,0.9,Cleared", "K2,0.9,Cleared / K2,0.25,Open"} {
		o := withColumn(t, lines("account,score,status / "+rows), "status=Open")
		if got := positiveScores(t); got["south/K2"] != 0.25 || !strings.Contains(o.stderr, "list.csv:3") {
			t.Errorf("%s: the scores are %v, with %s", rows, got, o.said())
		}
	}
}

func TestAlikeProblemsInAListAreCounted(t *testing.T) {
	o := withColumn(t, lines("account,score"+numbered(" / K%d,%[1]d0", 25)+" / K1 / K2"), "")
	counts := regexp.MustCompile(`like it: \d+`).FindAllString(o.said(), -1)
	if !slices.Equal(counts, []string{"like it: 24", "like it: 1"}) || strings.Count(o.said(), "list.csv:") != 2 {
		t.Errorf("want two problems with their counts, got %s", o.said())
	}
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
		"constant":   "account,list\n" + strings.Repeat("K1,OFAC\n", 10_050) + "K2,other\n",
		"cleared":    "account,reason\n" + strings.Repeat("K1,tip\nK1,mule\n", 5025) + "K2,cleared\n",
		"unnamed":    "account,name,\n" + strings.Repeat("K1,a,\n", 10_050) + "K2,c,no\n",
		"no header":  strings.Repeat("K1,\n", 10_051) + "K2,no\n",
		"one column": strings.Repeat("K1\n", 10_051) + "K2,no\n",
		"verdict":    "account,suspect\n" + strings.Repeat("K1,1\n", 10_050) + "K2,No - cleared\n",
	} {
		t.Run(name, func(t *testing.T) { withColumn(t, list, "").wantProblem(t, "list.csv:10052") })
	}
}
