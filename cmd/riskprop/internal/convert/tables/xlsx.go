package tables

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/xuri/excelize/v2"

	"riskprop/party/ledger/tabular"
)

// Workbook size limits, in uncompressed bytes.
const (
	maxWorkbook = 1 << 30
	maxStrings  = 128 << 20
	maxMetadata = 16 << 20
	maxRatio    = 100 // maximum compression ratio; the first maxMetadata bytes are exempt
)

// workbook is an xlsx file: a ZIP archive whose entries are called parts. Excelize reads its sheet
// list and styles. The cells are streamed by [worksheet], because excelize's iterator hides cell
// types, treats an XML error as the end of the sheet, and copies large sheets to the temporary
// directory.
type workbook struct {
	parts    map[string]*zip.File // archive entries, keyed by lower-case name
	sheets   []sheet
	formats  []numberFormat // number format of each cell style
	date1904 bool
	shared   strings.Builder // all shared strings, concatenated
	offsets  []uint32        // string i spans offsets[i] to offsets[i+1] in shared
	unpacked uint64          // uncompressed size of the parts opened so far
	packed   uint64          // file size in bytes

	uncalculated bool // saved without calculating, so a formula's 0 or "" is a placeholder
}

type sheet struct {
	name, part string
	hidden     bool
}

// numberFormat describes how a cell's number format affects its value.
type numberFormat struct {
	date     bool
	digits   int    // width to which integers are zero-padded
	currency string // displayed currency symbol or code
}

func (t *Table) openXLSX(name string, data *io.SectionReader, o Options) error {
	b := &workbook{parts: make(map[string]*zip.File), offsets: []uint32{0}, packed: uint64(data.Size())}
	if err := b.open(data); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	t.currencies = make(map[int]string)
	var all, filled, fitting []string
	firstRows := make(map[string][]string)
	for _, s := range b.sheets {
		all = append(all, s.name)
		named := strings.EqualFold(o.Sheet, s.name)
		if s.hidden && !named {
			continue
		}
		p, err := b.openPart(s.part, maxWorkbook)
		w := &worksheet{xmlPart: p, book: b, merged: make(map[int]int)}
		if err != nil {
			err = fmt.Errorf("%s: %w", name, err)
		} else {
			w.reader, err = tabular.FromRecords(name, w.next, o.Options)
		}
		if errors.Is(err, tabular.ErrEmpty) {
			continue
		}
		if err == nil {
			firstRows[s.name] = w.reader.Header
		}
		fits := err == nil && o.IsHeader != nil && o.IsHeader(w.reader.Header)
		// A sheet with only one or two columns and no recognized header is assumed to hold a cover
		// page or a query, not table rows.
		if fits || err != nil || len(w.reader.Header) > 2 {
			t.sheets = append(t.sheets, s.name)
		}
		if o.Sheet != "" && !named {
			continue
		}
		if err != nil {
			return err
		}
		w.reader.AtEnd = w.checkMerged
		filled = append(filled, s.name)
		if fits {
			fitting = append(fitting, s.name)
		}
		if fits || t.Reader == nil {
			t.Reader = w.reader
			t.Sheet = s.name
			t.progress = p.progress
		}
	}
	switch {
	case len(fitting) == 1, len(filled) == 1:
		t.Continued = slices.DeleteFunc(all, func(sheet string) bool {
			return sheet == t.Sheet || !t.mayContinueOn(sheet, firstRows[sheet])
		})
		return nil
	case len(filled) > 1:
		return fmt.Errorf("%s: the sheets %.31q have data, but only one can be read: "+
			"remove the others, set sheet in an export's mapping or, %s",
			name, filled[:min(20, len(filled))], sheetsRemedy)
	case o.Sheet != "":
		return fmt.Errorf("%s: no sheet %.31q with data: choose one of %.31q", name, o.Sheet, all[:min(20, len(all))])
	}
	return fmt.Errorf("%s: %w", name, tabular.ErrEmpty)
}

// mayContinueOn reports whether another sheet, which begins with row, seems to continue the table.
// Either row resembles one of the table's first rows, with digits in the same cells, or it is the
// same header on a sheet whose name differs only in a number or a suffix. Under another name, the
// user has chosen between two tables.
func (t *Table) mayContinueOn(sheet string, row []string) bool {
	if !tabular.LooksLikeData(row) {
		stem := func(name string) string { return strings.TrimRight(name, "0123456789 ()-_.") }
		isSequel := stem(sheet) == stem(t.Sheet) || strings.HasPrefix(sheet, t.Sheet)
		return isSequel && slices.EqualFunc(row, t.Reader.Header, strings.EqualFold)
	}
	const digits, sample = "0123456789", 20
	return slices.ContainsFunc(t.Reader.Peek(sample), func(own []string) bool {
		alike := 0
		for i := range min(len(own), len(row)) {
			agree := strings.ContainsAny(own[i], digits) == strings.ContainsAny(row[i], digits)
			if agree && own[i] != "" && row[i] != "" {
				alike++
			}
		}
		return 2*alike > max(countFilled(own), countFilled(row))
	})
}

