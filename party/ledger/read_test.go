package ledger

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/tabular"
)

var (
	banks        = []string{"alice", "bob", "charlie"}
	goodAccounts = "id,risk_score\na1,0.1\na2,0.9\n"
	goodHeader   = "id_source,bank_source,id_destination,bank_destination,amount,period\n"
)

func read(accounts, transactions string) (*Ledger, error) {
	return readFiles(Rules{}, "alice", banks, File{"A.csv", []byte(accounts)}, File{"T.csv", []byte(transactions)})
}

func mustRead(t interface{ Fatalf(string, ...any) }, accounts, transactions string) *Ledger {
	l, err := read(accounts, transactions)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return l
}

func money(t interface{ Fatalf(string, ...any) }, s string) fixed.Amount {
	a, err := fixed.ParseAmount(s)
	if err != nil {
		t.Fatalf("%v", err)
	}
	return a
}

func TestReadAddsUpAndSorts(t *testing.T) {
	l := mustRead(t, "id,risk_score\nz,1\na,0.25\nm,1e-3\n", goodHeader+
		"z,alice,a,alice,1.5,1\n"+
		"x,bob,a,alice,10,0\n"+
		"z,alice,a,alice,0.0001,1\n"+ // merged with the first row
		"a,bob,a,alice,10,0\n"+ // an account of another bank with the same id
		"a,alice,a,alice,3,0\n"+ // a payment from an account to itself
		"m,alice,q,charlie,7,0\n")
	accounts := []Account{{ID: "a", Score: 0.25}, {ID: "m", Score: 0.001}, {ID: "z", Score: 1}}
	if !slices.Equal(l.Accounts, accounts) {
		t.Errorf("accounts %v, want %v", l.Accounts, accounts)
	}
	a := Endpoint{"alice", "a"}
	want := []Edge{
		{0, a, a, money(t, "3"), false},
		{0, Endpoint{"bob", "a"}, a, money(t, "10"), false},
		{0, Endpoint{"bob", "x"}, a, money(t, "10"), false},
		{0, Endpoint{"alice", "m"}, Endpoint{"charlie", "q"}, money(t, "7"), false},
		{1, Endpoint{"alice", "z"}, a, money(t, "1.5001"), false},
	}
	if !slices.Equal(l.Edges, want) {
		t.Errorf("edges\n%v, want\n%v", l.Edges, want)
	}
	if l.Bank != "alice" || l.Periods() != 2 || len(l.Warnings) != 0 {
		t.Errorf("bank %s, %d periods, warnings %q", l.Bank, l.Periods(), l.Warnings)
	}
}

