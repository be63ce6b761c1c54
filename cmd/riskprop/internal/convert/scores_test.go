package convert_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"riskprop/party/config"
	"riskprop/party/ledger/ledgertest"
)

// pooledPayments has a cash deposit, the id 7 at two banks, and an account at a fourth, small bank.
const pooledPayments = header + `,,K1,north,9000,2026-10-01
K1,north,K2,south,8800,2026-10-01
K2,south,mallory,west,8700,2026-10-01
7,north,7,south,10,2026-10-01
NL91ABNA0417164300,west,K4,tiny,10,2026-10-01
`

// withScores converts pooledPayments and any further tables, with list as the file of --scores.
func withScores(t *testing.T, mapping, bank, list string, tables ...string) outcome {
	t.Helper()
	return runWith(t, writeScores(t, mapping, bank, list, tables...))
}

// writeScores writes the files of withScores into a new working directory, and returns its options.
func writeScores(t *testing.T, mapping, bank, list string, tables ...string) Options {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "map.yaml", mapping)
	write(t, "payments.csv", pooledPayments)
	write(t, "list.csv", list)
	options := Options{Map: "map.yaml", Out: "out", Bank: config.Name(bank), Banks: 3, Scores: []string{"list.csv"},
		Files: []string{"payments.csv"}}
	options.JSON = true
	for _, text := range tables {
		write(t, "customers.csv", text)
		options.Files = append(options.Files, "customers.csv")
	}
	return options
}

// positiveScores reads all written folders as a party does, and returns the initial scores above 0
// by "bank/id".
func positiveScores(t *testing.T) map[string]float64 {
	t.Helper()
	entries, err := os.ReadDir("out")
	if err != nil {
		t.Fatal(err)
	}
	var banks []string
	for _, entry := range entries {
		banks = append(banks, entry.Name())
	}
	scores := make(map[string]float64)
	for _, bank := range banks {
		files, err := config.ReadBank(filepath.Join("out", bank))
		if err != nil {
			t.Fatal(err)
		}
		l, err := files.Read(ledgertest.Rules(), bank, banks)
		if err != nil || l.Counts.Unscored > 0 {
			t.Fatalf("%s: %v, or an account has no score", bank, err)
		}
		for _, a := range l.Accounts {
			if a.Score > 0 {
				scores[bank+"/"+a.ID] = a.Score
			}
		}
	}
	return scores
}