func countFilled(row []string) int {
	return len(slices.DeleteFunc(slices.Clone(row), func(cell string) bool { return cell == "" }))
}

const sheetsRemedy = "if the table continues on another sheet, save each sheet as a separate file with the header"

func (b *workbook) open(data *io.SectionReader) (err error) {
	defer recoverDamage(&err)
	archive, err := zip.NewReader(data, data.Size())
	if err != nil {
		return fmt.Errorf("cannot read the ZIP archive or xlsx workbook: %w", damaged(err))
	}
	for _, f := range archive.File {
		b.parts[partName(f.Name)] = f
	}
	root, _ := b.relationships("") // on error, fall back to the default workbook path
	main := cmp.Or(root["officeDocument"], "xl/workbook.xml")
	switch {
	case b.parts["xl/workbook.bin"] != nil:
		return errors.New("this is a binary Excel workbook (xlsb): save it as xlsx or CSV")
	case b.parts["mimetype"] != nil:
		return errors.New("this is an OpenDocument file (ods): save it as xlsx or CSV")
	case b.parts["word/document.xml"] != nil:
		return errors.New("this is a Word document (docx): export the table as CSV")
	case b.parts[main] == nil:
		return errors.New("this is a ZIP archive: unpack it and use the tables inside")
	}
	return b.readMetadata(main)
}

// metadata reads the named archive entry into memory. It returns nil if there is no such entry.
func (b *workbook) metadata(name string) ([]byte, error) {
	if b.parts[name] == nil {
		return nil, nil
	}
	p, err := b.openPart(name, maxMetadata)
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(p.R)
	if err != nil {
		return nil, damaged(err)
	}
	if bytes.Count(text, []byte("<")) > 200_000 || bytes.Count(text, []byte("=")) > 600_000 {
		return nil, errors.New("the workbook has too many styles or names: save the sheet as CSV")
	}
	return text, nil
}

// relationships returns the names of the archive entries that the named entry refers to. An empty
// name selects the archive root. Each result appears under two keys: the relationship type
// ("styles"), and the type followed by the relationship ID ("worksheetrId1").
func (b *workbook) relationships(name string) (map[string]string, error) {
	folder, base := path.Split(name)
	text, err := b.metadata(folder + "_rels/" + base + ".rels")
	if text == nil {
		return nil, err
	}
	var list struct {
		Relationship []struct {
			ID           string `xml:"Id,attr"`
			Type, Target string `xml:",attr"`
		}
	}
	if err := xml.Unmarshal(text, &list); err != nil {
		return nil, damaged(err)
	}
	parts := make(map[string]string)
	for _, r := range list.Relationship {
		target, absolute := strings.CutPrefix(partName(r.Target), "/")
		if !absolute {
			target = path.Join(folder, target)
		}
		kind := path.Base(r.Type)
		parts[kind], parts[kind+r.ID] = target, target
	}
	return parts, nil
}

