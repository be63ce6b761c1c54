package convert_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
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

// The workbook has payments of 5 EUR and 800 HUF. If its currency column is not mapped, the cells'
// number formats determine the currency.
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

// The mapping suggested for a partitioned folder must use the partition column and convert the
// folder successfully.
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

// prepareFolder runs prepare on a new folder containing files, a map from path to content.
func prepareFolder(t *testing.T, columns string, files map[string]string) outcome {
	t.Helper()
	t.Chdir(t.TempDir())
	write(t, "map.yaml", lines("version: 1 / transactions: {"+columns+"} / "+months))
	for path, text := range files {
		if err := os.MkdirAll(filepath.Dir("t/"+path), 0o700); err != nil {
			t.Fatal(err)
		}
		write(t, "t/"+path, text)
	}
	return runWith(t, Options{Map: "map.yaml", Out: "out", Bank: "a", Banks: 3, Files: []string{"t"}})
}

func TestFolderThatWasLoadedTwice(t *testing.T) {
	const columns, table = "source: f, destination: t, amount: x, time: day", "f,t,x\n1,2,3\n"
	for second, repeated := range map[string]bool{"load=2/day=2026-10-01": true, "load=1/day=2026-10-02": false} {
		o := prepareFolder(t, columns, map[string]string{"load=1/day=2026-10-01/a.csv": table,
			second + "/a.csv": table})
		if repeated {
			o.wantDoubts(t, "overlapping-files", second+"/a.csv")
		} else if o.wantSuccess(t); strings.Contains(o.stderr, second) {
			t.Errorf("%s: %s", second, o.stderr)
		}
	}
}

func TestDelimiterOfPartsWithoutAHeader(t *testing.T) {
	prepareFolder(t, "source: column 1, destination: column 2, amount: column 3, time: day",
		map[string]string{"day=2026-10-01/part-0.csv": "1,2,3,rent; nov\n1,2,4,\n"}).wantSuccess(t)
	wantFile(t, "a/transactions.csv", transactions+"1,a,2,a,7,0,\n")
}

// A valid compressed file is never empty, so a zero-byte one indicates a failed copy.
func TestEmptyCompressedPart(t *testing.T) {
	prepareFolder(t, "source: f, destination: t, amount: x, time: d", map[string]string{
		"part-00000.csv": "f,t,x,d\n1,2,3,2026-10-01\n", "part-00001.csv.gz": "",
	}).wantProblem(t, "part-00001.csv.gz")
}

// Parquet stores timestamps in UTC, so the local booking date is uncertain without time.zone.
func TestInstantsWithoutAZone(t *testing.T) {
	type row struct {
		F, T, X int64
		D       time.Time `parquet:",timestamp(millisecond)"`
	}
	for minutes, warned := range map[time.Duration]bool{0: false, 23*60 + 17: true} {
		var file bytes.Buffer
		at := time.Date(2026, 10, 1, 0, 0, 0, 0, time.UTC).Add(minutes * time.Minute)
		if err := parquet.Write(&file, []row{{1, 2, 3, at}}); err != nil {
			t.Fatal(err)
		}
		o := prepareFolder(t, "source: f, destination: t, amount: x, time: d", map[string]string{"a": file.String()})
		o.wantSuccess(t)
		if strings.Contains(o.stderr, "time.zone") != warned {
			t.Errorf("%s: %s", at, o.stderr)
		}
	}
}
