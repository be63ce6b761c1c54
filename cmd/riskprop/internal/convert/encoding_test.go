package convert_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func encode(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	encoded, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestEncodings(t *testing.T) {
	const table, key = "f,t,x\nGrün,2,5\n", "encoding: windows-1252"
	unmarked := encode(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), table)
	for name, c := range map[string]struct{ mapping, table, payer string }{ // no payer means a refusal
		"UTF-8":                {"", table, "Grün"},
		"Windows-1252":         {"", encode(t, charmap.Windows1252, table), ""},
		"named":                {key, encode(t, charmap.Windows1252, table), "Grün"},
		"named wrongly":        {key, table, "GrÃ¼n"},
		"mark beats the name":  {key, "\ufeff" + table, "Grün"},
		"UTF-16":               {key, encode(t, unicode.UTF16(unicode.BigEndian, unicode.UseBOM), table), "Grün"},
		"UTF-16 without mark":  {"", unmarked, ""},
		"named UTF-16":         {"encoding: utf-16le", unmarked, "Grün"},
		"invalid after a mark": {"", "\ufefff,t,x\nGr\xfcn,2,5\n", ""},
		"NUL":                  {"", "f,t,x\n1\x001,2,5\n", ""},
		"unused column":        {"", "f,t,x,Begr\xfcndung\nGrün,2,5,gepr\xfcft\x00\n", "Grün"},
	} {
		t.Run(name, func(t *testing.T) {
			o := prepare(t, bareMap+c.mapping, c.table)
			if c.payer == "" {
				o.wantProblem(t, "save the file as UTF-8")
				o.wantProblem(t, "encoding: ")
				return
			}
			o.wantSilence(t)
			wantFile(t, "a/transactions.csv", transactions+c.payer+",a,2,a,5,0,\n")
		})
	}
}

func TestMappedHeaderInAnotherEncoding(t *testing.T) {
	mapping := strings.Replace(bareMap, "destination: t", "destination: Empfänger", 1)
	const table = "f,Empf\xe4nger,x\n1,2,5\n"
	prepare(t, mapping, table).wantProblem(t, "encoding: windows-1252")
	prepare(t, mapping+"encoding: windows-1252", table).wantSum(t, 5)
}

// A column that is not mapped may still say that a row is not booked.
func TestStatusesInAnotherEncoding(t *testing.T) {
	for _, rows := range []string{
		"status / 1,2,3,ok / 1,2,40,rejeté",
		"État / 1,2,3,ok / 1,2,40,refusé",
		"status / 1,2,40,Rückbuchung",
		"rejeté / 1,2,3,non / 1,2,40,oui",
		"gelöscht / 1,2,3,0 / 1,2,40,1",
	} {
		t.Run(rows, func(t *testing.T) {
			table := encode(t, charmap.Windows1252, lines("f,t,x,"+rows))
			if o := prepare(t, bareMap+"encoding: windows-1252", table); o.doubts() == "" {
				t.Errorf("no doubt although the encoding is named: %s", o.said())
			}
			if prepare(t, bareMap, table).said() == "" {
				t.Error("the row counts without a message")
			}
		})
	}
}

// The mapping does not apply to a list, so its key is no remedy.
func TestListInAnotherEncoding(t *testing.T) {
	for _, c := range [][2]string{
		{"account / K2 / M\xfcller", ""},
		{"M\xfcller / K2", ""},
		{"account,bank / K2,S\xfcd", ""},
		{"account,Verd\xe4chtig / K2,ja", "Verdächtig"},
		{"a\x00c\x00c\x00o\x00u\x00n\x00t\x00 / \x00K\x002\x00", ""},
	} {
		options := writeScores(t, plainMap+"encoding: windows-1252", "", lines(c[0]))
		options.ScoreColumn = []string{c[1]}
		o := runWith(t, options)
		if o.err == nil || !strings.Contains(o.said(), "save the file as UTF-8") ||
			strings.Contains(o.said(), "encoding: ") {
			t.Errorf("%q: %s", c[0], o.said())
		}
	}
}