func partName(name string) string { return strings.ToLower(strings.ReplaceAll(name, `\`, "/")) }

// readMetadata loads the shared strings, sheet list and number formats. It passes excelize a copy
// of the workbook without cells, with the styles at the fixed path that excelize expects.
func (b *workbook) readMetadata(main string) error {
	related, err := b.relationships(main)
	book, bookErr := b.metadata(main)
	styles, stylesErr := b.metadata(cmp.Or(related["styles"], "xl/styles.xml"))
	if err := cmp.Or(err, bookErr, stylesErr, b.readStrings(related["sharedStrings"])); err != nil {
		return err
	}
	const root = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">` +
		`<Relationship Target="xl/workbook.xml" Type="` + excelize.SourceRelationshipOfficeDocument +
		`"/></Relationships>`
	var stripped bytes.Buffer
	archive := zip.NewWriter(&stripped) // writing to memory cannot fail
	for name, text := range map[string][]byte{
		"_rels/.rels": []byte(root), "xl/workbook.xml": book, "xl/styles.xml": styles,
	} {
		w, _ := archive.Create(name)
		_, _ = w.Write(text)
	}
	_ = archive.Close()
	f, err := excelize.OpenReader(&stripped)
	if err != nil {
		return damaged(err)
	}
	defer f.Close()
	for _, s := range f.WorkBook.Sheets.Sheet {
		if part, ok := related["worksheet"+s.ID]; ok {
			b.sheets = append(b.sheets, sheet{s.Name, part, s.State != "" && s.State != "visible"})
		}
	}
	b.date1904 = f.WorkBook.WorkbookPr != nil && f.WorkBook.WorkbookPr.Date1904
	if calc := f.WorkBook.CalcPr; calc != nil {
		// In manual mode, XlsxWriter requests no calculation. Unlike Excel, it writes no chain.
		manual := calc.CalcMode == "manual" && related["calcChain"] == ""
		b.uncalculated = manual || (calc.FullCalcOnLoad != nil && *calc.FullCalcOnLoad)
	}
	b.readFormats(f)
	return nil
}

// literals matches quoted text, escapes and other elements of a format code that are not digit or
// date placeholders.
var literals = regexp.MustCompile(`"[^"]*"|\[[^\]]*\]|[\\_*].|(?i:general|standard)`)

func (b *workbook) readFormats(f *excelize.File) {
	formats := make(map[int]numberFormat)
	for id := range 59 { // built-in formats; see ECMA-376, part 1, 18.8.30
		isDateOrTime := (id >= 14 && id <= 22) || (id >= 45 && id <= 47)
		isEastAsianDate := (id >= 27 && id <= 36) || id >= 50
		formats[id] = numberFormat{date: isDateOrTime || isEastAsianDate}
	}
	if f.Styles.NumFmts != nil {
		for _, custom := range f.Styles.NumFmts.NumFmt {
			code := strings.ToLower(literals.ReplaceAllString(custom.FormatCode, ""))
			numeric := strings.ContainsAny(code, "#0") && !strings.Contains(code, "s.0")
			n := numberFormat{date: !numeric && strings.ContainsAny(code, "ymdhs")}
			if positive, _, _ := strings.Cut(code, ";"); strings.Trim(positive, "#0 -") == "" {
				n.digits = min(strings.Count(positive, "0"), 40)
			}
			n.currency = currencyOf(custom.FormatCode)
			formats[custom.NumFmtID] = n
		}
	}
	if f.Styles.CellXfs != nil {
		for _, style := range f.Styles.CellXfs.Xf {
			b.formats = append(b.formats, formats[*cmp.Or(style.NumFmtID, new(0))])
		}
	}
}

var (
	// currencyTag matches a currency in a format code, such as [$€-407] or [$HUF].
	currencyTag = regexp.MustCompile(`^[^;]*\[\$([^\]-]*[^\]. -])`)
	// formatSyntax matches everything in a format code except the words and symbols displayed
	// beside a positive number.
	formatSyntax = regexp.MustCompile(`;.*|\[[^\]]*\]|[_*].|(?i:general)|[\\"#0?,.()+-]`)
)

// currencyOf returns the currency that a format code shows, or "".
func currencyOf(code string) string {
	if match := currencyTag.FindStringSubmatch(code); match != nil {
		return match[1]
	}
	// Text that is not a currency leaves n.Currency empty.
	n, _ := tabular.ParseNumber("1 "+formatSyntax.ReplaceAllString(code, ""), '.')
	return n.Currency
}

func (b *workbook) readStrings(name string) error {
	if b.parts[name] == nil {
		return nil
	}
	p, err := b.openPart(name, maxStrings)
	for err == nil {
		if err = p.nextElement(); err == nil && p.name == "si" {
			var c cellContent
			c, err = p.content(true)
			b.shared.WriteString(c.text)
			b.offsets = append(b.offsets, uint32(b.shared.Len()))
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// openPart opens the named archive entry. It fails if the declared uncompressed size exceeds limit
// bytes or the compression ratio is too high. Package zip rejects data beyond the declared size.
func (b *workbook) openPart(name string, limit uint64) (*xmlPart, error) {
	f := b.parts[name]
	if f == nil {
		return nil, damaged(errors.New("no part " + name))
	}
	size := f.UncompressedSize64
	b.unpacked += size
	if size > limit {
		return nil, fmt.Errorf("%.60q in the workbook unpacks to more than %d MB: export the table as CSV",
			name, limit>>20)
	}
	if size > maxMetadata+maxRatio*f.CompressedSize64 || b.unpacked > maxMetadata+maxRatio*b.packed {
		return nil, fmt.Errorf("the workbook unpacks to more than %d times its size: export the table as CSV", maxRatio)
	}
	text, err := f.Open() // the reader holds no OS resources, so it need not be closed
	if err != nil {
		return nil, damaged(err)
	}
	p := &xmlPart{LimitedReader: io.LimitedReader{R: text}, size: int(size)}
	p.decoder = xml.NewDecoder(p)
	return p, nil
}
