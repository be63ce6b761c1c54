package tabular

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestParseNumber(t *testing.T) {
	for want, texts := range map[string]string{
		"9000": "9000|+9000.00|9 000|9\u202f000,00|9'000|9’000.–|9.000,-|9,000.00|9e3|9.000E+03|9,0E3|€9000|9000 EUR|" +
			"Fr. 9'000|009000|9000.|9000 CR|９０００",
		"0.5":      ".50|,5|0.500|5e-1|$.50",
		"-12.5":    "-12.5|12,50-|(12.50)|−12.5|-€12.50|€ -12,50|($12.50)|12.50 DR",
		"1234567":  "1.234.567|1,234,567|12,34,567",
		"1234.567": "1234.567|1 234,567|1,234.567",
		"0":        "-0|0,00|(0)|0E-18",
		"refused": "|-|.|1.2.3|1,23,4|12 34|01.10.2026|2026-10-01|--1|-(1)|(1|1e|e1|1e9999|5%|5k|5 MIO|5 k€|50¢|€5$|NaN|0x10|" +
			"1_000|9.000|1,234|1.234,567.8|EUR.50|\u200e",
	} {
		for text := range strings.SplitSeq(texts, "|") {
			n, err := ParseNumber(text, 0)
			wantErr := want == "refused"
			if (err != nil) != wantErr || (err == nil && n.String() != want) {
				t.Errorf("%q: %s, %v; want %s", text, n, err, want)
			}
		}
	}
	if n, err := ParseNumber("12.50", ','); err == nil {
		t.Errorf("the wrong mark gives %s", n)
	}
	if n, _ := ParseNumber("$5", 0); !n.In("usd") || !n.In("CAD") || n.In("EUR") {
		t.Errorf("currency of %+v", n)
	}
}

func TestParseScore(t *testing.T) {
	for text, want := range map[string]float64{"0,25": .25, "1.000": 1, "1,000": 1,
		"12,345 %": .12345, "7%": .07, "2,5E-03": .0025, "0.250000": .25, "1.": 1, "0": 0} {
		if got, err := ParseScore(text); err != nil || got != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func FuzzParseNumber(f *testing.F) {
	f.Add("(€ 1.234,50)")
	f.Add("-1.5e-3")
	canonical := regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d*[1-9])?$`)
	f.Fuzz(func(t *testing.T, text string) {
		n, err := ParseNumber(text, 0)
		if err != nil {
			return
		}
		for _, mark := range ".," { // an explicit decimal mark must not change an unambiguous number
			if other, err := ParseNumber(text, mark); (err == nil && other != n) || !canonical.MatchString(n.String()) {
				t.Fatalf("%q is %s, and %s with %c", text, n, other, mark)
			}
		}
	})
}

func TestClassifyLabel(t *testing.T) {
	for want, texts := range map[Label]string{
		Negative: `|0|0,0|No|FALSCH|ONWAAR|faux|ЛОЖЬ|Cleared|false positive|False_Positive|closed - false positive|not a mule|` +
			`no further action|kein Verdacht|unauffällig|faux positif|N/A|\n|\N|-|legitimate`,
		Positive:  "1|1.0|TRUE|WAHR|sí|launderer|true positive|chain layer|scatter-gather placement",
		Undecided: "pending|Under review|open",
		Unknown:   "smurfing|false invoicing|non-resident mule|not cleared|2|-1|0.5",
	} {
		for text := range strings.SplitSeq(texts, "|") {
			if got := ClassifyLabel(text); got != want {
				t.Errorf("%q: %d, want %d", text, got, want)
			}
		}
	}
}

func TestIsPlaceholder(t *testing.T) {
	for want, texts := range map[bool]string{true: `N/A|n.a.|#N/A|#NV|NOTPROVIDED|Not provided|(null)|\N|--|?`,
		false: "|0|n|NA1|nb|anna"} {
		for text := range strings.SplitSeq(texts, "|") {
			if IsPlaceholder(text) != want {
				t.Errorf("%q: want %v", text, want)
			}
		}
	}
}

func TestOrdinaryOutputIsPlainCSV(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out, 1)
	w.Write("-1", "-0.5", "Müller; Co", `a,"b"`, `C:\u{41}`, "")
	if err := w.Flush(); err != nil || out.String() != `'-1,-0.5,Müller; Co,"a,""b""",C:\u{41},`+"\n" {
		t.Errorf("%s, %v", &out, err)
	}
}

func FuzzTextStaysText(f *testing.F) {
	for _, text := range []string{"=1+2", " =1", "x;=1+2;", `x;"@A1`, "x\t=1", "\x1b[2J",
		"a\u202eb", "'", `=\u{41}`, "a\r\n=1", `="1"`} {
		f.Add(text)
	}
	active := regexp.MustCompile(`(^k,|;)[" ]*[-=+@]|[\x00-\x1f\x7f-\x9f\x{202a}-\x{202e}]`)
	f.Fuzz(func(t *testing.T, text string) {
		var out bytes.Buffer
		w := NewWriter(&out)
		w.Write("k", text)
		if err := w.Flush(); err != nil || active.Match(out.Bytes()[:out.Len()-1]) {
			t.Fatalf("%q is written as %q: %v", text, &out, err)
		}
		r, err := NewReader("t", strings.NewReader("id,text\n"+out.String()), Options{IsHeader: HasColumns("id", "text")})
		if utf8.ValidString(text) && (err != nil || r.Next() != nil || r.Row[1] != text) {
			t.Fatalf("%q is written as %q and not read back: %v", text, &out, err)
		}
	})
}
