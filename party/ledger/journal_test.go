package ledger

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func journalOf(lines ...string) *Journal {
	text := "id,label,date\n" + strings.Join(lines, "\n")
	return ReadJournal(File{"L.csv", []byte(text)}, JournalFormat{OutcomesOnly: true})
}

func TestHistoryOfAnAccount(t *testing.T) {
	november := &Ledger{months: map[month]int{202611: 1}}
	for _, c := range []struct {
		lines    string
		anyOrder bool
		status   string
		reports  []Date
	}{
		{"reported,2026-10 reported,2026-10", true, Reported, []Date{20261015}},
		{"cleared,2026-09 reported,2026-10", true, Reported, []Date{20261015}},
		{"reported,2026-09 cleared,2026-10", true, Cleared, []Date{20260915}},
		{"reported,2026-11 cleared,2026-12", true, Reported, []Date{20261115}},
		{"reported,2026-10-03 cleared,2026-10-20", true, Reported, []Date{20261003}},
		{"reported,2026-09 SAR,2026-10-01 STR,2026-10-02", true, Reported, []Date{20260915, 20261001}},
		{"open,NULL reported,2026-10 pending,2026-11 0,2026-11", true, Reported, []Date{20261015}},
		{"open,2026-10 cleared,2026-10", true, Cleared, nil},
		{"cleared,2026-09 open,2026-11", true, "", nil},
		{"reported,2026-10 cleared,2026-10", false, Cleared, nil},
		{"reported,2026-09-30 SAR,2026-10-01 SAR,2026-10-24 cleared,2026-10", false, Cleared, []Date{20260930}},
		{"cleared,2026-10 reported,2026-10-24", false, Reported, []Date{20261024}},
		{"cleared,2026-10 reported,2026-10", false, Reported, []Date{20261015}},
		{"reported,2026-10 cleared", false, Cleared, nil},
		{"cleared,2026-10 reported", false, Reported, []Date{0}},
		{"reported reported,2026-10", false, Reported, []Date{20261015}},
		{"reported,2026-10 cleared,yesterday", false, Reported, []Date{20261015}},
		{"reported,yesterday", false, Reported, []Date{BadDate}},
	} {
		var lines []string
		for i, line := range strings.Fields(c.lines) {
			lines = append(lines, []string{"nl91 abna 0417 1643 00,", "NL91ABNA0417164300,"}[i%2]+line)
		}
		for range 2 {
			const id = "NL91ABNA0417164300"
			j := journalOf(lines...)
			got := j.Labels(november)
			if j.Err() != nil || got.Outcomes[id] != c.status || !slices.Equal(got.Reports[id], c.reports) {
				t.Errorf("%q: %v, %v, %v", lines, got.Outcomes, got.Reports, j.Err())
			}
			if c.anyOrder {
				slices.Reverse(lines)
			}
		}
	}
}

// A label must be interpreted consistently: it gives the status Reported exactly when it is used
// for training and excluded from evaluation.
func TestLabelMeaningIsConsistent(t *testing.T) {
	for meaning, words := range map[string][]string{
		Reported: {"Closed - SAR Filed", "SAR", "sar_filed", "SARFiled", "gemeldet", "Gemeld"},
		Cleared:  {"Closed - No SAR", "kein Verdacht", "false_positive", "Closed - No Action"},
		Open:     {"SAR pending", "closed", "no SAR yet", "0"},
		unknown: {"true positive", "suspicious", "SAR not filed", "reported by customer", "SAR?",
			"nicht gemeldet", "1"},
	} {
		for _, word := range words {
			j := journalOf("a,"+word, "b,"+word)
			labels := j.Labels(new(Ledger))
			got := []bool{labels.Outcomes["a"] == Reported, labels.Reports["a"] != nil, labels.ByID["a"] != "",
				labels.Outcomes["a"] == Cleared, j.Unknown()[word] == 2}
			reported := meaning == Reported
			if !slices.Equal(got, []bool{reported, reported, reported, meaning == Cleared, meaning == unknown}) {
				t.Errorf("%q should mean %s: %+v", word, meaning, labels)
			}
		}
	}
}

func TestJournalReadsPastBadLines(t *testing.T) {
	j := journalOf("a,reported,2026-10", "b", "NULL,reported,", "c,reported,2026-10,x", ",open,", "d,cleared")
	if got := j.Labels(new(Ledger)).Outcomes; !maps.Equal(got, map[string]string{"a": Reported, "d": Cleared}) {
		t.Error(got)
	}
	if j.BadLines.Count != 3 {
		t.Fatal(j.BadLines.First)
	}
	for i, err := range j.BadLines.First {
		if !strings.HasPrefix(err.Error(), fmt.Sprintf("L.csv:%d: ", i+3)) {
			t.Error(err)
		}
	}
}