func TestSuggestWithEncoding(t *testing.T) {
	const payments = "Datum;Auftraggeber;Empfänger;Betrag / 04.11.2026;Grün;Weiß;5,00"
	const cash, customers = "Datum;Konto;Betrag;Geschäftsstelle / 23.11.2026;Grün;7,00;Süd", "Konto;Score / "
	for name, c := range map[string]struct {
		files
		sum      float64
		accounts string
	}{
		"header": {files{"a.csv": payments}, 5, "Grün,0.000000 / Weiß,0.000000"},
		"values": {files{"a.csv": "payer,payee,amount / Grün,Weiß,5"}, 5, "Grün,0.000000 / Weiß,0.000000"},
		"customers": {files{"a.csv": payments, "kunden.csv": customers + "Grün;0,5 / Weiß;0,25"},
			5, "Grün,0.5 / Weiß,0.25"},
		"sources alone": {files{"a.csv": payments, "kasse.csv": cash}, 12, "Grün,0.006951 / Weiß,0.000000"},
		"sources": {files{"a.csv": payments, "kasse.csv": cash, "kunden.csv": customers + "Grün;0,5 / Weiß;0,25"},
			12, "Grün,0.5 / Weiß,0.25"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			options := Options{Suggest: true, Bank: "a"}
			for _, name := range slices.Sorted(maps.Keys(c.files)) {
				write(t, name, encode(t, charmap.Windows1252, lines(c.files[name])))
				options.Files = append(options.Files, name)
			}
			runWith(t, options).wantProblem(t, "--encoding windows-1252")
			options.Encoding = "windows-1252"
			draft := runWith(t, options)
			draft.wantSuccess(t)
			t.Log(draft.stdout)
			write(t, "map.yaml", draft.stdout)
			o := runWith(t, Options{Map: "map.yaml", Bank: "a", Banks: 3, Out: "out", Files: options.Files})
			o.wantSum(t, c.sum)
			wantFile(t, "a/accounts.csv", lines("id,risk_score / "+c.accounts))
		})
	}
}

func TestSuggestIgnoresInvalidTextInUnusedColumn(t *testing.T) {
	_, o := prepareDraft(t, "payer,payee,amount,note / 1,2,5,f\xfcr Mai")
	o.wantSum(t, 5)
}

func TestInvalidEncodingFlag(t *testing.T) {
	runWith(t, Options{Suggest: true, Encoding: "klingon"}).wantProblem(t, `"klingon"`)
	runWith(t, Options{Map: "map.yaml", Out: "out", Encoding: "windows-1252"}).wantProblem(t, "--suggest")
}

func TestComposedAndDecomposedIDs(t *testing.T) {
	const composed, decomposed = "Müller", "Mu\u0308ller"
	for _, c := range [][2]string{{composed, decomposed}, {decomposed, composed}, {decomposed, decomposed}} {
		paid, listed := c[0], c[1]
		payments := lines("f,t,x / 1," + paid + ",5 / 1," + listed + ",7")
		prepare(t, bareMap, payments).wantSilence(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,"+composed+",a,12,0,\n")

		payments = lines("f,t,x / 1," + paid + ",5")
		prepare(t, bareMap+"accounts: {id: id, score: score}", payments, lines("id,score / 1,0 / "+listed+",0.5")).
			wantSilence(t)
		wantFile(t, "a/accounts.csv", lines("id,risk_score / 1,0 / "+composed+",0.5"))

		for _, list := range []string{listed, "account / " + listed, listed + " / " + paid} {
			options := writeScores(t, bareMap, "a", lines(list))
			write(t, "payments.csv", payments)
			runWith(t, options).wantSuccess(t)
			wantFile(t, "a/accounts.csv", lines("id,risk_score / 1,0 / "+composed+",1"))
		}
	}
}
