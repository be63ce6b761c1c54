package convert_test

import (
	"maps"
	"strings"
	"testing"
)

const (
	nlA, nlB, nlOther = "NL01AAAA0000000001", "NL02BBBB0000000002", "NL03ZZZZ0000000003"
	deA, deB, deB2    = "DE01100000010000000001", "DE02200000020000000002", "DE03200000020000000003"

	withBanks = "transactions: {source: f, source_bank: fb, destination: t, destination_bank: tb, amount: x}"
	bics      = "banks: {AAAANL2A: a, BBBBNL2AXXX: b}"
)

func TestBICs(t *testing.T) {
	runExamples(t, withBanks, "f,fb,t,tb,x", []example{
		{name: "spellings", mapping: bics, rows: "1,aaaanl2axxx,2,bbbbnl2a,1 / 1,AAAANL2A210,2,BBBB NL 2A 001,2 / 1,a,2,B,4",
			want: "1,a,2,b,7,0,"},
		{name: "another country", mapping: bics, rows: "1,,2,BBBBBEBB,1", want: "1,a,2,BBBBBEBB,1,0,"},
		{name: "a listed branch wins", mapping: "banks: {COOPDEF1: b, coopdef1s01: c}", rows: "1,,2,COOPDEF1S01,1",
			want: "1,a,2,c,1,0,"},
		{name: "a branch is only itself", mapping: "banks: {COOPDEF1S01: b}", rows: "1,,2,COOPDEF1M04,1",
			want: "1,a,2,COOPDEF1M04,1,0,", warning: "COOPDEF1M04"},
		{name: "national code", mapping: "banks: {DE20000002: b}", rows: "1,,2,200 000 02,1", want: "1,a,2,b,1,0,"},
		{name: "against the IBAN", mapping: bics, rows: "1,," + nlB + ",ZZZZNL2A,1", want: "1,a," + nlB + ",ZZZZNL2A,1,0,",
			warning: "t1.csv:2"},
	})
}

func TestBankFromIBAN(t *testing.T) {
	const italian, french = "IT60X0542811101000000123456", "FR1420041010050500013M02606"
	runExamples(t, withBanks, "f,fb,t,tb,x", []example{
		{name: "by BIC", mapping: bics, rows: nlA + ",," + nlB + ",,1", want: nlA + ",a," + nlB + ",b,1,0,"},
		{name: "no member", mapping: bics, rows: nlOther + ",," + nlA + ",,1", want: nlOther + ",NL ZZZZ," + nlA + ",a,1,0,"},
		{name: "check letter", mapping: "banks: {05428: b}", rows: "1,," + italian + ",,1", want: "1,a," + italian + ",b,1,0,"},
		{name: "same code abroad", mapping: "banks: {BBBBATWW: b, 20041: b}", rows: "1,," + french + ",,1",
			want: "1,a," + french + ",FR 20041,1,0,", warning: "FR 20041"},
		{name: "from later rows", rows: deA + ",," + deB + ",,1 / " + deA + ",," + deB2 + ",,2 / " + deA + ",a," + deB + ",b,4",
			want: deA + ",a," + deB2 + ",b,2,0, / " + deA + ",a," + deB + ",b,5,0,"},
		{name: "own bank left empty", rows: deA + ",," + deB + ",b,1", want: deA + ",a," + deB + ",b,1,0,",
			warning: "DE 10000001"},
	})
	runExamples(t, "transactions: {source: f, destination: t, amount: x}", "f,t,x / "+deA+","+deB+",1", []example{
		{name: "by code", mapping: "banks: {10000001: a, DE200: b}", want: deA + ",a," + deB + ",b,1,0,"},
		{name: "unlisted", mapping: "banks: {10000001: a}", want: deA + ",a," + deB + ",DE 20000002,1,0,",
			warning: "DE 20000002"},
		{name: "no clue", problem: "DE 10000001"},
	})
}

func TestBankColumnsAreMissing(t *testing.T) {
	prepare(t, "version: 1\n"+withBanks, "f,t,x\n1,2,3\n").wantProblem(t, "source_bank")
}

func TestCustomerListIdentifiesOwnIBANs(t *testing.T) {
	const mapping = "version: 1\ntransactions: {source: f, destination: t, amount: x}\naccounts: {id: id, score: score}\n"
	prepare(t, mapping, "f,t,x\n"+deB+","+deA+",1\n", "id,score\n"+deA+",0.5\n").wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+deB+",DE 20000002,"+deA+",a,1,0,\n")
	wantFile(t, "a/accounts.csv", "id,risk_score\n"+deA+",0.5\n")
}