func TestJournalNoticesAnotherSeparator(t *testing.T) {
	for line, bad := range map[string]int{
		"a;reported;2026-10": 1, "a;reported;2026-10,,": 1, "a;SAR;2026-10;cash, then gone": 1, "a|cleared,,": 1,
		"a;b,,": 0, "a|SAR,0,": 0, "a;reported,cleared,2026-10": 0,
	} {
		j := ReadJournal(File{Data: []byte("id,label,date\nb,cleared,2026-10\n" + line + "\n")}, JournalFormat{})
		if j.BadLines.Count != bad || (bad > 0 && !strings.Contains(j.Err().Error(), "separate all lines by ','")) {
			t.Errorf("%s: %v", line, j.Err())
		}
	}
}

func TestJournalRefusesFreeText(t *testing.T) {
	var lines []string
	for i := range maxWords + 1 {
		lines = append(lines, fmt.Sprint("a,", i))
	}
	if j := journalOf(lines...); j.Err() == nil || j.Events != nil {
		t.Errorf("%d events, %v", len(j.Events), j.Err())
	}
}

func TestStrangers(t *testing.T) {
	l := &Ledger{Accounts: []Account{{ID: "a"}}, months: map[month]int{202611: 1}}
	for lines, want := range map[string]int{
		"a,reported closed,reported,2026-10":                                    0,
		"a,reported typo,reported,2026-11":                                      1,
		"1,SAR,2026-10 2,SAR,2026-10 3,SAR,2026-10 4,SAR,2026-10 5,SAR,2026-10": 1, // customer numbers, not account ids
	} {
		j := journalOf(strings.Fields(lines)...)
		if got := j.Strangers(l, j.Labels(l)); len(got) != want {
			t.Errorf("%s: %q", lines, got)
		}
	}
}

func TestEachDayIsParsedOnce(t *testing.T) {
	want := []string{"03-OCT-26:10:00", "10:00 3.10.2026", "2026-10-03", "3/10/2026", "Saturday 10:00 3.10.2026"}
	rows := append([]string{"id,label,date", "2026-10-03T23:30:00-05:00", "3/10/2026 4:00 PM"}, want...)
	var got []string
	parse := func(text string) (uint32, string, error) {
		got = append(got, text)
		return 20261003, "", nil
	}
	ReadJournal(File{"L.csv", []byte(strings.Join(rows, "\na,SAR,"))},
		JournalFormat{Dates: func([]string) DateParser { return parse }})
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestJournalIgnoresExportRowOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	l := &Ledger{months: map[month]int{202610: 1}}
	for header, format := range map[string]JournalFormat{
		"Account,Disposition,date": {ID: "Account", Label: "Disposition"},
		"id,label,date":            {Date: "date"},
		"ID,Label,Date":            {Label: "Label"},
		"id,label,date,scenario":   {},
	} {
		for range 100 {
			var rows []string
			reported := make(map[string]bool)
			for range 10 {
				id, word := pick("a", "b", "c"), pick("SAR", "SAR Filed", "False Positive", "Cleared", "open", "QA")
				rows = append(rows, id+","+word+","+pick("", "2026-10", "2026-10-15", "2026-10-16", "2026-11-02"))
				if strings.HasPrefix(word, "SAR") {
					reported[id] = true
				}
			}
			read := func() string {
				random.Shuffle(len(rows), func(i, k int) { rows[i], rows[k] = rows[k], rows[i] })
				got := ReadJournal(File{"L", []byte(header + "\n" + strings.Join(rows, "\n"))}, format).Labels(l)
				if len(got.Reports) != len(reported) {
					t.Fatalf("%s %q: reports %v", header, rows, got.Reports)
				}
				return fmt.Sprint(got.ByID, got.Outcomes, got.Words, got.Dates, got.NoDay, got.Reports, got.History)
			}
			if first, second := read(), read(); first != second {
				t.Fatalf("%s %q:\n%s\n%s", header, rows, first, second)
			}
		}
	}
}