func TestEncodingsOfTheSameFilesAreEqual(t *testing.T) {
	want := mustRead(t, goodAccounts, goodHeader+"a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n")
	for what, files := range map[string][2]string{
		"no period column": {goodAccounts, "id_source,bank_source,id_destination,bank_destination,amount\na1,alice,a2,alice,5\nb1,bob,a1,alice,2.5\n"},
		"columns in another order": {"risk_score,id\n0.1,a1\n0.9,a2\n",
			"amount,id_destination,bank_destination,period,id_source,bank_source\n5,a2,alice,0,a1,alice\n2.5,a1,alice,0,b1,bob\n"},
		"rows in another order": {"id,risk_score\na2,0.9\na1,0.1\n",
			goodHeader + "b1,bob,a1,alice,2.50,0\na1,alice,a2,alice,5,0\n"},
		"split amounts": {goodAccounts,
			goodHeader + "a1,alice,a2,alice,4,0\nb1,bob,a1,alice,2.50,0\na1,alice,a2,alice,1,0\n"},
		"CRLF": {strings.ReplaceAll(goodAccounts, "\n", "\r\n"),
			strings.ReplaceAll(goodHeader+"a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n", "\n", "\r\n")},
		"CR": {strings.ReplaceAll(goodAccounts, "\n", "\r"),
			strings.ReplaceAll(goodHeader+"a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n", "\n", "\r")},
		"semicolons and tabs": {"\n" + strings.ReplaceAll(goodAccounts, ",", ";"),
			strings.ReplaceAll(goodHeader+"a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n", ",", "\t")},
		"upper case": {"ID,Risk_Score\na1,0.1\na2,0.9\n",
			strings.ToUpper(goodHeader) + "a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n"},
		"spaces": {"id, risk_score\n a1, \"0.1\"\na2\u00a0,0.9 \n",
			goodHeader + "a1,alice ,a2 ,alice, 5,0\n b1,bob,a1,alice,2.50 ,0\n"},
		"rows without values": {",,\nid,risk_score\na1,0.1\n   \n,\na2,0.9\n , \n,,,\n",
			goodHeader + "a1,alice,a2,alice,5,0\n,,,,,\nb1,bob,a1,alice,2.50,0\n,,,,,\n"},
		"byte order mark": {"\ufeff" + goodAccounts,
			"\ufeff" + goodHeader + "a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n"},
		"quotes": {"\"id\",\"risk_score\"\n\"a1\",\"0.10\"\n\"a2\",0.9\n",
			goodHeader + "\"a1\",\"alice\",a2,alice,\"5\",\"0\"\nb1,bob,a1,alice,2.50,0\n"},
		"no newline at the end": {strings.TrimSuffix(goodAccounts, "\n"),
			goodHeader + "a1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0"},
		"blank lines": {"id,risk_score\n\na1,0.1\n\na2,0.9\n\n",
			goodHeader + "\na1,alice,a2,alice,5,0\nb1,bob,a1,alice,2.50,0\n"},
	} {
		got := mustRead(t, files[0], files[1])
		if !slices.Equal(got.Accounts, want.Accounts) || !slices.Equal(got.Edges, want.Edges) ||
			got.Digest() != want.Digest() {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
		if len(got.Warnings) != 0 {
			t.Errorf("%s: warnings %q", what, got.Warnings)
		}
	}
}

func TestQuotedCommasAndQuotesInIds(t *testing.T) {
	l := mustRead(t, "id,risk_score\n\"a,1\",0.1\n\"a \"\"2\"\"\",0.2\n",
		goodHeader+"\"a,1\",alice,\"a \"\"2\"\"\",alice,1,0\n")
	if l.Accounts[0].ID != `a "2"` || l.Accounts[1].ID != "a,1" || l.Edges[0].Source.ID != "a,1" ||
		l.Edges[0].Destination.ID != `a "2"` {
		t.Errorf("%+v", l)
	}
}

func TestFilesWithOnlyAHeader(t *testing.T) {
	l := mustRead(t, "id,risk_score\n", goodHeader)
	if len(l.Accounts) != 0 || len(l.Edges) != 0 || l.Periods() != 1 {
		t.Errorf("%+v", l)
	}
}

func TestIdsAreLimitedInCharactersNotBytes(t *testing.T) {
	id := strings.Repeat("é", MaxID)
	if l := mustRead(t, "id,risk_score\n"+id+",0\n", goodHeader); l.Accounts[0].ID != id {
		t.Errorf("%+v", l.Accounts)
	}
}

func TestAmountsBeyondOneTransactionsLimitAreAddedUp(t *testing.T) {
	row := "b,bob,a1,alice,9223372036854775808,9999\n"
	l := mustRead(t, goodAccounts, goodHeader+row+row)
	if got := l.Edges[0].Amount.String(); got != "18446744073709551616" {
		t.Errorf("amount %s", got)
	}
	if l.Periods() != 10000 {
		t.Errorf("%d periods", l.Periods())
	}
}

func TestWarnings(t *testing.T) {
	l := mustRead(t, "name,id,risk_score,since\nx,a1,0.1,2001\n", "note,"+goodHeader+
		"n,ghost,alice,b1,bob,1,0\n"+ // skipped: the payer has no score, and bob omits it too
		"n,a1,alice,b1,bob,1,0\n"+
		"n,ghost,alice,a1,alice,1,0\n"+
		"n,spook,alice,a1,alice,1,3\n")
	want := []string{
		`A.csv: columns ignored: "name", "since"`,
		`T.csv: columns ignored: "note"`,
		`T.csv: transactions skipped because the payer has no score in the accounts file: 3 (payers: 2), the first "ghost" on line 2`,
	}
	if !slices.Equal(l.Warnings, want) {
		t.Errorf("warnings\n%s\nwant\n%s", strings.Join(l.Warnings, "\n"), strings.Join(want, "\n"))
	}
	if len(l.Edges) != 1 || l.Edges[0].Source.ID != "a1" || l.Periods() != 1 {
		t.Errorf("edges %v", l.Edges)
	}
}

func TestManyUnknownColumnsMakeOneShortWarning(t *testing.T) {
	header := "id,risk_score"
	for i := range 500 {
		header += fmt.Sprintf(",column%d", i)
	}
	l := mustRead(t, header+"\n", goodHeader)
	if len(l.Warnings) != 1 || len(l.Warnings[0]) > 300 || !strings.HasSuffix(l.Warnings[0], "and 480 more") {
		t.Errorf("warnings %q", l.Warnings)
	}
}

func TestErrorsInAccounts(t *testing.T) {
	long := strings.Repeat("x", 101)
	for _, c := range []struct{ what, file, want string }{
		{"empty", "", `A.csv: the file is empty: expected a header line with the columns id,risk_score`},
		{"only a mark", "\ufeff", `A.csv: the file is empty: expected a header line with the columns id,risk_score`},
		{"missing column", "id,score\n", `A.csv:1: column risk_score is missing: the header has "id", "score"`},
		{"column after blank lines", "\n\nid,x\n", `A.csv:3: column risk_score is missing: the header has "id", "x"`},
		{"double column", "id,risk_score,id\n", `A.csv:1: duplicate column id: remove one`},
		{"too few fields", "id,risk_score\na\n",
			`A.csv:2: the line has 1 field, the header has 2: complete it, or remove it if it is not data`},
		{"too many fields", "id,risk_score\na,0.5\nb,0.5,\n", `A.csv:3: the line has 3 fields, the header has 2: quote any field that contains the delimiter`},
		{"stray quote", "id,risk_score\na\"b,1\n",
			`A.csv:2: a quote within a field: put the field in quotes and double the quotes inside`},
		{"open quote", "id,risk_score\n\"a,1\nb,1\n",
			`A.csv:2: unterminated quoted field: add a closing quote just before the delimiter or the end of the line`},
		{"text after a quote", "id,risk_score\n\"a\"b,1\n",
			`A.csv:2: unterminated quoted field: add a closing quote just before the delimiter or the end of the line`},
		{"not UTF-8", "id,risk_score\né,1\nb\xff,1\n", `A.csv:3: not valid UTF-8: save the file as UTF-8`},
		{"cut short within a character", "id,risk_score\né,\xe2\x82",
			`A.csv:2: not valid UTF-8: save the file as UTF-8`},
		{"empty id", "id,risk_score\n,0.5\n", `A.csv:2: column id: an account id is missing`},
		{"long id", "id,risk_score\n" + long + ",0.5\n",
			`A.csv:2: column id: an account id must have at most 100 characters, found "` + long[:40] + `"…`},
		{"control character", "id,risk_score\n\"a\x1b[2J\",0.5\n",
			`A.csv:2: column id: an account id must not contain control characters, found "a\x1b[2J"`},
		{"newline in an id", "id,risk_score\n\"a\nb\",0.5\n",
			`A.csv:2: column id: an account id must not contain control characters, found "a\nb"`},
		{"id rounded by a spreadsheet", "id,risk_score\n1E+1x,0.5\nE+1,0.5\n1.23457E+15,0.5\n",
			`A.csv:4: column id: a spreadsheet has rounded this account number: export the file again, without opening it in one, found "1.23457E+15"`},
		{"duplicate", "id,risk_score\na,0.5\nb,0.5\n\na,0.5\n",
			`A.csv:5: column id: duplicate account "a", first seen on line 2`},
		{"score missing", "id,risk_score\na,\n",
			`A.csv:2: column risk_score: number is missing: expected a decimal such as 0.25, found ""`},
		{"score a word", "risk_score,id\nhigh,a\n",
			`A.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "high"`},
		{"score NaN", "id,risk_score\na,NaN\n",
			`A.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "NaN"`},
		{"score infinite", "id,risk_score\na,Inf\n",
			`A.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "Inf"`},
		{"score hexadecimal", "id,risk_score\na,0x1p-2\n",
			`A.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "0x1p-2"`},
		{"score with underscore", "id,risk_score\na,0_1\n",
			`A.csv:2: column risk_score: not a decimal number: expected a value such as 0.25, found "0_1"`},
		{"score huge", "id,risk_score\na,1e999\n", `A.csv:2: column risk_score: number out of range, found "1e999"`},
		{"score above 1", "id,risk_score\na,1\nb,1.01\n", `A.csv:3: column risk_score: the score must be between 0 and 1, found "1.01"`},
		{"score negative", "id,risk_score\na,-0.1\n", `A.csv:2: column risk_score: the score must be between 0 and 1, found "-0.1"`},
	} {
		if _, err := read(c.file, goodHeader); err == nil || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.what, err, c.want)
		}
	}
}