func TestScoreLists(t *testing.T) {
	type scores = map[string]float64
	for _, c := range []struct {
		list    string
		want    scores
		ids     int
		warning string
	}{
		{"K2", scores{"south/K2": 1}, 1, ""},
		{"account\nK2\n\nk2\nK1\n", scores{"south/K2": 1, "north/K1": 1}, 2, ""},
		{"suspects\r\nK2\r\n", scores{"south/K2": 1}, 1, ""},
		{"mallory\nK2\n", scores{"west/mallory": 1, "south/K2": 1}, 2, ""},
		{"nl91 abna 0417 1643 00\n", scores{"west/NL91ABNA0417164300": 1}, 1, ""},
		{"K2,0.25\nK1,0\nK2,0.250\n", scores{"south/K2": 0.25}, 2, ""},
		{"K2,0.25,\nK1,1,\n", scores{"south/K2": 0.25, "north/K1": 1}, 2, ""},
		{"K2;0,25\nK1;1\n", scores{"south/K2": 0.25, "north/K1": 1}, 2, ""},
		{"Risk Score,Name,IBAN\n25 %,Smith,K2\n", scores{"south/K2": 0.25}, 1, ""},
		{"id,suspect\nK2,1\nK1,0\n", scores{"south/K2": 1}, 2, ""},
		{"id,account_age,score\nK2,7,1\n", scores{"south/K2": 1}, 1, ""},
		{"malory\nK2\n", scores{"south/K2": 1}, 1, `"malory"`},
		{"nr,suspect,score\n7,K2,1\n", scores{"south/K2": 1}, 1, ""},
		{",id,account_no,risk_level,score\n0,7,K2,High,0.25\n", scores{"south/K2": 0.25}, 1, ""},
		{"account,bank,score\n7,south,0.5\n7,north,0.25\nK1,,1\n",
			scores{"south/7": 0.5, "north/7": 0.25, "north/K1": 1}, 3, ""},
		{"south,7\n", scores{"south/7": 1}, 1, ""},
		{"7,north,0.5\n", scores{"north/7": 0.5}, 1, ""},
		{"ACCT-9\nK2\nacct-9\n", scores{"south/K2": 1}, 2, `list.csv:1 ("ACCT-9")`},
		{"account,bank\nK2,south\nK1,south\n", scores{"south/K2": 1}, 2, `list.csv:3 ("K1" at "south")`},
		{"K2\nK4\n", scores{"south/K2": 1}, 2, `list.csv:2 ("K4" at "tiny")`},

		// A column that marks the suspects is read, wherever it is and however it is spelled.
		{"account,is_fraud,opened\nK2,1,2026-08-01\nK1,0,2019-03-12\n", scores{"south/K2": 1}, 2, ""},
		{"isSAR,node,balance\n0,K1,5\n1,K2,7\n", scores{"south/K2": 1}, 2, `the ids under "node"`},
		{"id,suspect,name\nK1,,Smith\nK2,x,Jones\n", scores{"south/K2": 1}, 2, ""},
		{"account,is_mule\nK1,FALSE\nK2,TRUE\n", scores{"south/K2": 1}, 2, ""},
		{"account,label,age\nK1,normal,3\nK2,fraud,4\n", scores{"south/K2": 1}, 2, ""},
		{",id,label,has_label\n5,K1,,False\n3,K2,1.0,True\n", scores{"south/K2": 1}, 2, ""},
		{"account,label,age\nK1,,3\nK2,mule,4\n", scores{"south/K2": 1}, 2, ""},
		{"account,suspect,sar_filed\nK1,yes,no\nK2,yes,yes\n", scores{"north/K1": 1, "south/K2": 1}, 2, ""},
		{"account,fraud\nK1,0\nK2,0.25\n", scores{"south/K2": 0.25}, 2, ""},
		{"account,is_fraud,age\n" + strings.Repeat("K2,1,3\n", 20_000) + "K1,0,4\n", scores{"south/K2": 1}, 2, ""},

		// Scores outrank a verdict.
		{"account,is_fraud,fraud_risk\nK1,0,0.25\n", scores{"north/K1": 0.25}, 1, ""},
		{"account,initial_score,is_fraud\nK1,1,0\nK2,0,1\n", scores{"north/K1": 1}, 2, ""},
		{"account,is_fraud,score\nK1,0,0.25\n", scores{"north/K1": 0.25}, 1, ""},
	} {
		o := withScores(t, plainMap, "", c.list)
		if o.err != nil {
			t.Errorf("%.99q: %v", c.list, o.err)
			continue
		}
		if got := positiveScores(t); !maps.Equal(got, c.want) {
			t.Errorf("%.99q gives %v, want %v", c.list, got, c.want)
		}
		var summary struct{ Scores struct{ IDs, Matched int } }
		if err := json.Unmarshal([]byte(o.stdout), &summary); err != nil {
			t.Fatal(err)
		}
		matched := c.ids
		if strings.HasPrefix(c.warning, "list.csv") {
			matched--
		}
		if got := summary.Scores; got.IDs != c.ids || got.Matched != matched {
			t.Errorf("%q: the summary has %+v, want %d of %d", c.list, got, matched, c.ids)
		}
		if strings.Contains(o.stderr, "warning") != (c.warning != "") || !strings.Contains(o.stderr, c.warning) {
			t.Errorf("%q: want the warning %q, got\n%s", c.list, c.warning, o.stderr)
		}
	}
}

