package tables

// These tests check that this package reads random files the same way as parquet-go and excelize.

import (
	"bytes"
	"fmt"
	"io"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/xuri/excelize/v2"

	"riskprop/party/ledger/tabular"
	"riskprop/party/partytest/long"
)

// randomText returns a random mix of markup, escapes and characters that are invalid in XML,
// between "a" and "z".
func randomText(r *rand.Rand) string {
	pieces := []string{"0", "7", " ", "ü", "漢", "<", "&amp;", `"`, "\n", "\t", "\x01", "_x0041_", "_x"}
	text := "a"
	for range r.IntN(6) {
		text += pieces[r.IntN(len(pieces))]
	}
	return text + "z"
}

type randomRow struct {
	Plain  string    `parquet:"plain,plain"`
	Dict   *string   `parquet:"dict,dict"`
	Delta  string    `parquet:"delta,delta"`
	Signed int64     `parquet:"signed,delta"`
	Small  uint32    `parquet:"small,dict"`
	Large  uint64    `parquet:"large"`
	Real   float64   `parquet:"real,split"`
	Cents  int64     `parquet:"cents,decimal(2:18)"`
	Milli  time.Time `parquet:"milli,timestamp(millisecond)"`
	Micro  time.Time `parquet:"micro,timestamp(microsecond)"`
	Nano   time.Time `parquet:"nano,timestamp(nanosecond)"`
	Key    uuid.UUID `parquet:"key,uuid"`
	Flag   bool      `parquet:"flag"`
}

