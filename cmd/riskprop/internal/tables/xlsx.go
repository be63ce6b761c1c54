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
	"strings"

	"github.com/xuri/excelize/v2"

	"riskprop/party/ledger/tabular"
)

// Limits of a workbook, in unpacked bytes.
const (
	maxWorkbook = 1 << 30
	maxStrings  = 128 << 20
	maxMetadata = 16 << 20
	maxRatio    = 100 // of unpacked to packed size, beyond the first maxMetadata bytes
)

// workbook is an xlsx file. Excelize reads its sheet list and styles. The cells are streamed by
// [worksheet], because excelize's iterator hides their types, takes an XML error for the end of the
// sheet, and copies large sheets to the temporary directory.
type workbook struct {
	parts    map[string]*zip.File // by lower-case name
	sheets   []sheet
	formats  []numberFormat // by style
	date1904 bool
	shared   strings.Builder // all shared strings
	offsets  []uint32        // where each begins, and the last ends
	unpacked uint64          // bytes of the parts opened so far
	packed   uint64          // bytes of the file
}

type sheet struct {
	name, part string
	hidden     bool
}

// numberFormat is what a number format says about the value of a cell.
type numberFormat struct {
	date   bool
	digits int // to which an integer is padded with zeros
}

func (t *Table) openXLSX(name string, data *io.SectionReader, o Options) error {
	b := &workbook{parts: make(map[string]*zip.File), offsets: []uint32{0}, packed: uint64(data.Size())}
	if err := b.open(data); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	var all, filled, fitting []string
	for _, s := range b.sheets {
		if all = append(all, s.name); o.Sheet == "" && s.hidden || o.Sheet != "" && !strings.EqualFold(o.Sheet, s.name) {
			continue
		}
		p, err := b.openPart(s.part, maxWorkbook)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		w := &worksheet{part: p, book: b, merged: make(map[int]int)}
		if w.reader, err = tabular.FromRecords(name, w.next, o.Options); errors.Is(err, tabular.ErrEmpty) {
			continue
		} else if err != nil {
			return err
		}
		w.reader.AtEnd = w.checkMerged
		fits := o.IsHeader != nil && o.IsHeader(w.reader.Header)
		if filled = append(filled, s.name); fits {
			fitting = append(fitting, s.name)
		}
		if fits || t.Reader == nil {
			t.Reader, t.Sheet, t.progress = w.reader, s.name, p.progress
		}
	}
	switch {
	case len(fitting) == 1, len(filled) == 1:
		return nil
	case len(filled) > 1:
		return fmt.Errorf("%s: the sheets %.31q have data: name the sheet to read", name, filled[:min(20, len(filled))])
	case o.Sheet != "":
		return fmt.Errorf("%s: no sheet %.31q with data: choose one of %.31q", name, o.Sheet, all[:min(20, len(all))])
	}
	return fmt.Errorf("%s: %w", name, tabular.ErrEmpty)
}

