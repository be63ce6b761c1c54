package results

import (
	"strings"
	"testing"
)

func TestSearchFindsWholeWords(t *testing.T) {
	for _, c := range []struct {
		id, text string
		want     bool
	}{
		{"1", "1", true},
		{"1", "11 a1 1a -1 1_ é1 1٣ ½1", false},
		{"1", "11 a1\n21,1.", true},
		{"a.a", "ba.a.a", true}, // overlaps an occurrence that is not a word
		{"Ж", "ЖЖ «Ж»", true},
		{"Ж", "\xffЖ\xd0", true},
		{"M\ufffdller", "M\xfcller", true},
		{"é", "e\u0301", true},
		{"<a&b>", "<td>&lt;a&amp;b&gt;</td>", true},
		{"<a&b>", `{"id":"\u003ca\u0026b\u003e"}`, true},
		{"a", strings.Repeat("aa ", 100_000) + "a", true},
	} {
		if got, err := newSearch(c.id).inText("file", strings.NewReader(c.text)); got != c.want || err != nil {
			t.Errorf("%q in %.40q: got %v, %v", c.id, c.text, got, err)
		}
	}
}