// Each error names the line. runWith checks that nothing is written.
func TestRefusedScoreLists(t *testing.T) {
	for list, want := range map[string]string{
		"":                           "list.csv: ",
		"account\n":                  "list.csv:1: ",
		"K1,0.5\nK2,95\n":            "list.csv:2: ",
		"K1,-0.5\n":                  "list.csv:1: ",
		"K1,NaN\n":                   "list.csv:1: ",
		"K1,High\n":                  "list.csv:1: ",
		"account,risk\nK1,High\n":    "list.csv:2: ",
		"account,active\nK1,false\n": `"active"`,
		"account,is_mule,age\nK1,0,3\nK2,pending,4\n":         `"is_mule", "age"`,
		"account,score\nK1,0\nK1,1\n":                         `list.csv:3: column "score": line 2 `,
		"account,fraud\nK1,0\nK1,1\nK2,0.5\n":                 `list.csv:3 ("K1"): the column "fraud"`,
		"account,risk\nK2,0.5\nK1,0\nK1,1\n":                  `list.csv:4: column "risk": line 3 `,
		"account,not_fraud,age\nK1,0,3\nK2,1,4\n":             `list.csv:1: the column "not_fraud"`,
		"account,is_fraud,is_mule\nK1,0,1\nK2,1,0\n":          `"is_fraud" and "is_mule"`,
		"account,score\nK1,0.5\nK2,\n":                        "list.csv:3: ",
		"account,score\n,0.5\n":                               "list.csv:2: ",
		"K1,0.5\nK2,1\nk1,0.6\n":                              `list.csv:3: column "column 2": line 1 `,
		"K1,0.5\nK9,1\nK9,0\n":                                "list.csv:3: ",
		"K1\n7\n":                                             "list.csv:2: ",
		"K1\n4.1E+17\n":                                       "list.csv:2: ",
		"K8\nK9\n":                                            `list.csv:1 ("K8")`,
		"nr,customer,score\n1,K8,1\n":                         `the column "nr"`,
		"account,not_fraud\nK1,1\nK2,0\n":                     `list.csv:1: the column "not_fraud"`,
		"account,suspect,high_risk\nK1,1,0\nK2,0,1\n":         `"suspect" and "high_risk"`,
		"account,age,suspect\nK1,3,✓\nK2,4,\n":                `"age", "suspect"`,
		"account,age,is_fraud\nK1,3,Yes\nK2,4,No - cleared\n": `the column "is_fraud"`,
		"not_fraud,customer\n0,K1\n1,K2\n":                    `list.csv:1: the column "not_fraud"`,
		"account,fraud_free\nK1,1\nK2,0\n":                    `list.csv:1: the columns "fraud_free"`,
		"account,suspect,high_risk\nK1,1,0\nK2,1,1\n":         `"suspect" and "high_risk"`,
		"account,flagged,is_fraud\nK1,1,0\nK2,1,1\n":          `"flagged" and "is_fraud"`,
		"account,suspect\nK1,yes\nK2,✗\n":                     `"suspect"`,
		"account,label\n" + strings.Repeat("K1,\n", 20_000):   `the column "label" is empty`,
		"K4\n":                               "--banks",
		"K1,K2,mallory\n":                    "list.csv:1: ",
		"score\n0.5\n":                       "list.csv:",
		"account,old_score,new_score\n7,0,1": "list.csv:1: ",
	} {
		if o := withScores(t, plainMap, "", list); o.err == nil || !strings.Contains(o.err.Error(), want) {
			t.Errorf("%.99q: %v, want %q", list, o.err, want)
		}
	}
}

