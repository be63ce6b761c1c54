package mangled

import (
	"slices"
	"strconv"
	"testing"
)

func TestForms(t *testing.T) {
	for id, want := range map[string][]string{
		"00123":                {"123"},
		"123":                  nil,
		"000":                  nil,
		"0A1":                  nil,
		"NL91ABNA0417164300":   nil,
		"0481700000000017":     {"481700000000017"},
		"4817000000000015":     {"4817000000000010", "4817000000000020"},
		"481700000000001000":   {"481700000000001024"},
		"481700000000001017":   {"481700000000001000", "481700000000001024"},
		"481700000000001499":   {"481700000000001000", "481700000000001472"},
		"481700000000002499":   {"481700000000002000", "481700000000002496"},
		"481700000000003499":   {"481700000000003000", "481700000000003520", "481700000000004000"},
		"009999999999999999":   {"10000000000000000", "9999999999999990", "9999999999999999"},
		"48170000000000101734": {"48170000000000098304", "48170000000000100000", "48170000000000101736"},
	} {
		if got := Forms(id); !slices.Equal(got, want) {
			t.Errorf("Forms(%s) = %q, want %q", id, got, want)
		}
	}
}

func TestNearestFloatsRoundAsTheHardwareDoes(t *testing.T) {
	for length := 50; length <= 64; length++ {
		for offset := range uint64(2100) { // covers ties towards both sides at every length
			for _, n := range []uint64{1<<(length-1) + offset, 1<<length - 1 - offset} {
				number, want := strconv.FormatUint(n, 10), strconv.FormatFloat(float64(n), 'f', 0, 64)
				if double, long := nearestFloats(number); double != want || long != number {
					t.Fatalf("%d: got %s and %s, want %s and the number itself", n, double, long, want)
				}
			}
		}
	}
}

func TestLooksRounded(t *testing.T) {
	for id, want := range map[string]bool{
		"481700000000001000": true, "4817000000000010": true, "481700000000001017": false, "481700000000000": false,
		"0481700000000001000": false, "A81700000000001000": false, "": false,
	} {
		if LooksRounded(id) != want {
			t.Errorf("LooksRounded(%s) is not %v", id, want)
		}
	}
}
