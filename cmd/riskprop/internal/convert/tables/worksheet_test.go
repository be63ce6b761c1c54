package tables

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"regexp"
	"slices"
	"testing"

	"github.com/xuri/excelize/v2"
)

// withCalculation returns a workbook with the given attributes in its calcPr element. Its sheet has
// the columns id, unused and amount, and one row: the id 7, followed by cells.
func withCalculation(t *testing.T, attributes, cells string) []byte {
	data := workbookOf(t, nil)
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	check(t, err)
	book, err := fs.ReadFile(archive, "xl/workbook.xml")
	check(t, err)
	calcPr := regexp.MustCompile(`<calcPr[^>]*></calcPr>`)
	if !calcPr.Match(book) {
		t.Fatalf("no calcPr in %s", book)
	}
	data = withPart(t, data, "xl/workbook.xml", calcPr.ReplaceAllString(string(book), "<calcPr "+attributes+"/>"))
	const header = `<row><c t="str"><v>id</v></c><c t="str"><v>unused</v></c><c t="str"><v>amount</v></c></row>`
	return withPart(t, data, firstSheet, "<worksheet><sheetData>"+header+"<row><c><v>7</v></c>"+cells+"</row>"+sheetEnd)
}

func TestFormulas(t *testing.T) {
	const (
		computed = `calcId="191029"`
		onLoad   = `fullCalcOnLoad="1"`
		manual   = `calcMode="manual" calcOnSave="0"`
		refused  = ""
	)
	for _, c := range []struct{ name, calculation, cells, want string }{
		{"excelize", computed, `<c r="C2" t="str"><f>A2</f></c>`, refused},
		{"openpyxl", onLoad, `<c r="C2"><f>A2</f><v/></c>`, refused},
		{"empty number", computed, `<c r="C2"><f>A2</f><v></v></c>`, refused},
		{"shared", computed, `<c r="C2" t="str"><f t="shared" si="0"/></c>`, refused},
		{"XlsxWriter", onLoad, `<c r="C2"><f>A2</f><v>0</v></c>`, refused},
		{"XlsxWriter, manual", manual, `<c r="C2"><f>A2</f><v>0</v></c>`, refused},
		{"zero with decimals", `fullCalcOnLoad="true"`, `<c r="C2" t="n"><f>A2</f><v>0.0</v></c>`, refused},
		{"empty array", onLoad, `<c r="C2" t="str"><f t="array" ref="C2">A2</f><v></v></c>`, refused},
		{"padded array", onLoad, `<c><f t="array" ref="B2:C2">A2</f><v>0</v></c><c><v>0</v></c>`, refused},
		{"unpadded array", onLoad, `<c><f t="array" ref="B2:C9">A2</f><v/></c>`, refused},

		{"zero", computed, `<c r="C2"><f>A2-7</f><v>0</v></c>`, "n:7||n:0"},
		{"zero, flag off", `fullCalcOnLoad="0"`, `<c r="C2"><f>A2-7</f><v>0</v></c>`, "n:7||n:0"},
		{"empty text", computed, `<c r="C2" t="str"><f>""</f><v></v></c>`, "n:7||"},
		{"empty text, short tag", computed, `<c r="C2" t="str"><f t="shared" si="0"/><v/></c>`, "n:7||"},
		{"inline text", computed, `<c r="C2" t="inlineStr"><f>"x"</f><is><t>x</t></is></c>`, "n:7||x"},
		{"supplied result", onLoad, `<c r="C2"><f>A2+3</f><v>10</v></c>`, "n:7||n:10"},
		{"supplied false", onLoad, `<c r="C2" t="b"><f>A2=0</f><v>0</v></c>`, "n:7||false"},
		{"constant", onLoad, `<c r="C2"><v>0</v></c>`, "n:7||n:0"},
		{"array", computed, `<c><f t="array" ref="B2:C2">A2</f><v>0</v></c><c><v>0</v></c>`, "n:7|n:0|n:0"},
		{"unused", onLoad, `<c><f>A2</f><v>0</v></c><c><v>5</v></c>`, "n:7|\ufffd|n:5"},
		{"unused array", onLoad, `<c><f t="array" ref="B2:B9">A2</f></c><c><v>5</v></c>`, "n:7|\ufffd|n:5"},
		{"unused shared", onLoad, `<c><f t="shared" ref="B2:C9">A2</f></c><c><v>5</v></c>`, "n:7|\ufffd|n:5"},
		{"beyond the header", onLoad, `<c r="D2"><f>A2</f></c>`, "n:7||"},
	} {
		t.Run(c.name, func(t *testing.T) {
			rows, err := read(t, withCalculation(t, c.calculation, c.cells), Options{})
			if c.want == refused {
				if !errors.Is(err, errUncomputed) {
					t.Errorf("got %q, %v", rows, err)
				}
			} else if err != nil || !slices.Equal(rows[1:], []string{c.want}) {
				t.Errorf("got %q, %v; want %q", rows, err, c.want)
			}
		})
	}
}

// Excel writes a calculation chain, so its zeros are results even if it calculates only on request.
func TestManualCalculationInExcel(t *testing.T) {
	data := withCalculation(t, `calcMode="manual" calcOnSave="0"`, `<c r="C2"><f>A2-7</f><v>0</v></c>`)
	data = withPart(t, data, "xl/_rels/workbook.xml.rels", `<Relationships>`+
		`<Relationship Id="rId1" Type="x/worksheet" Target="worksheets/sheet1.xml"/>`+
		`<Relationship Id="rId2" Type="x/calcChain" Target="calcChain.xml"/></Relationships>`)
	wantRows(t, data, Options{}, "id|unused|amount", "n:7||n:0")
}

func TestRowAfterUncomputedFormula(t *testing.T) {
	table := open(t, workbookOf(t, func(f *excelize.File) error {
		return errors.Join(f.SetCellValue("Sheet1", "B4", nil), f.SetCellFormula("Sheet1", "B4", "A4"))
	}), Options{})
	if err := table.Next(); !errors.Is(err, errUncomputed) || table.Line != 4 {
		t.Errorf("line %d: %v", table.Line, err)
	}
	if err := table.Next(); err != nil || table.Row[1] != "9.000" {
		t.Errorf("%q, %v", table.Row, err)
	}
}
