package prepare

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"

	"riskprop/party/config"
)

func suggestFor(t *testing.T, table string) outcome {
	t.Helper()
	path := filepath.Join(t.TempDir(), "t.csv")
	write(t, path, table)
	return runWith(t, Options{Suggest: true, Bank: "a", Files: []string{path}})
}

// In each table, account @A pays 1250.50 to @B and gets 7 from @C.
func TestSuggestedMappingsWork(t *testing.T) {
	ids := strings.NewReplacer("@A", nlA, "@B", nlB, "@C", nlOther)
	for name, table := range map[string]string{
		"English": "Value date,Booking date,Creditor name,Creditor IBAN,Debtor IBAN,Fee amount,Amount,Status / " +
			"10/25/2026,10/25/2026,B,@B,@A,1,1250.50,ok / 11/01/2026,10/26/2026,A,@A,@C,0,7,ok / 10/26/2026," +
			"10/26/2026,A,@A,@C,0,9,Rejected",
		"German": "Auftragskonto;Buchungstag;Valuta;Beguenstigter/Zahlungspflichtiger;Kontonummer/IBAN;BIC " +
			"(SWIFT-Code);Betrag;Währung / " +
			"@A;25.10.26;25.10.26;B;@B;BBBBNL2A;-1.250,50;EUR / @A;26.10.26;01.11.26;C;@C;;7,00;EUR",
		"German, both sides": "Buchungstag;IBAN Empfänger;BIC Empfänger;IBAN Auftraggeber;BIC Auftraggeber;Betrag / " +
			"25. Okt 2026;@B;BBBBNL2A;@A;AAAANL2A;1250,50 / 26. Okt 2026;@A;AAAANL2A;@C;ZZZZNL2A;7",
		"Dutch": "Datum;Naam;Rekening;Tegenrekening;Af Bij;Bedrag (EUR);Saldo na mutatie / " +
			"20261025;B;@A;@B;Af;1250,50;1 / 20261026;C;@A;@C;Bij;7,00;8",
		"Dutch, own BIC": "IBAN/BBAN;Munt;BIC;Datum;Rentedatum;Bedrag;Tegenrekening IBAN/BBAN;Naam tegenpartij;" +
			"BIC tegenpartij / " +
			"@A;EUR;AAAANL2A;2026-10-25;2026-10-25;-1250,50;@B;B;BBBBNL2A / @A;EUR;AAAANL2A;2026-10-26;2026-11-01;" +
			"+7,00;@C;C;ZZZZNL2A",
		"French": "Relevé / Compte;Date comptable;Nom contrepartie;Compte contrepartie;Débit;Crédit;Devise / " +
			"@A;25/10/2026;B;@B;1 250,50;;EUR / @A;26/10/2026;C;@C;;7,00;EUR",
		"no header": "1,25-OCT-26,@A,@B,1250.50 / 2,26-OCT-26,@C,@A,7.00",
	} {
		t.Run(name, func(t *testing.T) {
			table := ids.Replace(lines(table))
			o := suggestFor(t, table)
			o.wantSuccess(t)
			t.Log(o.stdout)
			prepare(t, o.stdout+"  BBBBNL2A: b\n  ZZZZNL2A: c\n", table).wantSuccess(t)
			wantFile(t, "a/transactions.csv", transactions+ids.Replace("@C,c,@A,a,7,0,\n@A,a,@B,b,1250.5,0,\n"))
		})
	}
}

func TestSuggestMarksDoubts(t *testing.T) {
	o := suggestFor(t, "date;payer;x;amount;currency\n01/02/2026;1;"+nlB+";1.250;EUR\n01/02/2026;1;"+nlB+";2;USD\n")
	for key, want := range map[string]bool{"layout": true, "decimal": true, "destination": true, "USD": true, "source": false} {
		if regexp.MustCompile(key+`:.*# UNSURE`).MatchString(o.stdout) != want {
			t.Errorf("%s: want unsure = %v in\n%s", key, want, o.stdout)
		}
	}
}

func TestSuggestedLines(t *testing.T) {
	for want, table := range map[string]string{
		`amount: amount_cents +# UNSURE`:                  "from,to,amount_cents / 1,2,300",
		`account: Kontonummer +# UNSURE`:                  "Kontonummer;Betrag / " + deA + ";-5,00 / " + deB + ";7,00",
		`(?s)time: BookgDt\n  time_of_day: Time\n.*zone:`: "ValDt,BookgDt,Time,from,to,Amt / 2026-10-01,2026-10-02,23:30,1,2,3",
	} {
		if o := suggestFor(t, lines(table)); !regexp.MustCompile(want).MatchString(o.stdout) {
			t.Errorf("want %s in\n%s", want, o.stdout)
		}
	}
}

// FuzzSuggest checks that every suggestion parses and is safe to print.
func FuzzSuggest(f *testing.F) {
	f.Add("payer: #x,\"payee\nversion: 2\",amount\x1b[2J,kind,status\n1,2,3,\"cash], \"\"x\\\",\u202e\n")
	f.Add("date,account,debit,credit,currency\n1.2.26," + nlA + ",1,,null\n1.2.26,2,,1,<<\n")
	f.Add("a\nb\n")
	f.Fuzz(func(t *testing.T, table string) {
		o := suggestFor(t, table)
		if o.err != nil {
			return
		}
		_, err := config.ParseMap("m.yaml", []byte(o.stdout))
		if err != nil || strings.ContainsFunc(o.stdout, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
			t.Errorf("%v\n%s", err, o.stdout)
		}
	})
}
