package tables

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/xuri/excelize/v2"

	"riskprop/party/ledger/tabular"
	"riskprop/party/partytest/long"
)

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// read returns the header and up to 1,000 rows. Typed cells are prefixed with their kind, such as
// "n:" for a number. Columns named "unused" are not passed to Table.Use.
func read(t testing.TB, data []byte, o Options) ([]string, error) {
	path := filepath.Join(t.TempDir(), "t")
	check(t, os.WriteFile(path, data, 0o600))
	table, err := Open(path, o)
	if err != nil {
		return nil, err
	}
	defer table.Close()
	var used []int
	for i, name := range table.Header {
		if name != "unused" {
			used = append(used, i)
		}
	}
	table.Use(used...)
	rows := []string{strings.Join(table.Header, "|")}
	for err := table.Next(); err != io.EOF && len(rows) <= 1000; err = table.Next() {
		if err != nil {
			return rows, err
		}
		for i := range table.Row {
			table.Row[i] = []string{"", "n:", "d:", "l:", "i:"}[table.Kind(i)] + table.Row[i]
		}
		rows = append(rows, strings.Join(table.Row, "|"))
	}
	return rows, nil
}

func open(t *testing.T, data []byte, o Options) *Table {
	path := filepath.Join(t.TempDir(), "t")
	check(t, os.WriteFile(path, data, 0o600))
	table, err := Open(path, o)
	check(t, err)
	t.Cleanup(func() { check(t, table.Close()) })
	return table
}

func wantRows(t *testing.T, data []byte, o Options, want ...string) {
	t.Helper()
	if got, err := read(t, data, o); err != nil || !slices.Equal(got, want) {
		t.Errorf("got  %q, %v\nwant %q", got, err, want)
	}
}

func wantError(t *testing.T, data []byte, o Options, word string) {
	t.Helper()
	if got, err := read(t, data, o); err == nil || !strings.Contains(err.Error(), word) {
		t.Errorf("got %.80q, %v; want an error with %q", got, err, word)
	}
}

func gzipped(t testing.TB, data []byte) []byte {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write(data)
	check(t, err, w.Close())
	return out.Bytes()
}

// withPart returns a copy of a ZIP archive with the named file added or replaced. A nil archive is
// treated as empty.
func withPart(t testing.TB, archive []byte, name, text string) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	if old, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive))); err == nil {
		for _, f := range slices.DeleteFunc(old.File, func(f *zip.File) bool { return f.Name == name }) {
			check(t, w.Copy(f))
		}
	}
	part, err := w.Create(name)
	check(t, err)
	_, err = io.WriteString(part, text)
	check(t, err, w.Close())
	return out.Bytes()
}

func TestCompressedText(t *testing.T) {
	text := []byte("PARENT,PAR1\n1,2\n")
	encoder, err := zstd.NewWriter(nil)
	check(t, err)
	wantRows(t, text, Options{}, "PARENT|PAR1", "1|2")
	for _, data := range [][]byte{gzipped(t, text), encoder.EncodeAll(text, nil)} {
		wantRows(t, data, Options{}, "PARENT|PAR1", "1|2")
		wantError(t, data[:len(data)-3], Options{}, "damaged")
	}
}

func TestOtherFormatsAreNamed(t *testing.T) {
	var archive bytes.Buffer
	check(t, tar.NewWriter(&archive).WriteHeader(&tar.Header{Name: "a.csv"}))
	for name, text := range map[string]string{
		"camt.053": "\ufeff" + `<?xml version="1.0"?><Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.02">`,
		"XML":      "<rows>\n<row/></rows>", "HTML": "<!DOCTYPE html><html>", "MT940": "940\r\n:20:X\r\n:25:1/2\r\n:61:1,00",
		"JSON": `[{"a":1,"b":2}]`, "PDF": "%PDF-1.7", "(xls)": "\xd0\xcf\x11\xe0\xa1\xb1", "tar archive": archive.String(),
		"ZIP": string(withPart(t, nil, "a.csv", "")), "(ods)": string(withPart(t, nil, "mimetype", "")),
	} {
		wantError(t, []byte(text), Options{}, name)
		wantError(t, gzipped(t, []byte(text)), Options{}, name)
	}
}