func TestWithdrawnReportsCauseWarnings(t *testing.T) {
	for _, text := range []string{
		"id,label,date x7,reported,2026-10-03 x7,cleared,2026-10-03",
		"id,label,date x7,SAR,2026-10-03 x7,false_positive,2026-10",
		"id,label,date,note x7,SAR,2026-10-03,a x7,cleared,,b",
		"id,label,date,note x7,gemeldet,2026-10-03,a x7,kein_Verdacht,2026-10-03,b",
	} {
		j := ReadJournal(File{"L", []byte(strings.ReplaceAll(text, " ", "\n"))}, JournalFormat{})
		got := j.Labels(new(Ledger))
		named := regexp.MustCompile(`^L:3: .*"x7".* line 2`).MatchString
		if len(got.Reports) > 0 || !slices.ContainsFunc(got.Warnings.Texts(), named) || got.Notices != nil {
			t.Errorf("%s: %+v", text, got)
		}
	}
	if got := journalOf("a,SAR", "a,cleared", "a,SAR").Labels(new(Ledger)).Warnings; got != nil {
		t.Errorf("a restored report: %q", got)
	}
	var lines []string
	for i := range 1000 {
		lines = append(lines, fmt.Sprintf("a%d,SAR\na%[1]d,cleared", i))
	}
	got := journalOf(lines...).Labels(new(Ledger)).Warnings.Texts()
	if len(got) != 1000 || !strings.Contains(got[0], "a999") || !strings.Contains(got[999], `"a0"`) {
		t.Error(got)
	}
}

func TestFooterOfSalesforce(t *testing.T) {
	const footer = `
"Closed cases"
"Copyright (c) 2000-2026 salesforce.com, inc. All rights reserved."
"Confidential Information - Do Not Distribute"
"Generated By:  Compliance  11/3/2026 9:30 AM"
"Example Bank"
`
	for _, end := range []string{"\n", "\r\n"} {
		rows := strings.ReplaceAll(`"a","SAR","2026-10"`+"\n"+footer, "\n", end)
		if j := journalOf(rows); j.Err() != nil || len(j.Events) != 1 {
			t.Error(j.Events, j.Err())
		}
		if j := journalOf(rows, "b,SAR"); len(j.Events) != 2 {
			t.Errorf("a line below the footer: %v", j.Events)
		}
	}
}

// Strangers must also work with Labels that the caller has constructed or restored.
func TestStrangersOfCopiedLabels(t *testing.T) {
	j, l := journalOf("a,SAR"), new(Ledger)
	if got := j.Strangers(l, Labels{Words: j.Labels(l).Words}); len(got) != 1 {
		t.Errorf("%q", got)
	}
}

func TestOpenLinesWithoutEffectCauseWarnings(t *testing.T) {
	for lines, want := range map[string]bool{
		"a,cleared,2026-10-15 a,open,2026-10-15":                 true,
		"a,cleared,2026-10-15 a,open,2026-10-31":                 true,
		"a,cleared,2026-10-15 a,pending,2026-09":                 true,
		"a,cleared,2026-10 a,open,":                              true,
		"a,cleared, a,open,2026-11":                              true,
		"a,open,2026-10-20 a,cleared,2026-10 a,open,2026-10-01":  true,
		"a,SAR,2026-10-15 a,cleared,2026-10 a,open,2026-10-15":   true,
		"a,open,2026-10 a,cleared,2026-10":                       false,
		"a,cleared,2026-10 a,open,2026-11":                       false,
		"a,cleared,2026-10 b,open,2026-10":                       false,
		"a,cleared,2026-10 a,open,2026-10 a,cleared,2026-10":     false,
		"a,cleared,2026-10 a,open,2026-10 a,reported,2026-10":    false,
		"a,cleared,2026-10 a,reported,2026-11 a,open,2026-10-15": false,
	} {
		rows := strings.Fields(lines)
		place := fmt.Sprintf("L.csv:%d: ", len(rows)+1)
		atLastLine := func(warning string) bool { return strings.HasPrefix(warning, place) }
		got := journalOf(rows...).Labels(new(Ledger))
		if slices.ContainsFunc(got.Warnings.Texts(), atLastLine) != want || (got.Notices != nil) != want {
			t.Errorf("%s: %q", lines, got.Warnings)
		}
		export := "id,label,date,alert\n" + strings.Join(rows, ",1\n") + ",1"
		if got := ReadJournal(File{"L.csv", []byte(export)}, JournalFormat{}).Labels(new(Ledger)); got.Notices != nil {
			t.Errorf("an export of %s: %q", lines, got.Notices)
		}
		if !want {
			continue
		}
		// Follow the advice, which names the line to delete.
		var line int
		_, advice, _ := strings.Cut(got.Notices[0], "on line ")
		if _, err := fmt.Sscan(advice, &line); err != nil {
			t.Fatal(err)
		}
		got = journalOf(slices.Delete(rows, line-2, line-1)...).Labels(new(Ledger))
		if got.Outcomes["a"] == Cleared || got.Warnings != nil {
			t.Errorf("%s without line %d: %+v", lines, line, got)
		}
	}
}