func TestErrorsInTransactions(t *testing.T) {
	const good = "b1,bob,a1,alice,1,0\n"
	long := strings.Repeat("€", 101)
	for _, c := range []struct{ what, file, want string }{
		{"empty", "", `T.csv: the file is empty: expected a header line with the columns id_source,bank_source,id_destination,bank_destination,amount`},
		{"missing column", "id_source,bank_source,id_destination,bank_destination\n",
			`T.csv:1: column amount is missing: the header has "id_source", "bank_source", "id_destination", "bank_destination"`},
		{"double optional column", "period," + goodHeader, `T.csv:1: duplicate column period: remove one`},
		{"too few fields", goodHeader + good + "b1,bob\n", `T.csv:3: the line has 2 fields, the header has 6: add the missing fields, or quote any field that contains a line break`},
		{"empty source", goodHeader + ",bob,a1,alice,1,0\n", `T.csv:2: column id_source: an account id is missing`},
		{"empty destination", goodHeader + "b1,bob,,alice,1,0\n", `T.csv:2: column id_destination: an account id is missing`},
		{"long foreign id", goodHeader + good + long + ",bob,a1,alice,1,0\n",
			`T.csv:3: column id_source: an account id must have at most 100 characters, found "` + strings.Repeat("€", 40) + `"…`},
		{"bank in another case", goodHeader + "b1,Bob,a1,alice,1,0\n",
			`T.csv:2: column bank_source: bank "Bob" is spelled bob in the consortium: use the same spelling`},
		{"no source bank", goodHeader + "b1,,a1,alice,1,0\n", `T.csv:2: column bank_source: the bank name is missing`},
		{"no destination bank", goodHeader + "a1,alice,b1,,1,0\n", `T.csv:2: column bank_destination: the bank name is missing`},
		{"own funds of another bank", goodHeader + ",,b1,bob,1,0\n", `T.csv:2: column bank_source: the bank name is missing`},
		{"own funds without a score", goodHeader + ",,ghost,alice,1,0\n",
			`T.csv:2: column id_destination: account "ghost" receives money but has no score: add it to the accounts file`},
		{"not ours", goodHeader + good + "b1,bob,c1,charlie,1,0\n", `T.csv:3: column bank_source: a transaction between "bob" and "charlie" does not involve alice: at least one account must be at alice (the bank's name comes from its configuration, or else its folder)`},
		{"amount missing", goodHeader + "b1,bob,a1,alice,,0\n", `T.csv:2: column amount: amount is missing, found ""`},
		{"amount zero", goodHeader + "b1,bob,a1,alice,0,0\n",
			`T.csv:2: column amount: amount must be greater than 0, found "0"`},
		{"amount negative", goodHeader + "b1,bob,a1,alice,-5,0\n",
			`T.csv:2: column amount: amount must not be negative: swap source and destination, or subtract a reversal from its payment, found "-5"`},
		{"amount long", goodHeader + "b1,bob,a1,alice," + strings.Repeat("1", 5000) + ",0\n",
			`T.csv:2: column amount: amount must have at most 40 characters, found "` + strings.Repeat("1", 40) + `"…`},
		{"period fraction", goodHeader + "b1,bob,a1,alice,1,1.5\n", periodError(`"1.5"`)},
		{"period negative", goodHeader + "b1,bob,a1,alice,1,-1\n", periodError(`"-1"`)},
		{"period with a sign", goodHeader + "b1,bob,a1,alice,1,+1\n", periodError(`"+1"`)},
		{"period with zeros", goodHeader + "b1,bob,a1,alice,1,01\n", periodError(`"01"`)},
		{"period minus zero", goodHeader + "b1,bob,a1,alice,1,-0\n", periodError(`"-0"`)},
		{"period missing", goodHeader + "b1,bob,a1,alice,1,\n", periodError(`""`)},
		{"period high", goodHeader + "b1,bob,a1,alice,1,10000\n", periodError(`"10000"`)},
		{"period huge", goodHeader + "b1,bob,a1,alice,1,99999999999999999999\n", periodError(`"99999999999999999999"`)},
		{"destination without a score", goodHeader + good + "b1,bob,ghost,alice,1,0\n",
			`T.csv:3: column id_destination: account "ghost" receives money but has no score: add it to the accounts file`},
		{"neither side has a score", goodHeader + "spook,alice,ghost,alice,1,0\n",
			`T.csv:2: column id_destination: account "ghost" receives money but has no score: add it to the accounts file`},
		{"line after a quoted newline", goodHeader + "b1,bob,a1,alice,1,0\n\"b\n1\",bob,a1,alice,1,0\n",
			`T.csv:3: column id_source: an account id must not contain control characters, found "b\n1"`},
		{"not UTF-8", goodHeader + "b\x811,bob,a1,alice,1,0\n", `T.csv:2: not valid UTF-8: save the file as UTF-8`},
	} {
		if _, err := read(goodAccounts, c.file); err == nil || err.Error() != c.want {
			t.Errorf("%s:\n got %v\nwant %s", c.what, err, c.want)
		}
	}
}