func parquetOf[Row any](t testing.TB, rows []Row, options ...parquet.WriterOption) []byte {
	var out bytes.Buffer
	check(t, parquet.Write(&out, rows, options...))
	return out.Bytes()
}

type booking struct {
	Payer  struct{ IBAN *string }
	Kind   string  `parquet:"kind,dict"`
	Note   string  `parquet:"note,delta"`
	Small  int32   `parquet:"small,decimal(3:9)"`
	Large  int64   `parquet:"large,decimal(2:18)"`
	Fixed  [2]byte `parquet:"fixed,decimal(2:4)"`
	Day    int32   `parquet:"day,date"`
	UTC    int64   `parquet:"utc,timestamp(millisecond)"`
	Local  int64   `parquet:"local,timestamp(microsecond:local)"`
	Old    deprecated.Int96
	Real   float64
	Serial uint32
	Flag   bool
	Tags   []string `parquet:"unused,list"`
}

func bookings() []booking {
	when := time.Date(2026, 10, 31, 23, 30, 0, 0, time.UTC)
	b := booking{Kind: "wages", Note: "May", Small: -1234, Large: 900000, Fixed: [2]byte{0xff, 0xfb},
		Day: int32(when.Unix() / 86400),
		UTC: when.UnixMilli(), Local: when.UnixMicro(), Old: deprecated.Int96{1e9, 0, 2461345}, Real: 0.1, Serial: 4e9, Flag: true}
	other := b
	other.Payer.IBAN, other.Real, other.Tags = new("A1"), 1234567890123456789, []string{"x", "y"}
	return []booking{b, other, b}
}

func TestParquet(t *testing.T) {
	const same = "|wages|May|n:-1.234|n:9000|n:-0.05|d:2026-10-31|" +
		"i:2026-10-31T23:30:00Z|l:2026-10-31T23:30:00|i:2026-10-31T00:00:01Z|"
	const first = same + "n:0.1|n:4000000000|true|"
	codecs := []compress.Codec{&parquet.Uncompressed, &parquet.Snappy, &parquet.Gzip, &parquet.Zstd,
		&parquet.Brotli, &parquet.Lz4Raw}
	for i, codec := range codecs {
		data := parquetOf(t, bookings(), parquet.Compression(codec), parquet.DataPageVersion(1+i%2), parquet.MaxRowsPerRowGroup(2))
		for _, data := range [][]byte{data, gzipped(t, data)} {
			wantRows(t, data, Options{}, "Payer.IBAN|kind|note|small|large|fixed|day|utc|local|Old|Real|Serial|Flag|unused",
				first, "A1"+same+"n:1.2345678901234568E+18|n:4000000000|true|", first)
		}
		wantError(t, data[:len(data)-1], Options{}, "damaged")
	}
	wantError(t, parquetOf(t, []struct{ List []int }{{[]int{1}}}), Options{}, `:2: column "List"`)
}

// omitEmptyCodec encodes empty input as zero bytes, as parquet-java does in version 2 data pages.
type omitEmptyCodec struct{ compress.Codec }

func (c omitEmptyCodec) Encode(dst, src []byte) ([]byte, error) {
	if len(src) == 0 {
		return dst[:0], nil
	}
	return c.Codec.Encode(dst, src)
}

func TestParquetPageOfNulls(t *testing.T) {
	type row struct {
		ID  string
		Fee *float64
	}
	rows := []row{{"a", nil}, {"b", new(0.5)}}
	codecs := []compress.Codec{&parquet.Snappy, &parquet.Gzip, &parquet.Zstd, &parquet.Brotli, &parquet.Lz4Raw}
	for _, codec := range codecs {
		t.Run(codec.String(), func(t *testing.T) {
			data := parquetOf(t, rows, parquet.Compression(omitEmptyCodec{codec}), parquet.DataPageVersion(2),
				parquet.MaxRowsPerRowGroup(1))
			wantRows(t, data, Options{}, "ID|Fee", "a|n:", "b|n:0.5")
		})
	}
}

