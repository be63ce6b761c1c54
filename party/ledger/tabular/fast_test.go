package tabular

import (
	"encoding/csv"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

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
