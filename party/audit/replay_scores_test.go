package audit

import (
	"slices"
	"strings"
	"testing"

	"riskprop/party/analysis"
	"riskprop/party/ledger"
	"riskprop/party/ledger/ledgertest"
	"riskprop/schema"
)

// A scores file is compared account by account, ignoring row order and extra columns.
func TestScoresDifference(t *testing.T) {
	gave := []ledger.Score{{ID: "=a", Initial: 0.5, Final: 0.25}, {ID: "b", Initial: 0.5, Withheld: true}}
	const header = "rank,id,initial_score,risk_score\n"
	for text, want := range map[string]string{
		header + "2,b,0.5,\n1,'=a,0.5,0.25\n":            "",
		header + "2,b,0.5,\n1,'=a,0.5,0.26\n":            `S.csv:3: found "'=a,0.500000000000,0.260000000000", but the session gave "'=a,0.500000000000,0.250000000000"`,
		header + "2,b,0.5,0.1\n1,'=a,0.5,0.25\n":         `S.csv:2: found "b,0.500000000000,0.100000000000", but the session gave "b,0.500000000000,"`,
		header + "1,c,0.5,0.25\n":                        `S.csv:2: the session gave no such line: "c,0.500000000000,0.250000000000"`,
		header + "1,'=a,0.5,0.25\n":                      `S.csv is missing 1 of 2 accounts. For the first, the session gave "b,0.500000000000,"`,
		header + "1,b,0.5,\n2,b,0.5,\n":                  `S.csv:3: column id: duplicate account "b", first seen on line 2`,
		"id,initial_score,risk_score\nb,0.5,,1\n":        `S.csv:2: the line has 4 fields, the header has 3: quote any field that contains the delimiter`,
		header + "2,b,0.5,\n1,'=a,0.5,0.2500000000001\n": `S.csv:3: a score has more than 12 decimals, but the session gave "'=a,0.500000000000,0.250000000000"`,
	} {
		if got := scoresDifference(ledger.File{Name: "S.csv", Data: []byte(text)}, gave); got != want {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
}

// Columns derived from the scores and the bank's data must have the right values, even if a
// spreadsheet has reformatted them.
func TestReasonsDifference(t *testing.T) {
	l, err := ledgertest.Read(ledger.Rules{}, "alice", []string{"alice", "bob"},
		ledger.File{Data: []byte("id,risk_score\n=a,0.125\nb,0.5\nc,0.5\n")},
		ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\nx,bob,=a,alice,3\nb,alice,=a,alice,1\n")})
	if err != nil {
		t.Fatal(err)
	}
	gave := []ledger.Score{{ID: "=a", Initial: 0.125, Final: 0.25}, {ID: "b", Initial: 0.5, Final: 0.5}, {ID: "c", Initial: 0.5, Withheld: true}}
	accounts := accountsOf(l, gave, ledger.Agreed, ledger.Agreed)
	right := string(scoresCSV(accounts))
	for from, to := range map[string]string{
		"":                              "",
		",50.00,":                       ",50,",
		"0.250000000000,0.125000000000": "0.250000000000,0.125000000010",
		",2,3,":                         ",1,3,",
		",3,0.00":                       ",2,0.00",
		"0.062500000000":                "0.0625",
		",0.062500000000":               ",0.07",
		",1,bob":                        ",2,bob",
		",bob":                          ",alice",
		",new":                          ",known",
	} {
		if !strings.Contains(right, from) {
			t.Fatalf("%q is not in %s", from, right)
		}
		got, _ := reasonsDifference(ledger.File{Name: "S.csv", Data: []byte(strings.Replace(right, from, to, 1))}, accounts)
		same := from == "" || to == ",50," || to == "0.0625"
		reportsRow := strings.HasPrefix(got, "S.csv:3: the scores match, but ")
		if same != (got == "") || (!same && !reportsRow) {
			t.Errorf("%q in place of %q: %s in %s", to, from, got, right)
		}
	}
	german := "October\n" + strings.NewReplacer(",", ";", ".", ",", "_", " ").Replace(right) + "Summe;1,125;;;;;;;;;;;;\n"
	for text, holds := range map[string]bool{german: true, strings.Replace(german, ";2;3;", ";1;3;", 1): false} {
		file := ledger.File{Data: []byte(text)}
		if got, others := reasonsDifference(file, accounts); (got == "") != holds || others != nil || scoresDifference(file, gave) != "" {
			t.Errorf("%s: %q, not checked %q", text, got, others)
		}
	}
	if got, _ := reasonsDifference(ledger.File{Data: []byte("risk_score,initial_score,id\n0.25,0.125,=a\n")}, accounts); got != "" {
		t.Error(got)
	}
	if got, _ := reasonsDifference(ledger.File{Name: "S.csv", Data: []byte("id,rank,rank\n=a,2,1\n")}, accounts); got != `S.csv:2: the scores match, but rank is "1" where "2" follows from them` {
		t.Errorf("a second column with the same name: %s", got)
	}
	if got, others := reasonsDifference(ledger.File{Data: []byte("id,rank,\x1bnote\n=a,2,drugs\n")}, accounts); got != "" || !slices.Equal(others, []string{`"\x1bnote"`}) {
		t.Errorf("%s, and not checked: %q", got, others)
	}
}

// TestResaved checks the detection of scores files saved by a spreadsheet, which can explain a
// mismatch.
func TestResaved(t *testing.T) {
	for text, want := range map[string]bool{
		"id,initial_score,risk_score\na,0.500000000000,0.250000000000\n":     false,
		"id,initial_score,risk_score\r\na,0.500000000000,0.250000000000\r\n": false,
		"id,initial_score,risk_score\na,0.123456789,0.25\n":                  true,
		"id;initial_score;risk_score\na;0,123456789012;0,25\n":               true,
		"": false,
	} {
		if got := isResaved(ledger.File{Data: []byte(text)}); got != want {
			t.Errorf("%q: %t", text, got)
		}
	}
}

// The report tells a bank how many transactions the session's rules excluded and how many scores
// they withheld.
func TestReportCountsExclusions(t *testing.T) {
	s := &Session{Bank: &Bank{Party: "alice", Withheld: 2, opened: true, Peers: []Peer{{Peer: "bob", Agreed: 3, LeftOut: 4}}}}
	text := strings.Join(s.exclusions(), "\n")
	for _, want := range []string{"Transactions with bob: 3 counted.", " 4 of kinds that the session excludes.", "fewer foreign sources than min_sources: 2."} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
}

// The columns that explain a score must omit exactly the incoming payments that the session
// dropped.
func TestReasonsWithDroppedIncome(t *testing.T) {
	l, err := ledgertest.Read(ledgertest.Rules(), "alice", []string{"alice", "bob"},
		ledger.File{Data: []byte("id,risk_score\na,0.5\nb,0.5\n")},
		ledger.File{Data: []byte("id_source,bank_source,id_destination,bank_destination,amount\nx,bob,a,alice,1\nx,bob,b,alice,1\n")})
	if err != nil {
		t.Fatal(err)
	}
	scores := []ledger.Score{{ID: "a", Initial: 0.5, Final: 0.5}, {ID: "b", Initial: 0.5, Final: 0.5}}
	due := accountsOf(l, scores, ledger.Unlisted, ledger.Agreed)
	for claimed, holds := range map[[2]ledger.Status]bool{
		{ledger.Unlisted, ledger.Agreed}: true, {ledger.Agreed, ledger.Agreed}: false, {ledger.Agreed, ledger.Unlisted}: false,
	} {
		file := ledger.File{Data: scoresCSV(accountsOf(l, scores, claimed[:]...))}
		if difference, _ := reasonsDifference(file, due); (difference == "") != holds {
			t.Errorf("with %v: %q", claimed, difference)
		}
	}
}

// accountsOf returns the ranked accounts after one iteration, given the status of each edge.
func accountsOf(l *ledger.Ledger, scores []ledger.Score, status ...ledger.Status) []analysis.Account {
	m := schema.PropagateManifest{Delta: []uint64{1}, WeightBits: 1, Periods: 1}
	return analysis.Joint(m, nil, l, ledger.Matching{Status: status}, scores).Accounts
}

// scoresCSV formats accounts as scores.csv. Their IDs must not need quoting.
func scoresCSV(accounts []analysis.Account) []byte {
	text := strings.Join(analysis.Columns(), ",") + "\n"
	for _, a := range accounts {
		text += strings.Join(a.Row(), ",") + "\n"
	}
	return []byte(text)
}
