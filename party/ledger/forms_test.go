package ledger

import (
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"riskprop/party/partytest/long"
)

const iban, spacedIBAN = "NL91ABNA0417164300", "nl91 abna 0417 1643 00"

func readAs(reconcile bool, accounts, transactions string) (*Ledger, error) {
	rules := Rules{OwnFunds: true, Outside: true, Reconcile: reconcile}
	return readFiles(rules, "alice", banks, File{"A.csv", []byte(accounts)}, File{"T.csv", []byte(transactions)})
}

func TestSavedFormsGiveTheSameLedger(t *testing.T) {
	const accounts = "id,risk_score,own_funds\né1,0.25,1500.50\na2,1,0.00\n"
	const transactions = "id_source,bank_source,id_destination,bank_destination,amount,period,currency\n" +
		"b1,bob,é1,alice,12.345,0,EUR\né1,alice,a2,alice,9000.30,1,EUR\n"
	want, _ := readAs(false, accounts, transactions)
	for name, edits := range map[string][]string{
		"title":        {"id,", "Accounts\n\nid,", "id_source", "sep=,\n# May\nid_source"},
		"German":       {"9000", "9.000", ",", ";", ".", ","},
		"headers":      {"risk_score", "Risk Score", "own_funds", "OwnFunds", "bank_", "Bank-"},
		"numbers":      {"0.25", "25%", "1500.50", "1.5005E+03", "9000.30", "+€9 000.30", ",0.00", ",-"},
		"data frame":   {",0,EUR", ",0.0,eur", "9000.30", "9000.299999999999"},
		"totals":       {",0.00\n", ",0.00\nTotal,1.25,1500.50\n", "1,EUR\n", "1,EUR\nTotal,,,,9012.645,,\n"},
		"trailing end": {"EUR", "EUR,"},
	} {
		edit := strings.NewReplacer(edits...).Replace
		for _, reconcile := range []bool{false, true} {
			if got, err := readAs(reconcile, edit(accounts), edit(transactions)); err != nil || got.Digest() != want.Digest() {
				t.Errorf("%s, reconcile %v: %+v, %v", name, reconcile, got, err)
			}
		}
	}
}

func TestDoubtfulFilesInBothProtocols(t *testing.T) {
	const header = "id_source;bank_source;id_destination;bank_destination;amount;kind\n"
	describe := func(l *Ledger, err error) (text string) {
		if err != nil {
			return "error"
		}
		for _, e := range l.Edges {
			text += e.Source.ID + ">" + e.Destination.ID + ":" + e.Amount.String()
		}
		return text
	}
	for _, c := range []struct{ rows, old, new string }{
		{spacedIBAN + ";bob;a1;alice;5;", spacedIBAN + ">a1:5", iban + ">a1:5"},
		{"N/A;bob;a1;alice;5;", "N/A>a1:5", ">a1:5"},
		{"NOTPROVIDED;;a1;alice;5;", "error", ">a1:5"},
		{"a1;alice;N/A;bob;5;", "a1>N/A:5", ""},
		{"b1;bob;a1;alice;9.000;", "b1>a1:9", "error"},
		{"b1;bob;a1;alice;5;\"x\nb1;bob;a1;alice;7;y\"", "b1>a1:5", "error"},
		{"a2;alice.;a1;alice;5;", ">a1:5", "error"},
		{"b1;ｂｏｂ;a1;alice;5;", ">a1:5", "error"},
		{"a2;alcie;a1;alice;5;", ">a1:5", ">a1:5"},
	} {
		old, err := readAs(false, goodAccounts, header+c.rows)
		warnsOnLine2 := err == nil && len(old.Warnings) == 1 && old.Warnings[0][:8] == "T.csv:2:"
		if got := describe(old, err); got != c.old || (err == nil && !warnsOnLine2) {
			t.Errorf("protocol 4, %q: %s, %+v", c.rows, got, old)
		}
		if got := describe(readAs(true, goodAccounts, header+c.rows)); got != c.new {
			t.Errorf("protocol 5, %q: %s", c.rows, got)
		}
	}
}

func TestProtocol4KeepsIDsAsTheyAre(t *testing.T) {
	l := mustRead(t, "id,risk_score,Own Funds\n'x\\u{41},0,5\nTotal,0,5\n"+strings.Repeat(",", 2<<20), goodHeader)
	if want := []Account{{ID: `'x\u{41}`}, {ID: "Total"}}; !slices.Equal(l.Accounts, want) || l.Counts.OwnFunds != 0 {
		t.Errorf("%+v", l)
	}
	want := []Score{{ID: "Total", Initial: 1}, {ID: "x;=1\u202e"}}
	if got, err := ParseScores(File{Data: FormatScores(want)}); err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestNormalizeID(t *testing.T) {
	for _, id := range []string{iban, spacedIBAN, strings.ToLower(iban), "IBAN " + iban,
		"iban: " + spacedIBAN, "NL91-ABNA-0417-1643-00"} {
		if got := NormalizeID(id); got != iban {
			t.Errorf("%q: %q", id, got)
		}
	}
	for _, id := range []string{"NL-ALICE-0017", "be12f0a9c3d4e5b6", "NL00-alice-000000017",
		"aZ09kLmNoPqRsTuVwXyZ", "0012 3456 7890 1234"} {
		if got := NormalizeID(id); got != id {
			t.Errorf("%q: %q", id, got)
		}
	}
}

func TestReadLabels(t *testing.T) {
	const text = "Cases\nID;Label\nIBAN " + iban + ";WAHR\nb;FALSCH\nc;false positive\nd;pending\ne;smurfing\nf;Reported\n"
	for reconcile, id := range map[bool]string{false: spacedIBAN, true: iban} {
		l, _ := readAs(reconcile, "id,risk_score\n"+spacedIBAN+",0\n", goodHeader)
		got, err := readLabels(l, File{"L.csv", []byte(text)})
		if err != nil || !maps.Equal(got.ByID, map[string]string{id: "WAHR", "e": "smurfing", "f": Reported}) ||
			len(got.Warnings) != 2 || !strings.Contains(got.Warnings[1].Detail, "smurfing") {
			t.Errorf("%+v, %v", got, err)
		}
	}
}

func TestLargeInputsTakeLittleMemory(t *testing.T) {
	long.Gate(t)
	for _, unit := range []string{"x", ",", "x,", "\n"} {
		for _, reconcile := range []bool{false, true} {
			text := goodHeader + strings.Repeat(unit, 3<<20)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := readAs(reconcile, goodAccounts, text)
			runtime.ReadMemStats(&after)
			empty := unit == "\n" || (unit == "," && !reconcile)
			if size := after.TotalAlloc - before.TotalAlloc; size > 40<<20 || (err == nil) != empty {
				t.Errorf("%q, reconcile %v: %d bytes, %v", unit, reconcile, size, err)
			}
		}
	}
}