// readWithRules reads a fixture with own funds, outside banks and several payment kinds under
// rules.
func readWithRules(t *testing.T, rules Rules) *Ledger {
	l, err := readFiles(rules, "alice", banks,
		File{"A.csv", []byte("id,risk_score,own_funds\na1,0.1,500.00\na2,0.9,0.00\na3,0,\n")},
		File{"T.csv", []byte(strings.TrimSpace(goodHeader) + ",kind\n" +
			",,a2,alice,70,1,\n" + // own funds in period 1
			"a1,alice,a2,alice,10,0,wages\n" +
			"a1,alice,a2,alice,5,0,gift\n" + // same edge as the previous row
			"b1,bob,a3,alice,20,0,rent\n" +
			"x,OTHER,a3,alice,30,0,\n" +
			"y,dave,a3,alice,31,0,\n" +
			"a3,alice,,dave,9,0,wages\n")})
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestRules(t *testing.T) {
	a := func(id string) Endpoint { return Endpoint{"alice", id} }
	paid := Edge{0, a("a1"), a("a2"), money(t, "15"), false}
	rent := Edge{0, Endpoint{"bob", "b1"}, a("a3"), money(t, "20"), false}
	cash := []Edge{{0, a("a1"), a("a1"), money(t, "500"), false}, {1, a("a2"), a("a2"), money(t, "70"), false}}
	left := paid
	left.LeftOut = true
	counts := Counts{FromOutside: 2, ToOutside: 1, OwnFunds: 2}
	if l := readWithRules(t, Rules{}); !slices.Equal(l.Edges, []Edge{paid, rent}) || l.Counts != counts {
		t.Errorf("reference: %v, %+v", l.Edges, l.Counts)
	}
	if l := readWithRules(t, Rules{OwnFunds: true}); !slices.Equal(l.Edges, []Edge{cash[0], paid, rent, cash[1]}) || l.Counts != counts {
		t.Errorf("own funds: %v, %+v", l.Edges, l.Counts)
	}
	counts.LeftOut = 1
	if l := readWithRules(t, Rules{LeaveOut: []string{"wages"}}); !slices.Equal(l.Edges, []Edge{left, rent}) || l.Counts != counts {
		t.Errorf("without wages: %v, %+v", l.Edges, l.Counts)
	}
	if readWithRules(t, Rules{LeaveOut: []string{"wages"}}).Digest() == readWithRules(t, Rules{}).Digest() {
		t.Error("an edge that is left out has the same digest")
	}
	counts.LeftOut = 0
	outside := Edge{Destination: a("a3"), Amount: money(t, "61")}
	if l := readWithRules(t, Rules{Outside: true}); !slices.Equal(l.Edges, []Edge{paid, outside, rent}) || l.Counts != counts {
		t.Errorf("with income from outside: %v, %+v", l.Edges, l.Counts)
	}
}

// Payers at outside banks share one endpoint, so their equal payments must not be counted as
// duplicates.
func TestOutsidePayersAreNotDuplicates(t *testing.T) {
	rows := goodHeader + "x,dave,a1,alice,10,0\ny,dave,a1,alice,10,0\nb1,bob,a1,alice,10,0\nb1,bob,a1,alice,10,0\n"
	l, err := readFiles(Rules{OwnFunds: true, Outside: true}, "alice", banks, File{"A.csv", []byte(goodAccounts)},
		File{"T.csv", []byte(rows)})
	if err != nil || l.Counts.Repeated != 1 {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestOneCurrency(t *testing.T) {
	const header, row = "id_source,bank_source,id_destination,bank_destination,amount,currency\n", "b1,bob,a1,alice,5,"
	l := mustRead(t, goodAccounts, header+row+"EUR\n"+row+"EUR\n"+row+"EUR\n")
	if l.Edges[0].Amount != money(t, "15") || l.Counts.Repeated != 2 || len(l.Warnings) > 0 {
		t.Errorf("%+v", l)
	}
	_, err := read(goodAccounts, header+row+"USD\n,,a1,alice,5,JPY\n")
	const want = `T.csv:3: column currency: found "JPY" after "USD": amounts in several currencies cannot be added up; riskprop prepare converts them`
	if err == nil || err.Error() != want {
		t.Errorf("%v", err)
	}
}

func TestLeaveOutWarnsWithoutKindColumn(t *testing.T) {
	l, err := readFiles(Rules{LeaveOut: []string{"rent", "wages"}}, "alice", banks, File{"A.csv", []byte(goodAccounts)},
		File{"T.csv", []byte(goodHeader)})
	const want = "T.csv: no kind column: only the other banks' data can identify the transactions that the session excludes (rent, wages)"
	if err != nil || !slices.Equal(l.Warnings, []string{want}) {
		t.Errorf("%v, %v", l, err)
	}
}

// Excluding a kind that matches no transaction causes a warning, because this bank may name it
// differently.
func TestLeaveOutWarnsIfNoKindMatches(t *testing.T) {
	const text = "id_source,bank_source,id_destination,bank_destination,amount,kind\na1,alice,a2,alice,5,wages\n"
	for kind, want := range map[string][]string{
		"wages": nil,
		"wage":  {"T.csv: no transaction is of a kind that the session excludes (wage): does this file use other names?"},
	} {
		l, err := readFiles(Rules{LeaveOut: []string{kind}}, "alice", banks, File{"A.csv", []byte(goodAccounts)},
			File{"T.csv", []byte(text)})
		if err != nil || !slices.Equal(l.Warnings, want) {
			t.Errorf("%s: %v, %v", kind, l, err)
		}
	}
}

func periodError(found string) string {
	return `T.csv:2: column period: the period must be a whole number from 0 to 9999, without leading zeros, found ` + found
}

func TestABankOutsideTheRosterIsRefused(t *testing.T) {
	_, err := readFiles(Rules{}, "mallory", banks, File{"A.csv", []byte(goodAccounts)},
		File{"T.csv", []byte(goodHeader)})
	if want := `bank "mallory" is not among the participants: alice, bob, charlie`; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}

// Problems counts all invalid rows and keeps the first 20 errors.
func TestProblems(t *testing.T) {
	_, err := read("id,risk_score\n"+strings.Repeat("a,2\n", 30)+"b\n", "")
	problems, ok := errors.AsType[*Problems](err)
	if !ok || problems.Count != 31 || len(problems.First) != 20 {
		t.Fatalf("%v", err)
	}
	if value, ok := errors.AsType[*ValueError](err); !ok || value != problems.First[0] {
		t.Errorf("the first is %v", problems.First[0])
	}
	if text := err.Error(); !strings.HasSuffix(text, `:2: column risk_score: the score must be between 0 and 1, found "2"; and 30 more in this file`) {
		t.Error(text)
	}
}

func TestBanks(t *testing.T) {
	text := "bank_source,x,bank_destination\nb,1,c\n,2,a\nb,3,\xc3\xa9\n1\n"
	if banks, err := (Files{Transactions: File{Data: []byte(text)}}).Banks("C"); err != nil ||
		!slices.Equal(banks, []string{"C", "a", "b", "é"}) {
		t.Errorf("%q, %v", banks, err)
	}
	_, err := Files{Transactions: File{Name: "t", Data: []byte("bank_source\n")}}.Banks("a")
	if err == nil || !strings.Contains(err.Error(), "column bank_destination is missing") {
		t.Errorf("%v", err)
	}
}

// FuzzRead checks that any two files give a valid ledger, or a short printable error that names a
// file.
func FuzzRead(f *testing.F) {
	f.Add(goodAccounts, goodHeader+"a1,alice,b,bob,1.5,0\n")
	f.Add("\ufeffid,risk_score\r\n\"a,1\",1e-3\r\n", goodHeader+"x,bob,\"a,1\",alice,0.0001,9999\r\n")
	f.Add("id,risk_score\na\x00,NaN\n", "\xff")
	f.Add(goodAccounts, paymentHeader+",date,day,count\na1,alice,N/A,far,1.5,2026-11-03 10:00,2,1\n")
	f.Add("\"", ",,,\n\"\"\"")
	f.Fuzz(func(t *testing.T, accounts, transactions string) {
		l, err := read(accounts, transactions)
		if err != nil {
			text := err.Error()
			printable := utf8.ValidString(text) && !strings.ContainsAny(text, "\n\r\x1b\x00")
			namesFile := strings.HasPrefix(text, "A.csv:") || strings.HasPrefix(text, "T.csv:")
			if len(text) > 4000 || !printable || !namesFile {
				t.Fatalf("error %q", text)
			}
			return
		}
		files := Files{Accounts: File{"A.csv", []byte(accounts)}, Transactions: File{"T.csv", []byte(transactions)}}
		with, err := files.Read(l.Rules.Itemized(), l.Bank, banks)
		if err != nil || !slices.Equal(with.Payments.Ledger.Accounts, l.Accounts) {
			t.Fatalf("itemized: %+v, %v", with, err)
		}
		if !slices.IsSortedFunc(l.Accounts, func(a, b Account) int { return strings.Compare(a.ID, b.ID) }) ||
			!slices.IsSortedFunc(l.Edges, compareEdges) {
			t.Fatal("not sorted")
		}
		own := make(map[string]bool)
		for _, a := range l.Accounts {
			own[a.ID] = true
		}
		for _, e := range l.Edges {
			for _, end := range []Endpoint{e.Source, e.Destination} {
				if end.Bank == "alice" && !own[end.ID] {
					t.Fatalf("edge %v without a score", e)
				}
			}
			if e.Amount.IsZero() || (e.Source.Bank != "alice" && e.Destination.Bank != "alice") {
				t.Fatalf("edge %v", e)
			}
		}
	})
}

func BenchmarkRead(b *testing.B) {
	var accounts, transactions strings.Builder
	accounts.WriteString("id,risk_score\n")
	transactions.WriteString(goodHeader)
	for i := range 50_000 {
		fmt.Fprintf(&accounts, "account%07d,0.%03d\n", i*7919%50_000, i%1000)
	}
	for i := range 200_000 {
		fmt.Fprintf(&transactions, "account%07d,alice,account%07d,alice,%d.%02d,%d\n", i*31%50_000, i*17%50_000, 1+i,
			i%100, i%3)
	}
	a, t := File{"A.csv", []byte(accounts.String())}, File{"T.csv", []byte(transactions.String())}
	for b.Loop() {
		if _, err := readFiles(Rules{}, "alice", banks, a, t); err != nil {
			b.Fatal(err)
		}
	}
}

// An account's outside income forms a single edge. Excluding wages must remove just those payments,
// not the whole edge.
func TestWagesFromOutsideDoNotHideOtherIncome(t *testing.T) {
	l, err := readFiles(Rules{LeaveOut: []string{"wages"}, Outside: true}, "alice", banks,
		File{"A.csv", []byte("id,risk_score\na1,0.1\n")},
		File{"T.csv", []byte("id_source,bank_source,id_destination,bank_destination,amount,kind\n" +
			"x,dave,a1,alice,2000,wages\n" + "y,dave,a1,alice,30,gift\n")})
	want := []Edge{{Destination: Endpoint{"alice", "a1"}, Amount: money(t, "30")}}
	if err != nil || !slices.Equal(l.Edges, want) || l.Counts != (Counts{FromOutside: 2, LeftOut: 1}) {
		t.Errorf("%+v, %v", l, err)
	}
}

// LeaveOut also applies to own funds. Excluding wages that an account pays to itself must not
// exclude its cash deposits.
func TestOwnFundsThatAreLeftOut(t *testing.T) {
	rules := Rules{OwnFunds: true, LeaveOut: []string{"wages"}}
	l, err := readFiles(rules, "alice", banks, File{"A.csv", []byte(goodAccounts)},
		File{"T.csv", []byte(strings.TrimSpace(goodHeader) + ",kind\n" +
			",,a1,alice,5,0,cash\na1,alice,a1,alice,7,0,wages\n,,a2,alice,9,0,wages\n")})
	if err != nil {
		t.Fatal(err)
	}
	a1 := Endpoint{"alice", "a1"}
	if want := []Edge{{0, a1, a1, money(t, "5"), false}}; !slices.Equal(l.Edges, want) || l.Counts.LeftOut != 2 {
		t.Errorf("%v, %+v", l.Edges, l.Counts)
	}
}

// If the header is missing, the first line holds account data. That data must not appear in
// ValueError.Where, which may be logged.
func TestNoHeader(t *testing.T) {
	_, err := read("NL01,0.875\nNL02,0.5\n", goodHeader)
	value, ok := errors.AsType[*ValueError](err)
	if !ok || strings.Contains(value.Where, "NL01") || !strings.Contains(err.Error(), `column id is missing: the header has "NL01", "0.875"`) {
		t.Errorf("%v", err)
	}
}

// A first line longer than 1 MiB is rejected rather than parsed.
func TestLongHeader(t *testing.T) {
	_, err := read(strings.Repeat("a", 1<<20+1), goodHeader)
	if !errors.Is(err, tabular.ErrLong) || !strings.HasPrefix(err.Error(), "A.csv:1: ") {
		t.Errorf("%.200v", err)
	}
}