// This test runs in a subprocess to capture parquet-go's warnings, which are written with println.
func TestPaddedParquet(t *testing.T) {
	const child = "RISKPROP_TEST_PADDED"
	if os.Getenv(child) == "" {
		cmd := exec.Command(os.Args[0], "-test.run=^TestPaddedParquet$")
		cmd.Env = append(os.Environ(), child+"=1")
		if out, err := cmd.CombinedOutput(); err != nil || bytes.Contains(out, []byte("parquet:")) {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	// Fastparquet 2025.12 wrote these with times="int96", in two row groups.
	for _, codec := range []string{"uncompressed", "snappy", "zstd"} {
		data, err := os.ReadFile("testdata/padded." + codec + ".parquet")
		check(t, err)
		wantRows(t, data, Options{}, "id|kind|n|time", "a|cash|n:0|i:2026-10-01T00:00:00Z", "|wire|n:1|i:",
			"|cash|n:0|i:2026-10-03T12:00:00Z")
	}
}

func TestTypedNumbersIgnoreTheDecimalSetting(t *testing.T) {
	path := filepath.Join(t.TempDir(), "t")
	check(t, os.WriteFile(path, parquetOf(t, []struct {
		Typed float64
		Text  string
	}{{1.234, "1.234"}}), 0o600))
	table, err := Open(path, Options{Options: tabular.Options{Decimal: ','}})
	check(t, err)
	check(t, table.Next(), table.Close())
	for field, want := range []string{"1.234", "1234"} {
		if n, err := table.Number(field); err != nil || n.String() != want {
			t.Errorf("field %d: %s, %v", field, n, err)
		}
	}
}

// readBounded fails the test if reading data allocates more than 250 MiB.
func readBounded(t *testing.T, data []byte) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := read(t, data, Options{})
	if runtime.ReadMemStats(&after); after.TotalAlloc-before.TotalAlloc > 250<<20 {
		t.Fatalf("%d bytes allocated: %v", after.TotalAlloc-before.TotalAlloc, err)
	}
}

func TestHugeCountsInParquet(t *testing.T) {
	data := parquetOf(t, slices.Repeat(bookings(), 10))
	for at := 0; at < len(data); at += 5 {
		corrupt := slices.Clone(data)
		copy(corrupt[at:], "\xfe\xff\xff\xff\x07")
		readBounded(t, corrupt)
	}
	if runsFit([]byte("\xfe\xff\xff\xff\x07\x01"), 1, 100) {
		t.Error("a run of a billion values fits a page of 100")
	}
}

func FuzzParquet(f *testing.F) {
	f.Add(parquetOf(f, bookings()))
	f.Add(parquetOf(f, bookings(), parquet.DataPageVersion(1), parquet.Compression(&parquet.Snappy)))
	padded, err := os.ReadFile("testdata/padded.uncompressed.parquet")
	check(f, err)
	f.Add(padded)
	f.Fuzz(func(t *testing.T, data []byte) {
		table := new(Table)
		err := table.openParquet("t", io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data))), Options{})
		for rows := 0; err == nil && rows < 100; rows++ {
			table.Use()
			if err = table.Next(); err == nil && len(table.Row) != len(table.Reader.Header) {
				t.Fatalf("%q under %q", table.Row, table.Reader.Header)
			}
		}
	})
}

// workbookOf returns a workbook with a title, a header, two data rows and a total. It applies edit,
// if not nil, before saving.
func workbookOf(t testing.TB, edit func(f *excelize.File) error) []byte {
	f := excelize.NewFile()
	padded, err := f.NewStyle(&excelize.Style{CustomNumFmt: new("000000")})
	money, other := f.NewStyle(&excelize.Style{CustomNumFmt: new(`#,##0 "USD";[Red]-#,##0`)})
	check(t, err, other, f.SetCellStr("Sheet1", "A1", "October"),
		f.SetSheetRow("Sheet1", "A3", &[]string{"id", "amount", "date", "unused"}),
		f.SetSheetRow("Sheet1", "A4", &[]any{4101, 1234.5600000000002, time.Date(2026, 10, 31, 0, 0, 0, 0, time.UTC), true}),
		f.SetSheetRow("Sheet1", "A5", &[]any{int64(1234567890123450000), "9.000", time.Date(2026, 10, 31, 23, 59, 59, 9e8, time.UTC)}),
		f.SetCellStr("Sheet1", "A7", "Total"), f.SetCellFormula("Sheet1", "B7", "SUM(B4:B5)"),
		f.SetCellStyle("Sheet1", "A4", "A4", padded), f.SetCellStyle("Sheet1", "B4", "B4", money))
	if edit != nil {
		check(t, edit(f))
	}
	out, err := f.WriteToBuffer()
	check(t, err)
	return out.Bytes()
}

