package tabular

import (
	"encoding/csv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// A cell is cleaned in the same way whatever else its line contains.
func TestCleaningIgnoresOtherCells(t *testing.T) {
	pieces := []string{"a", "1", "ü", " ", "'=", "\u00a0", "\u2003", "\u200b", "\x00", "\xff", "\xc3"}
	r := rand.New(rand.NewPCG(1, 1))
	for range 5000 {
		var want Record
		cells := make([]string, 2)
		for i := range cells {
			for range r.IntN(4) {
				cells[i] += pieces[r.IntN(len(pieces))]
			}
			want.Cells = append(want.Cells, Unescape(trim(cells[i])))
			if CheckText(trim(cells[i])) != nil {
				want.notText = append(want.notText, i)
			}
		}
		s := &scanner{delimiter: ",", notes: new(notes)}
		s.ahead = []string{strings.Join(cells, ",")}
		if got, _ := s.record(0); !slices.Equal(got.Cells, want.Cells) || !slices.Equal(got.notText, want.notText) {
			t.Fatalf("%q gives %q, %v; want %q, %v", cells, got.Cells, got.notText, want.Cells, want.notText)
		}
	}
}

func TestFastPathsAgreeWithTheGeneralOnes(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	draw := func(usual string) (text string) {
		for range r.IntN(10) {
			c := rune(usual[r.IntN(len(usual))])
			if r.IntN(10) == 0 {
				c = r.Int32N(170)
			}
			text += string(c)
		}
		return text
	}
	var got, want strings.Builder
	fast, general := NewWriter(&got), csv.NewWriter(&want)
	for range 20_000 {
		text := draw("00179.,")
		for _, mark := range "\x00.," {
			n, err := ParseNumber(text, mark)
			if other, refused := parseNumber(text, mark, 0); n != other || (err == nil) != (refused == nil) {
				t.Fatalf("%q with %q gives %#v, %v; want %#v, %v", text, mark, n, err, other, refused)
			}
		}
		if !slices.Equal(splitUnquoted(nil, text, ','), strings.Split(text, ",")) {
			t.Fatalf("%q is split wrongly", text)
		}
		if isASCII(text) != (len([]rune(text)) == len(text)) {
			t.Fatalf("isASCII(%q) is %t", text, isASCII(text))
		}
		text = draw(`aaZ1 -.\`)
		fast.Write(text, "x")
		_ = general.Write([]string{Escape(text), "x"})
	}
	general.Flush()
	if err := fast.Flush(); err != nil || got.String() != want.String() {
		t.Errorf("the writers differ: %v", err)
	}
}
