// Package pagetest checks the structure of pages rendered by package page, and their behaviour in a
// real browser.
package pagetest

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

// Hostile is test input that injects markup and reverses the text direction unless it is sanitized.
const Hostile = `</style></td><script>alert("x")</script><img src=x onerror=alert(1)>" onclick="alert(2)` +
	"\u202e\x1b\x00"

// Document is a parsed page for tests to inspect.
type Document struct {
	Elements []string // each element's tag and attribute names, in document order
	Values   map[string][]string
	Text     string // text content with white space collapsed
}

// Read parses a page as XML, so that an unclosed element fails the test.
func Read(t *testing.T, page []byte) Document {
	t.Helper()
	d := Document{Values: make(map[string][]string)}
	decoder := xml.NewDecoder(bytes.NewReader(page))
	var text strings.Builder
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			d.Text = strings.Join(strings.Fields(text.String()), " ")
			return d
		}
		if err != nil {
			t.Fatal(err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			element := token.Name.Local
			if element != "span" && element != "wbr" { // these elements can occur within a word
				text.WriteByte(' ')
			}
			for _, a := range token.Attr {
				element += " " + a.Name.Local
				d.Values[a.Name.Local] = append(d.Values[a.Name.Local], a.Value)
			}
			d.Elements = append(d.Elements, element)
		case xml.CharData:
			text.Write(token)
		}
	}
}

// Check verifies that a page loads no external resources and is accessible to screen readers:
// headings are in order, referenced labels exist, images are named or hidden, and tables have
// captions and scoped headers.
func Check(t *testing.T, page []byte) {
	t.Helper()
	for _, text := range []string{"://", `"//`, "url(", "@import", "src="} {
		if bytes.Contains(page, []byte(text)) {
			t.Errorf("the page has %s, and is to load nothing", text)
		}
	}
	d := Read(t, page)
	level, count := 0, make(map[string]int)
	for _, element := range d.Elements {
		name, attributes, _ := strings.Cut(element, " ")
		count[name]++
		if len(name) == 2 && name[0] == 'h' && name[1] <= '6' {
			if next := int(name[1] - '0'); next > level+1 {
				t.Errorf("h%d follows h%d", next, level)
			} else {
				level = next
			}
		}
		if name == "svg" && !strings.Contains(attributes, "aria-") {
			t.Error("a picture has no name, and is not hidden from those who cannot see it")
		}
		if name == "th" && !strings.Contains(attributes, "scope") {
			t.Error("a header of a table has no scope")
		}
	}
	if count["script"] != bytes.Count(page, []byte("script-src 'sha256-")) {
		t.Errorf("%d scripts, and not as many that the page allows by their hashes", count["script"])
	}
	if count["h1"] != 1 || count["main"] != 1 || !slices.Equal(d.Values["lang"], []string{"en"}) {
		t.Errorf("%d h1, %d main, language %q", count["h1"], count["main"], d.Values["lang"])
	}
	if count["table"] == 0 || count["table"] != count["caption"] {
		t.Errorf("%d tables, %d captions", count["table"], count["caption"])
	}
	ids := d.Values["id"]
	for _, reference := range slices.Concat(d.Values["aria-labelledby"], d.Values["href"]) {
		if !slices.Contains(ids, strings.TrimPrefix(reference, "#")) {
			t.Errorf("%s is not on the page", reference)
		}
	}
	slices.Sort(ids)
	if len(slices.Compact(slices.Clone(ids))) != len(ids) {
		t.Errorf("an id is there twice: %q", ids)
	}
}