func TestWorkbook(t *testing.T) {
	want := []string{"id|amount|date|unused", "n:004101|n:1234.56|d:2026-10-31|true",
		"n:1.23456789012345E+18|9.000|l:2026-10-31T23:59:59.9|"}
	wantRows(t, workbookOf(t, nil), Options{}, want...)
	two := workbookOf(t, func(f *excelize.File) error {
		_, err := f.NewSheet("Notes")
		return errors.Join(err, f.SetCellStr("Notes", "A1", "read me"))
	})
	wantRows(t, two, Options{Options: tabular.Options{IsHeader: tabular.HasColumns("id")}}, want...)
	wantRows(t, two, Options{Sheet: "notes"}, "read me")
	wantError(t, two, Options{}, "Notes")
	wantError(t, two, Options{Sheet: "May"}, "Sheet1")
	wantError(t, workbookOf(t, func(f *excelize.File) error { return f.MergeCell("Sheet1", "C4", "C5") }),
		Options{}, `:4: column "date"`)
}

const firstSheet = "xl/worksheets/sheet1.xml"
const sheetStart = `<worksheet><sheetData><row><c t="inlineStr"><is><t>id</t></is></c></row>`
const sheetEnd = `</sheetData></worksheet>`

func TestUnreadSheetsAreNamed(t *testing.T) {
	header, row := []any{"id", "amount", "date"}, []any{"x", 5, "2026-10-31"}
	for _, c := range []struct {
		sheet string
		rows  [][]any
		named bool
	}{
		{"", [][]any{row}, true},
		{"", [][]any{{"Page 2"}, {"no", "sum", "day"}, row}, true},
		{"sheet1", [][]any{row}, true},
		{"sheet1", [][]any{header, row}, true},
		{"sheet1", [][]any{{"id"}, {"x"}}, true},
		{"", [][]any{{"select 1"}}, false},
		{"sheet1", [][]any{{"Period", "2026-10"}, {"Rows", 2}}, false},
	} {
		data := workbookOf(t, func(f *excelize.File) error {
			_, err := f.NewSheet("More")
			for i, row := range c.rows {
				err = errors.Join(err, f.SetSheetRow("More", "A"+strconv.Itoa(i+1), &row))
			}
			return err
		})
		table := open(t, data, Options{Sheet: c.sheet, Options: tabular.Options{IsHeader: tabular.HasColumns("id")}})
		notes := strings.Join(table.Notes().Texts(), "\n")
		if table.Sheet != "Sheet1" || strings.Contains(notes, `"More"`) != c.named ||
			strings.Contains(notes, "Sheet1") {
			t.Errorf("%v: read %s: %s", c, table.Sheet, notes)
		}
	}
}

