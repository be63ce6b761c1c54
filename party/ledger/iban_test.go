package ledger

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func TestMayChangeMissesNoIBAN(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for range 20_000 {
		id := pick("", "", "IBAN", "iban: ", "I.B.A.N.") + pick("NL91ABNA0417164300", "gb29NWBK60161331926819")
		for range r.IntN(3) {
			at := r.IntN(8)
			id = id[:at] + pick("", " ", "-", "_", "b", "N", "9", "Ｎ", "９", "\u200b") + id[at+r.IntN(2):]
		}
		if got, want := NormalizeID(id), compactIBAN(id); got != want {
			t.Fatalf("%q gives %q, want %q", id, got, want)
		}
	}
}

// The binary search needs entries of equal width in ascending order.
func TestEveryRegisteredLengthIsFound(t *testing.T) {
	for entry := range strings.FieldsSeq(ibanLengths) {
		for length := 15; length <= 34; length++ {
			want := entry[2:] == strconv.Itoa(length)
			if got := hasRegisteredLength(entry[:2] + strings.Repeat("0", length-2)); got != want {
				t.Errorf("%s, %d characters: got %t", entry, length, got)
			}
		}
	}
}