func TestIdentifierSpellings(t *testing.T) {
	const fromNobody = "(no payer),(outside),1,a,2,0,"
	runExamples(t, withBanks+" / "+bics, "f,fb,t,tb,x", []example{
		{name: "IBANs", rows: "1,,NL02 BBBB 0000 0000 02,,1 / 1,,nl02bbbb0000000002,NOTPROVIDED,2", want: "1,a," + nlB +
			",b,3,0,"},
		{name: "no account", rows: "2,,N/A,,1 / n/a,,1,,1 / NOTPROVIDED,BBBBNL2A,1,,1", want: fromNobody,
			doubts: "lost-payees"},
		{name: "no bank", rows: "1,,2,unknown,1", want: "1,a,2,(outside),1,0,", warning: `"2"`},
		{name: "masked IBAN", rows: nlA + ",,NL02BBBB***2,,1", want: nlA + ",a,NL02BBBB***2,a,1,0,", warning: "***",
			doubts: "masked-ids", problem: "***"},
		{name: "text marker", rows: "1,,'" + nlB + ",,1", want: "1,a," + nlB + ",b,1,0,"},
		{name: "no IBAN at a peer", rows: nlA + ",,DIVERSE,b,1", want: nlA + ",a,DIVERSE,b,1,0,", warning: "DIVERSE"},
		{name: "no IBAN outside", rows: nlA + ",,2,z,1", want: nlA + ",a,2,z,1,0,"},
		{name: "dummy", rows: "00000000,,1,,2", want: "00000000,a,1,a,2,0,", doubts: "placeholder-ids"},
		{name: "listed dummy", mapping: "missing: [00000000]", rows: "00000000,,1,,2", want: fromNobody},
	})
}

// The draft unites a bank's spellings. Without that, prepare warns if both get a folder, and refuses
// folders that no run could read.
func TestBankInTwoSpellings(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "t.csv", "payer,payer_bank,payee,payee_bank,amount\n"+
		"A1,North,B1,south,40\nB1,south,C1,west,39\nC1,west,A2,NORTH,38\nA3,North,B2,south,5\nB2,south,C2,west,4\n"+
		"A1,North,A2,NORTH,3\nC2,west,A3,North,2\n")
	write(t, "list.csv", "A2\n")
	draft := runWith(t, Options{Suggest: true, Files: []string{"t.csv"}})
	draft.wantSuccess(t)
	write(t, "draft.yaml", draft.stdout)
	options := Options{Map: "draft.yaml", Out: "out", Banks: 4, Scores: []string{"list.csv"}, Files: []string{"t.csv"}}
	o := runWith(t, options)
	o.wantSuccess(t)
	if got, want := positiveScores(t), map[string]float64{"North/A2": 1}; !maps.Equal(got, want) || o.stderr != "" {
		t.Errorf("got %v, want %v:\n%s", got, want, o.stderr)
	}

	write(t, "bare.yaml", "version: 1\ntransactions: {source: payer, source_bank: payer_bank, "+
		"destination: payee, destination_bank: payee_bank, amount: amount}\n")
	options = Options{Map: "bare.yaml", Out: "three", Banks: 3, Files: []string{"t.csv"}}
	runWith(t, options).wantProblem(t, `"North" and "NORTH"`)
	options.Bank = "North"
	runWith(t, options).wantProblem(t, `"North" and "NORTH"`)
	options.Bank = "west" // neither spelling gets a folder
	if o := runWith(t, options); o.err != nil || !strings.Contains(o.stderr, `"North" and "NORTH"`) {
		t.Errorf("%v\n%s", o.err, o.stderr)
	}
	write(t, "list.csv", "A1\n")
	write(t, "more.csv", "payer,payer_bank,payee,payee_bank,amount\nA1,NORTH,B1,south,1\nA1,North,D1,no-rth,1\n")
	options = Options{Map: "bare.yaml", Out: "listed", Banks: 3, Scores: []string{"list.csv"}, Files: []string{"more.csv"}}
	runWith(t, options).wantProblem(t, "under banks")
	options.Bank, options.Scores = "North", nil // no-rth may be another member
	if o := runWith(t, options); o.err != nil || !strings.Contains(o.stderr, `"North" and "no-rth"`) {
		t.Errorf("%v\n%s", o.err, o.stderr)
	}
}