func (b *workbook) open(data *io.SectionReader) (err error) {
	defer recoverDamage(&err)
	archive, err := zip.NewReader(data, data.Size())
	if err != nil {
		return fmt.Errorf("this is a ZIP archive or an xlsx workbook, and %w", damaged(err))
	}
	for _, f := range archive.File {
		b.parts[strings.ToLower(strings.ReplaceAll(f.Name, `\`, "/"))] = f
	}
	switch {
	case b.parts["xl/workbook.bin"] != nil:
		return errors.New("this is a binary Excel workbook (xlsb): save it as xlsx or CSV")
	case b.parts["mimetype"] != nil:
		return errors.New("this is an OpenDocument file (ods): save it as xlsx or CSV")
	case b.parts["word/document.xml"] != nil:
		return errors.New("this is a Word document (docx): export the table as CSV")
	case b.parts["xl/workbook.xml"] == nil:
		return errors.New("this is a ZIP archive: unpack it, and give the tables in it")
	}
	return b.readMetadata()
}

// readMetadata gives excelize a copy of the workbook without its cells.
func (b *workbook) readMetadata() error {
	const relationships = "xl/_rels/workbook.xml.rels"
	var (
		stripped bytes.Buffer
		related  struct {
			Relationship []struct {
				ID     string `xml:"Id,attr"`
				Type   string `xml:",attr"`
				Target string `xml:",attr"`
			}
		}
	)
	archive := zip.NewWriter(&stripped)
	for _, name := range []string{"_rels/.rels", "xl/workbook.xml", relationships, "xl/styles.xml"} {
		if b.parts[name] == nil {
			continue
		}
		p, err := b.openPart(name, maxMetadata)
		if err != nil {
			return err
		}
		text, err := io.ReadAll(p.text.R)
		if bytes.Count(text, []byte("<")) > 200_000 || bytes.Count(text, []byte("=")) > 600_000 {
			return errors.New("the workbook has too many styles or names: save the sheet as CSV")
		}
		if err == nil && name == relationships {
			err = xml.Unmarshal(text, &related)
		}
		if err = cmp.Or(err, archive.Copy(b.parts[name])); err != nil {
			return damaged(err)
		}
	}
	_ = archive.Close() // it writes to memory
	f, err := excelize.OpenReader(&stripped)
	if err != nil {
		return damaged(err)
	}
	defer f.Close()
	worksheets := make(map[string]string)
	for _, r := range related.Relationship {
		target, absolute := strings.CutPrefix(strings.ToLower(r.Target), "/")
		if !absolute {
			target = path.Join("xl", target)
		}
		switch path.Base(r.Type) {
		case "worksheet":
			worksheets[r.ID] = target
		case "sharedStrings":
			if err := b.readStrings(target); err != nil {
				return err
			}
		}
	}
	for _, s := range f.WorkBook.Sheets.Sheet {
		if part, ok := worksheets[s.ID]; ok {
			b.sheets = append(b.sheets, sheet{s.Name, part, s.State != "" && s.State != "visible"})
		}
	}
	b.date1904 = f.WorkBook.WorkbookPr != nil && f.WorkBook.WorkbookPr.Date1904
	b.readFormats(f)
	return nil
}

// literals matches the parts of a format code that do not format the value.
var literals = regexp.MustCompile(`"[^"]*"|\[[^\]]*\]|[\\_*].|(?i:general|standard)`)

func (b *workbook) readFormats(f *excelize.File) {
	formats := make(map[int]numberFormat)
	for id := range 59 { // built in: ECMA-376, part 1, 18.8.30
		formats[id] = numberFormat{date: id >= 14 && id <= 22 || id >= 27 && id <= 36 || id >= 45 && id <= 47 || id >= 50}
	}
	if f.Styles.NumFmts != nil {
		for _, custom := range f.Styles.NumFmts.NumFmt {
			code := strings.ToLower(literals.ReplaceAllString(custom.FormatCode, ""))
			numeric := strings.ContainsAny(code, "#0") && !strings.Contains(code, "s.0")
			n := numberFormat{date: !numeric && strings.ContainsAny(code, "ymdhs")}
			if strings.Trim(code, "0") == "" {
				n.digits = min(len(code), 40)
			}
			formats[custom.NumFmtID] = n
		}
	}
	if f.Styles.CellXfs != nil {
		for _, style := range f.Styles.CellXfs.Xf {
			b.formats = append(b.formats, formats[*cmp.Or(style.NumFmtID, new(0))])
		}
	}
}

func (b *workbook) readStrings(name string) error {
	if b.parts[name] == nil || len(b.offsets) > 1 {
		return nil
	}
	p, err := b.openPart(name, maxStrings)
	for err == nil {
		var element xml.StartElement
		if element, err = p.nextElement(); element.Name.Local == "si" {
			var text string
			text, _, err = p.content()
			b.shared.WriteString(text)
			b.offsets = append(b.offsets, uint32(b.shared.Len()))
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// openPart opens a part of at most limit bytes. Package zip holds a part to its declared size.
func (b *workbook) openPart(name string, limit uint64) (*part, error) {
	f := b.parts[name]
	if f == nil {
		return nil, damaged(errors.New("no part " + name))
	}
	size := f.UncompressedSize64
	if b.unpacked += size; size > limit {
		return nil, fmt.Errorf("%.60q in the workbook unpacks to more than %d MB: export the table as CSV", name, limit>>20)
	}
	if size > maxMetadata+maxRatio*f.CompressedSize64 || b.unpacked > maxMetadata+maxRatio*b.packed {
		return nil, fmt.Errorf("the workbook unpacks to more than %d times its size: export the table as CSV", maxRatio)
	}
	text, err := f.Open() // holds nothing but memory
	if err != nil {
		return nil, damaged(err)
	}
	p := &part{text: io.LimitedReader{R: text}, size: int(size)}
	p.decoder = xml.NewDecoder(&p.text)
	return p, nil
}