func (r randomRow) String() string {
	if r.Dict == nil {
		r.Dict = new("")
	}
	cents := strings.TrimSuffix(strings.TrimRight(big.NewRat(r.Cents, 100).FloatString(2), "0"), ".")
	instant := func(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
	return fmt.Sprintf("%s|%s|%s|n:%d|n:%d|n:%d|n:%v|n:%s|i:%s|i:%s|i:%s|%s|%t",
		r.Plain, *r.Dict, r.Delta, r.Signed, r.Small, r.Large, r.Real, cents,
		instant(r.Milli), instant(r.Micro), instant(r.Nano), r.Key, r.Flag)
}

func TestParquetAgainstLibrary(t *testing.T) {
	long.NoRace(t)
	codecs := []compress.Codec{&parquet.Uncompressed, &parquet.Snappy, &parquet.Gzip, &parquet.Zstd, &parquet.Lz4Raw}
	for seed := range 10 {
		r := rand.New(rand.NewPCG(uint64(seed), 0))
		rows := make([]randomRow, 1+r.IntN(400))
		for i := range rows {
			when := time.Unix(0, r.Int64N(4e18)-1e18)
			rows[i] = randomRow{randomText(r), nil, randomText(r), int64(r.Uint64()), r.Uint32(), r.Uint64(),
				float64(r.IntN(2e6)-1e6) / 100, r.Int64N(2e9) - 1e9, when, when, when,
				uuid.NewMD5(uuid.Nil, []byte{byte(i)}), i%3 == 0}
			if r.IntN(3) > 0 {
				rows[i].Dict = new(randomText(r))
			}
		}
		data := parquetOf(t, rows, parquet.Compression(codecs[seed%5]), parquet.DataPageVersion(1+seed%2),
			parquet.PageBufferSize(200+r.IntN(2000)), parquet.MaxRowsPerRowGroup(50+r.Int64N(400)))
		theirs, err := parquet.Read[randomRow](bytes.NewReader(data), int64(len(data)))
		check(t, err)
		ours, err := read(t, data, Options{})
		if err != nil || len(ours) != 1+len(theirs) {
			t.Fatalf("seed %d: %d lines for %d rows: %v", seed, len(ours), len(theirs), err)
		}
		for i, row := range theirs {
			if ours[i+1] != row.String() {
				t.Fatalf("seed %d, row %d:\ngot  %q\nwant %q", seed, i, ours[i+1], row)
			}
		}
	}
}

// randomWorkbook returns a workbook with some empty rows and cells. It uses inline strings for odd
// seeds and shared strings otherwise.
func randomWorkbook(t *testing.T, seed uint64) []byte {
	r, f := rand.New(rand.NewPCG(seed, 0)), excelize.NewFile()
	check(t, f.SetWorkbookProps(&excelize.WorkbookPropsOptions{Date1904: new(seed%3 == 0)}))
	padded, err := f.NewStyle(&excelize.Style{CustomNumFmt: new("00000000;@")})
	date, other := f.NewStyle(&excelize.Style{CustomNumFmt: new("yyyy-mm-dd")})
	check(t, err, other)
	var stream *excelize.StreamWriter
	if seed%2 == 1 {
		stream, err = f.NewStreamWriter("Sheet1")
		check(t, err)
	}
	for line := 1; line < 100; line += 1 + r.IntN(2) {
		row := []any{"id", "a", "b", "c", "d"}
		for i := 1; i < len(row) && line > 1; i++ {
			row[0] = fmt.Sprint("row", line)
			row[i] = []any{nil, randomText(r), r.IntN(1e9), float64(r.IntN(2e6)-1e6) / 100,
				[]excelize.RichTextRun{{Text: randomText(r)}, {Text: randomText(r), Font: &excelize.Font{}}},
				excelize.Cell{StyleID: padded, Value: r.IntN(1e6)},
				excelize.Cell{StyleID: date, Value: 100 + r.IntN(6e4)},
			}[r.IntN(7)]
		}
		if stream != nil {
			check(t, stream.SetRow(fmt.Sprint("A", line), row))
			continue
		}
		for i, value := range row {
			name := fmt.Sprintf("%c%d", 'A'+i, line)
			switch v := value.(type) {
			case excelize.Cell:
				check(t, f.SetCellValue("Sheet1", name, v.Value), f.SetCellStyle("Sheet1", name, name, v.StyleID))
			case []excelize.RichTextRun:
				check(t, f.SetCellRichText("Sheet1", name, v))
			default:
				check(t, f.SetCellValue("Sheet1", name, v))
			}
		}
	}
	if stream != nil {
		check(t, stream.Flush())
	}
	out, err := f.WriteToBuffer()
	check(t, err)
	return out.Bytes()
}

// wantAsExcelize checks that each cell below the header matches the value that excelize reads.
func wantAsExcelize(t *testing.T, data []byte) {
	t.Helper()
	f, err := excelize.OpenReader(bytes.NewReader(data))
	check(t, err)
	theirs, err := f.GetRows("Sheet1")
	check(t, err, f.Close())
	table := open(t, data, Options{Options: tabular.Options{IsHeader: tabular.HasColumns("id")}})
	for line, row := range theirs[1:] {
		if len(row) == 0 {
			continue
		}
		check(t, table.Next())
		row = append(row, make([]string, len(table.Row)-len(row))...)
		if got, want := fmt.Sprintf("%d %q", table.Line, table.Row), fmt.Sprintf("%d %q", line+2, row); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
	}
	if err := table.Next(); err != io.EOF {
		t.Errorf("after the last row: %q, %v", table.Row, err)
	}
}

func TestWorkbookAgainstLibrary(t *testing.T) {
	long.NoRace(t)
	for seed := range uint64(6) {
		wantAsExcelize(t, randomWorkbook(t, seed))
	}
	for _, cell := range []string{
		`t="inlineStr"><v>950</v><is><t>950</t></is>`, `t="inlineStr"><is><t>950</t></is><v>0</v>`,
		`t="inlineStr"><v>950</v>`, `t="n"><v>950</v><is><t>950.00</t></is>`, `t="s"><v>0</v><is><t>1</t></is>`,
		`t="str"><f>A1</f><v>x</v><is><t>x</t></is>`, `t="inlineStr"><is><t>漢</t><rPh><t>かん</t></rPh></is>`,
	} {
		wantAsExcelize(t, withPart(t, workbookOf(t, nil), firstSheet, sheetStart+"<row><c "+cell+"</c></row>"+sheetEnd))
	}
}
