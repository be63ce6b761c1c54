package analysis_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"riskprop/party/bank/store"
	"riskprop/party/config"
)

func TestAskedFindsOnlyRealDifferences(t *testing.T) {
	t.Parallel()
	// Payments are written as amount@date, followed by *count if the row aggregates several.
	rows := func(payments, format string) (text string) {
		for p := range strings.FieldsSeq(strings.NewReplacer("@1", "@2026-1", "=", "@").Replace(payments)) {
			p, count, _ := strings.Cut(p, "*")
			amount, date, _ := strings.Cut(p, "@")
			text += fmt.Sprintf(`T1,there,H1,here,"%s",`+format+"\n", amount, count, date)
		}
		return text
	}
	const agree, amount, date = "[] [] 0 0", "[amount] [] 0 0", "[date] [] 0 0"
	for _, c := range []struct{ name, listed, currency, booked, margin, want string }{
		{"sorted", "5@11-20 9@11-10", "EUR", "9@11-10 5@11-20", "", agree},
		{"German", "9.500=10.11.2026 5,25=11.11.26", "", "9500@11-10 5.25@11-11", "", agree},
		{"American", "9=11/10/2026 5=11/20/2026", "", "9@11-10 5@11-20", "", agree},
		{"serial number", "9=46336", "", "9@11-10", "", agree},
		{"ambiguous", "9=11/10/2026", "", "9@11-10", "", "[] [date] 0 0"},
		{"wrong either way", "9=11/10/2026", "", "9@11-20", "", date},
		{"rounded", "9.12@11-10 5.12@11-10", "", "9.1249@11-10 5.1249@11-10", "", agree},
		{"weekend", "9@11-13", "", "9@11-17", "", agree},
		{"sums of other days", "3@11-10*2 4@11-11", "", "1@11-10 6@11-11", "", agree},
		{"next month", "9@11-30", "", "", "9@12-01", "[] [] 9 0"},
		{"both ends", "1@11-02 5@11-16 9@11-30", "", "5@11-16", "1@10-30 9@12-01 7@12-02", "[] [] 10 0"},
		{"margin without dates", "9@11-30", "", "", "9@", "[] [date] 9 0"},
		{"margin not needed", "9@11-30", "", "9@11-30", "9@12-01", agree},
		{"in their margin", "5@11-16", "", "9@11-02 5@11-16", "", "[] [] 0 9"},
		{"part of a sum", "9@11-30", "", "", "12@12-01*2", "[] [amount] 12 0"},
		{"other currency", "158@11-10*2", "SEK", "9@11-10 5@11-11", "", "[] [amount] 0 0"},
		{"other currency, one more", "99@11-10 55@11-11", "SEK", "9@11-10", "", "[count] [amount] 0 0"},
		{"invented, for nothing", "0@11-10", "", "", "", amount},
		{"a cent", "9.01@11-10", "", "9@11-10", "", amount},
		{"less at the edge", "8@11-30", "", "9@11-30", "", amount},
		{"less than the margin", "8@11-30", "", "", "9@12-01", "[amount] [] 9 0"},
		{"far from the margin", "9@11-16", "", "", "9@12-01 9@", amount},
		{"not listed", "5@11-16", "", "9@11-04 5@11-16", "", amount},
		{"second a week late", "9@11-10 5@11-12", "", "9@11-10 5@11-19", "", date},
		{"a fee beside the margin", "8@11-30", "", "9@11-30", "7@12-01", amount},
		{"parts of two sums", "1@11-02 9@11-30", "", "", "4@10-30*2 12@12-01*2", "[] [amount] 16 0"},
		{"a fee beside part of a sum", "4@11-16 9@11-30", "", "5@11-16", "12@12-01*2", amount},
		{"invented beside part of a sum", "1@11-16 9@11-30", "", "", "12@12-01*3", "[amount] [] 12 0"},
		{"0.3.0, perhaps in the margin", "5@11-16 9@11-30", "", "5@11-16", "", "[] [amount] 0 0"},
		{"0.3.0, part of the margin", "9@11-30", "", "", "12@", "[] [amount] 12 0"},
		{"0.3.0, more than the margin", "13@11-30", "", "", "12@", "[amount] [] 12 0"},
		{"0.3.0, unknown pair", "9@11-30", "", "", "", amount},
		{"0.3.0, a fee", "4@11-16 9@11-30", "", "5@11-16", "", amount},
		{"0.3.0, invented", "5@11-16 1@11-17 9@11-30", "", "5@11-16", "", amount},
	} {
		totals := `{"currency":"EUR"}`
		if strings.HasPrefix(c.name, "0.3.0") {
			totals = `{"rows":{"outside":1}}`
		}
		r := requestResult(t, config.Parameters{}, "here", "H1,1\n",
			",,H1,here,1,2026-11-13\n"+rows(c.booked, "%[3]s"))
		r.Folder = filepath.Dir(requestFile(t, store.TotalsFile, totals))
		margin := "id_source,bank_source,id_destination,bank_destination,amount,count,date\n" + rows(c.margin, "%s,%s")
		if err := os.WriteFile(filepath.Join(r.Folder, store.MarginFile), []byte(margin), 0o600); err != nil {
			t.Fatal(err)
		}
		a := askedAbout(t, r, requestHeader+rows(c.listed, c.currency+",%s,%s,here"))[0]
		if got := fmt.Sprint(a.Differs, a.Unchecked, a.InMargin, a.NearEdge); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestAskedComparesTheSides(t *testing.T) {
	t.Parallel()
	for row, differs := range map[string]bool{
		"H3,here,T3,there,6000,,1,2026-11-11,here\n":           true,
		"t3,there,h3,here,6000,,1,2026-11-11,here\n":           false,
		"T3,there,H3,(outside),6000,,1,2026-11-11,(outside)\n": false,
	} {
		a := askedAbout(t, requestSample(t), requestHeader+row)[0]
		if a.Booked != 6000 || (a.Differs != nil) != differs {
			t.Errorf("%s%+v", row, a)
		}
	}
}

func TestAskedNamesTheRowThatDiffers(t *testing.T) {
	t.Parallel()
	rows := strings.NewReplacer(",there\n", ",here\n", "1100.", "1010.").Replace(requestT1)
	got := askedAbout(t, requestSample(t), requestHeader+rows)[0].Unmatched
	if len(got) != 2 || !strings.Contains(got[0], "1010.00") || !strings.Contains(got[1], "1100.00") {
		t.Errorf("%q", got)
	}
}
