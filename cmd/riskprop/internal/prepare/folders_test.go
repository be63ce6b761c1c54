package prepare

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
)

func TestFolderOfParts(t *testing.T) {
	const byPosition = "source: column 1, destination: column 2, amount: column 3, time: "
	for _, c := range []struct{ columns, header string }{
		{"source: from, destination: to, amount: amount, time: day", "from,to,amount\n"},
		{byPosition + "day", "from,to,amount\n"},
		{byPosition + "day", ""},
		{byPosition + "column 4", ""},
	} {
		t.Chdir(t.TempDir())
		write(t, "map.yaml", lines("version: 1 / transactions: {"+c.columns+"} / "+months))
		for path, text := range map[string]string{
			"t/_SUCCESS":                      "",
			"t/day=2026-10-31/part-00000.csv": c.header,
			"t/day=2026-10-31/part-00001.csv": c.header + "x,y,1\nx,y,2\n",
			"t/day=2026-11-01/part-00001.csv": c.header + "x,y,4\n",
		} {
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			write(t, path, text)
		}
		runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"t"}}).wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"x,a,y,a,3,0,\nx,a,y,a,4,1,\n")
	}
}

// The first payment is 5 EUR and the second is 800 HUF, by a column that the mapping may lack.
func TestCurrencyInNumberFormat(t *testing.T) {
	const start = "version: 1\ntransactions: {source: from, destination: to, amount: amount"
	const converted = ", currency: currency}\nrates: {EUR: 1, HUF: 0.0025}"
	for _, c := range []struct{ formats, mapping, want string }{
		{"€ HUF", "}", ""},
		{"€ €", "}", "805"},
		{"€ EUR", "}", "805"},
		{"€ HUF", converted, "7"},
		{"$ $", converted, "7"},
	} {
		book := excelize.NewFile()
		err := book.SetSheetRow("Sheet1", "A1", &[]string{"from", "to", "amount", "currency"})
		for i, row := range [][]any{{1, 2, 5, "EUR"}, {1, 2, 800, "HUF"}} {
			line := strconv.Itoa(i + 2)
			code := "#,##0 [$" + strings.Fields(c.formats)[i] + "]"
			style, other := book.NewStyle(&excelize.Style{CustomNumFmt: &code})
			err = errors.Join(err, other, book.SetSheetRow("Sheet1", "A"+line, &row),
				book.SetCellStyle("Sheet1", "A"+line, "D"+line, style))
		}
		file, other := book.WriteToBuffer()
		if err := errors.Join(err, other); err != nil {
			t.Fatal(err)
		}
		o := prepare(t, start+c.mapping, file.String())
		if c.want == "" {
			o.wantProblem(t, "t1.csv:3")
			continue
		}
		o.wantSuccess(t)
		wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,"+c.want+",0,\n")
	}
}

// TestSuggestForAFolder: the draft has the partition column, and reads the folder.
func TestSuggestForAFolder(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, day := range []string{"2026-10-01", "2026-10-02"} {
		if err := os.MkdirAll("export/booking_date="+day, 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, "export/booking_date="+day+"/part-00000.csv", "payer,payee,amount\n1,2,3.50\n")
		write(t, "export/booking_date="+day+"/part-00001.csv", "")
	}
	draft := runWith(t, Options{Suggest: true, Bank: "a", Files: []string{"export"}})
	draft.wantSuccess(t)
	write(t, "map.yaml", draft.stdout)
	runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"export"}}).wantSuccess(t)
	if r := checkKept(t, "out/a"); !slices.Equal(r.Daily[:2], []float64{1, 1}) {
		t.Errorf("%+v from\n%s", r, draft.stdout)
	}
}
