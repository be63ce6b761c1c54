package tables

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func partOf(text io.Reader) *xmlPart {
	p := &xmlPart{LimitedReader: io.LimitedReader{R: text, N: math.MaxInt64}}
	p.decoder = xml.NewDecoder(p)
	return p
}

// chunkReader returns at most size bytes at a time, which moves the ends of the buffer.
type chunkReader struct {
	io.Reader
	size int
}

func (r chunkReader) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(len(p), r.size)]) }

// wantAsDecoder checks that xmlPart reads the same tokens and error from text as encoding/xml.
func wantAsDecoder(t *testing.T, text string, chunk int) {
	t.Helper()
	type token struct {
		step       int
		name, text string
	}
	sameAttr := func(a, b xml.Attr) bool { return a.Name.Local == b.Name.Local && a.Value == b.Value }
	p, decoder := partOf(chunkReader{strings.NewReader(text), chunk}), xml.NewDecoder(strings.NewReader(text))
	for {
		var want token
		raw, wantErr := decoder.RawToken()
		err := p.scan()
		switch raw := raw.(type) {
		case xml.StartElement:
			want = token{step: 1, name: raw.Name.Local}
			if !slices.EqualFunc(p.attr, raw.Attr, sameAttr) {
				t.Fatalf("%q: got the attributes %q, want %q", text, p.attr, raw.Attr)
			}
		case xml.EndElement:
			want.step = -1
		case xml.CharData:
			want.text = string(raw)
		}
		if got := (token{p.step, p.name, p.text}); got != want || fmt.Sprint(err) != fmt.Sprint(wantErr) {
			t.Fatalf("%q: got %+v, %v; want %+v, %v", text, got, err, want, wantErr)
		}
		if err != nil {
			return
		}
	}
}

// Fragments of XML. The valid ones can be joined in any order; the others can go anywhere.
var (
	validXML = []string{
		`<row r="2" x14ac:dyDescent="0.25">`, `</row>`, `<c r="A2" t="s">`, `</c>`, `</x:c>`, `<x:v>`, `</v>`, `<v/>`,
		`<c r="B2" s=""/>`, `<t xml:space="preserve">`, `<c r='A2'>`, `<c t = "a>b" />`, `<f t="a&amp;b">`, "</c\n>",
		`<é>`, `<a-b_c.d>`, "12.5", " ", "Jörg's 合計", "\U0001f600", "\ufffd", "\ufeff", "a\r\nb\rc\t", `a>"b"`,
		"&lt;&#228;&#xD;", "<![CDATA[<v>&]]>", "<!-- <v> -->", "<?pi <v>?>", `<!DOCTYPE a [<!ENTITY b "c">]>`,
	}
	strayXML = append(strings.Split("<>/=\"'&;:!?-]1a@[`{ \t\r\n\x00\x1f\x7f", ""),
		"\xff", "\xc3", "\xed\xa0\x80", "\ufffe", "\uffff", "]]>", "&x;", "&#0;", `<?xml encoding="UTF-16"?>`)
)

func TestXMLPartMatchesDecoder(t *testing.T) {
	for _, fragment := range validXML {
		for at := range len(fragment) + 1 {
			start := "</a>" + fragment[:at] // the decoder always reads up to the first end tag
			wantAsDecoder(t, start, 4096)
			wantAsDecoder(t, start+fragment[min(at+1, len(fragment)):]+"<a>", 4096)
			for _, stray := range strayXML {
				wantAsDecoder(t, start+stray+fragment[at:]+"<a>", 4096)
			}
		}
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		var text strings.Builder
		for range 30 {
			text.WriteString(validXML[r.IntN(len(validXML))])
		}
		text.WriteString(strayXML[r.IntN(len(strayXML))])
		wantAsDecoder(t, text.String(), 1+r.IntN(200))
	}
}

func FuzzXMLPart(f *testing.F) {
	f.Add(strings.Join(validXML, "</a>"), uint8(255))
	f.Add(sheetStart+`<row r="3"><c r="A3" s="3"><v>4.5</v></c><x:c t="s"/></row>`+sheetEnd, uint8(100))
	f.Fuzz(func(t *testing.T, text string, chunk uint8) { wantAsDecoder(t, text, 1+int(chunk)) })
}

func TestSimpleXMLBypassesDecoder(t *testing.T) {
	text := strings.Repeat(`<row r="2" x14ac:dyDescent="0.25"><c s="1"/><c><t xml:space="preserve">Jörg</t></c></row>`,
		500)
	p := partOf(strings.NewReader(text))
	for p.scan() == nil {
	}
	if got := int(p.decoder.InputOffset()); got > len(text)/20 {
		t.Errorf("the decoder read %d of %d bytes", got, len(text))
	}
}

// Package zip returns a wrong checksum together with the last bytes, where xmlPart drops the error.
func TestWorksheetWithWrongChecksum(t *testing.T) {
	data := withPart(t, workbookOf(t, nil), firstSheet, sheetStart+`<row><c><v>1</v></c></row>`+sheetEnd)
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	check(t, err)
	var changed bytes.Buffer
	w := zip.NewWriter(&changed)
	for _, f := range archive.File {
		if f.Name == firstSheet {
			f.CRC32++
		}
		check(t, w.Copy(f))
	}
	check(t, w.Close())
	wantError(t, changed.Bytes(), Options{}, "checksum")
}
