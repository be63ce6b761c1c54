package ledger

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestParseLabels(t *testing.T) {
	got, err := ParseLabels(File{"L.csv", []byte("label,id,x\nmule,a,\n,b,\n0,c,\nNo,d,\nFALSE,e,\n1,f,\nReported,g,\n0.0,h,\nf,i,\nN,j,\nNULL,k,\n\\N,l,\nNA,m,\n")})
	if err != nil || !maps.Equal(got, map[string]string{"a": "mule", "f": "1", "g": Reported}) {
		t.Errorf("%v, %v", got, err)
	}
	for file, want := range map[string]string{
		"id\na\n": `L.csv:1: column label is missing: the header has "id"; ` +
			`labels.yaml can name other columns`,
		"id,label\na,x\n,none\n": `L.csv:3: column id: an account id is missing`,
	} {
		if _, err := ParseLabels(File{"L.csv", []byte(file)}); err == nil || err.Error() != want {
			t.Errorf("%q: %v, want %s", file, err, want)
		}
	}
}

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{"": "", "a=1": "a=1", "=1": "'=1", "-1": "'-1", "'": "''", "'a": "''a", "'=1": "''=1"} {
		if got := Escape(text); got != want || Unescape(got) != text {
			t.Errorf("%q is escaped as %q, and read back as %q", text, got, Unescape(got))
		}
	}
}

func TestCurve(t *testing.T) {
	c := NewCurve([]string{"a", "b", "c", "d", "e", "f", "g"}, map[string]string{"b": "x", "c": "x", "d": "x", "e": "x", "f": "x", "g": "x"})
	// Reaching 20 % recall takes two of the six positives.
	if want := (Curve{1. / 2, 2. / 3, 3. / 4, 4. / 5, 5. / 6, 6. / 7}); !slices.Equal(c, want) || c.AtFifth() != 2./3 {
		t.Errorf("%v, at a fifth %v", c, c.AtFifth())
	}
	if got := (Curve{1, 0.5}).Average(); got != 0.75 {
		t.Errorf("average %v", got)
	}
}

func TestLabelDates(t *testing.T) {
	const iban = "NL91ABNA0417164300"
	l := &Ledger{Accounts: []Account{{ID: iban}, {ID: "a"}}}
	for file, want := range map[string]map[string]Date{
		"id,label\na,reported\n":                               {},
		"id,label,date\na,reported,\nb,cleared,2028-02-29\n":   {"b": 20280229},
		"date,id,label\n2026-11,a,reported\n":                  {"a": 20261115},
		"id;label;Date\r\na;reported;2026-11-03T10:00:00Z\r\n": {"a": 20261103},
		"id,label,date\nnl91 abna 0417 1643 00,x,2026-11-03\n": {iban: 20261103},
	} {
		if got, err := readLabels(l, File{"L.csv", []byte(file)}); err != nil || !maps.Equal(got.Dates, want) {
			t.Errorf("%q: %v, %v; want %v", file, got.Dates, err, want)
		}
	}
	for _, date := range []string{"03.11.2026", "11/03/2026", "2026-02-29", "2026-13", "2026-00", "2026", "46000"} {
		file := "id,label,date\na,reported,2026-11\nb,reported," + date + "\n"
		_, err := readLabels(l, File{"L.csv", []byte(file)})
		if err == nil || !strings.HasPrefix(err.Error(), "L.csv:3: column date: ") {
			t.Errorf("%s: %v", date, err)
		}
	}
}

// Callers compare the labels with their own strings, and the ids with protocol 4 ids.
func TestParseLabelsKeepsSpellings(t *testing.T) {
	file := File{"L.csv", []byte("id,label\nNL91 ABNA 0417 1643 00,mule\na,SAR\nb,REPORTED\n")}
	want := map[string]string{"NL91 ABNA 0417 1643 00": "mule", "a": "SAR", "b": Reported}
	if got, err := ParseLabels(file); err != nil || !maps.Equal(got, want) {
		t.Error(got, err)
	}
}

// A stored folder keeps its spelling of an id, and labels find the account in either Unicode form.
func TestLabelsMatchEitherComposition(t *testing.T) {
	forms := []string{"Gr\u00fcn", "Gru\u0308n"}
	for _, stored := range forms {
		l, err := readAs(true, "id,risk_score\n"+stored+",0\n", goodHeader)
		if err != nil || l.Accounts[0].ID != stored {
			t.Fatalf("%+q: %+v, %v", stored, l, err)
		}
		for _, labelled := range forms {
			labels, err := readLabels(l, File{"L.csv", []byte("id,label\n" + labelled + ",reported\n")})
			if err != nil || !maps.Equal(labels.ByID, map[string]string{stored: Reported}) {
				t.Errorf("%+q in %+q: %+q, %v", labelled, stored, labels.ByID, err)
			}
		}
	}
}

func TestLabelsInWindows1252(t *testing.T) {
	noted := File{"L.csv", []byte("id,label,Begr\xfcndung\na,reported,Geldw\xe4sche\n")}
	if j := ReadJournal(noted, JournalFormat{}); j.Err() != nil || len(j.Events) != 1 {
		t.Errorf("umlauts in a note: %v, %v", j.Events, j.Err())
	}
	used := File{"L.csv", []byte("id,label\nGr\xfcn,reported\n")}
	if j := ReadJournal(used, JournalFormat{}); j.Err() == nil || !strings.Contains(j.Err().Error(), "labels.yaml") {
		t.Errorf("umlauts in an id: %v, %v", j.Events, j.Err())
	}
	if j := ReadJournal(used, JournalFormat{Encoding: "windows-1252"}); j.Err() != nil || j.Events[0].ID != "Grün" {
		t.Errorf("with the encoding: %v, %v", j.Events, j.Err())
	}
}

func TestSummaryDescribesByID(t *testing.T) {
	labels, _ := readLabels(new(Ledger), File{"L.csv", []byte("id,label\na,SAR\nb,reported\n")})
	counted, others, _ := strings.Cut(labels.Summary, ";")
	if labels.ByID["a"] != Reported || strings.Contains(counted, "SAR") || !strings.Contains(others, "SAR") {
		t.Errorf("%+v", labels)
	}
}