// The accounts are numbered from 1, so a row number can be mistaken for one.
func TestRowNumbersInScoreLists(t *testing.T) {
	for _, c := range []struct {
		list    string
		want    string // accounts.csv without the accounts that start at 0; empty if the list is refused
		message string // in the error, or else in a warning
	}{
		{"id,customer_id,risk_score\n1,7,0.9\n2,9,0.7\n", "", `"id" and "customer_id"`},
		{"#,wallet\n1,7\n2,9\n", "", `"#" and "wallet"`},
		{"case,client\n1,7\n", "", `"case" and "client"`},
		{"id,customer,score\n2,7,1\n1,9,1\n", "", `"id" and "customer"`},
		{"id,customer\n1,7\n7,9\n", "", `"id" and "customer"`},
		{"index,node,score\n2,7,1\n7,9,1\n", "", `"index" and "node"`},
		{"id,suspect\n7,2\n9,1\n", "", `"suspect" and "id"`},
		{"id,num_accounts,score\n7,1,1\n9,2,1\n", "", `"num_accounts" and "id"`},
		{"id,,score\n1,7,1\n2,9,1\n", "1,1 2,1", `the ids under "id"`},
		{"nr,wallet\n1,7\n2,9\n", "", `"nr" and "wallet"`},
		{"number,rank,score\n7,1,1\n9,2,1\n", "7,1 9,1", `the ids under "number"`},
		{"id,holder\n1,Acme\n2,9\n", "", `"id" and "holder"`},
		{"id,holder,score\n1,ACME LTD,1\n2,Birch,1\n", "1,1 2,1", `the ids under "id"`},
		{"id,age,score\n1,7,1\n2,9,1\n", "1,1 2,1", `the ids under "id"`},
		{"id,customer_id,score\n9,1,1\n7,2,1\n", "7,1 9,1", `"customer_id" matches accounts too`},
		{"id,customer_id,score\n1,1,1\n2,2,1\n", "1,1 2,1", `the ids under "id"`},
		{"alert_id,holder,probability\n501,Acme,0.5\n", "", `"probability"`},
		{"alert_id,holder,score\n501,Acme,0.5\n", "Acme,0.5", `the ids under "holder"`},
		{"id,customer_no\n501,7\n577,9\n", "7,1 9,1", `the ids under "customer_no"`},
		{"id,account_number\n1,7\n2,9\n", "7,1 9,1", ""},
		{"index,account\n0,7\n1,9\n", "7,1 9,1", ""},
		{"account,case_no\n7,501\n", "7,1", ""},
		{"id,score\n1,0.5\n2,1\n", "1,0.5 2,1", ""},
		{"id\n1\n2\n", "1,1 2,1", ""},
	} {
		t.Chdir(t.TempDir())
		write(t, "map.yaml", "version: 1\ntransactions: {source: from, destination: to, amount: amount}\n")
		write(t, "t.csv", "from,to,amount\n1,2,5\n7,9,5\n9,Acme,5\n")
		write(t, "list.csv", c.list)
		o := runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Scores: []string{"list.csv"},
			Files: []string{"t.csv"}})
		if c.want == "" {
			o.wantProblem(t, c.message)
			continue
		}
		o.wantSuccess(t)
		var got []string
		for id, score := range positiveScores(t) {
			got = append(got, fmt.Sprint(strings.TrimPrefix(id, "a/"), ",", score))
		}
		slices.Sort(got)
		warned := strings.Contains(o.stderr, "warning")
		if strings.Join(got, " ") != c.want || warned != (c.message != "") || !strings.Contains(o.stderr, c.message) {
			t.Errorf("%q gives %q, want %s and the warning %q:\n%s", c.list, got, c.want, c.message, o.stderr)
		}
	}
}

// With --bank, an id that another bank uses too needs no bank column.
func TestScoreListOfOneBank(t *testing.T) {
	o := withScores(t, plainMap, "south", "7\nK1\n")
	o.wantSuccess(t)
	wantFile(t, "south/accounts.csv", "id,risk_score\nK2,0\n7,1\n")
	if !strings.Contains(o.stderr, `list.csv:2 ("K1")`) {
		t.Errorf("no warning about another bank's account:\n%s", o.stderr)
	}
}

// The list overrides a customer list, which then need not be complete.
func TestScoreListWithCustomers(t *testing.T) {
	mapping := plainMap + "accounts: {id: id, bank: bank, score: score}\n"
	withScores(t, mapping, "", "K1,0\nmallory,0.75\n", "id,bank,score\nK1,north,0.25\nK2,south,0.5\n").wantSuccess(t)
	want := map[string]float64{"south/K2": 0.5, "west/mallory": 0.75}
	if got := positiveScores(t); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// FuzzScoreList checks that a list either gives folders that a party reads, or is refused with
// printable messages of bounded length.
func FuzzScoreList(f *testing.F) {
	f.Fuzz(func(t *testing.T, list string) {
		o := withScores(t, plainMap, "", list)
		if o.err == nil {
			positiveScores(t)
		} else if said := o.stderr + o.err.Error(); len(said) > 30_000 || strings.ContainsAny(said, "\x1b\x00\r") {
			t.Errorf("%q", said)
		}
	})
}
