package cell

import (
	"strings"
	"testing"
)

// The fast path of MeaningOf must let every word through, also one that a reason follows.
func TestMeaningOfEveryWord(t *testing.T) {
	for key, want := range valueMeanings() {
		word := strings.ToUpper(strings.ReplaceAll(key, "?", "é"))
		texts := []string{word, " " + word, "'" + word + "'"}
		if want.IsAdverse() {
			texts = append(texts, word+":x")
		}
		for _, text := range texts {
			if got := MeaningOf(text); got != want {
				t.Errorf("%q means %d, want %d", text, got, want)
			}
		}
	}
}