func TestNumberFormats(t *testing.T) {
	for _, c := range [][2]string{
		{`0000000;@`, "0004101"},
		{`0000000;\-0000000;0`, "0004101"},
		{`[$-409]0000000_ `, "0004101"},
		{`#0000000`, "0004101"},
		{`000-0000`, "0004101"},
		{`General;@`, "4101"},
		{`#,##0.00`, "4101"},
		{`0.00%`, "4101"},
		{`0.00E+00`, "4101"},
		{`#,##0.00\ [$€-407]`, "4101€"},
		{`[$HUF]\ #,##0`, "4101HUF"},
		{`[$$-409]0`, "4101$"},
		{`0\ [$лв.-402]`, "4101лв"},
		{`"$"#,##0_);[Red]\("$"#,##0\)`, "4101$"},
		{`0 \C\H\F`, "4101CHF"},
		{`General "zł"`, "4101zł"},
		{`£0`, "4101£"},
		{`_-* #,##0.00\ "€"_-;\-* #,##0.00\ "€"_-;_-* "-"??\ "€"_-;_-@_-`, "4101€"},
		{`_-* #,##0.00\ _€_-;\-* #,##0.00\ _€_-`, "4101"},
		{`0 "CR";0 "DR"`, "4101"},
		{`0 "items"`, "4101"},
	} {
		code, want := c[0], c[1]
		table := open(t, workbookOf(t, func(f *excelize.File) error {
			style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
			return errors.Join(err, f.SetCellStyle("Sheet1", "A4", "A4", style))
		}), Options{})
		check(t, table.Next())
		if n, err := table.Number(0); err != nil || n.String() != "4101" || table.Row[0]+n.Currency != want {
			t.Errorf("%s: %q, %+v, %v", code, table.Row[0], n, err)
		}
		check(t, table.Next())
		if n, err := table.Number(0); err != nil || n.Currency != "" {
			t.Errorf("%s: the next row has %+v, %v", code, n, err)
		}
	}
}

func TestWorkbookLayouts(t *testing.T) {
	data := workbookOf(t, nil)
	want, err := read(t, data, Options{})
	check(t, err)
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	check(t, err)
	for _, changes := range [][]string{
		{"xl/", ""},
		{"xl/", "Book/Parts/", "workbook.xml", "Main.xml", "styles.xml", "s.xml", "sharedStrings.xml", "t.xml"},
		{`Target="xl/`, `Target="./xl/`, `Target="styles`, `Target="../xl/styles`,
			`Target="worksheets/`, `Target="/xl/worksheets\`},
		{"http://schemas.openxmlformats.org/officeDocument/2006/", "http://purl.oclc.org/ooxml/officeDocument/",
			"http://schemas.openxmlformats.org/spreadsheetml/2006/", "http://purl.oclc.org/ooxml/spreadsheetml/"},
	} {
		var moved []byte
		replacer := strings.NewReplacer(changes...)
		for _, f := range archive.File {
			text, err := fs.ReadFile(archive, f.Name)
			check(t, err)
			moved = withPart(t, moved, replacer.Replace(f.Name), replacer.Replace(string(text)))
		}
		wantRows(t, moved, Options{}, want...)
	}
}

func TestDamagedWorksheets(t *testing.T) {
	long.NoRace(t)
	for word, rest := range map[string]string{
		"incomplete":     `<row><c><v>1</v></c></row>`,
		"formula":        `<row><c><f>A1</f><v/></c></row></sheetData></worksheet>`,
		"#REF!":          `<row><c t="e"><v>#REF!</v></c></row></sheetData></worksheet>`,
		"inconsistent":   `<row><c t="s"><v>99</v></c></row></sheetData></worksheet>`,
		"bytes":          "<row><c><v>" + strings.Repeat("1", 2<<20),
		"times its size": strings.Repeat(" ", 24<<20),
	} {
		wantError(t, withPart(t, workbookOf(t, nil), firstSheet, sheetStart+rest), Options{}, word)
	}
}

func FuzzWorksheet(f *testing.F) {
	f.Add(sheetStart + `<row r="3"><c r="A3" s="3"><v>4.5</v></c><c t="s"><v>0</v></c></row><mergeCell ref="A3:A4"/>`)
	f.Fuzz(func(t *testing.T, text string) {
		p := partOf(strings.NewReader(text))
		book := &workbook{offsets: []uint32{0, 0}, formats: []numberFormat{{digits: 6}, 3: {date: true}}}
		w := &worksheet{xmlPart: p, book: book, merged: make(map[int]int)}
		r, err := tabular.FromRecords("t", w.next, tabular.Options{})
		for err == nil {
			if err = r.Next(); err == nil && len(r.Row) != len(r.Header) {
				t.Fatalf("%q under %q", r.Row, r.Header)
			}
		}
	})
}
