package warning

import (
	"encoding/json"
	"slices"
	"testing"
)

func TestString(t *testing.T) {
	repeated := At(Data, "T.csv", 3, "a row is odd")
	repeated.Count = 2
	got := List{
		New(Misfit, "%d%% differ", 5), In(Data, "T.csv", "a column is odd"),
		At(Label, "L.csv", 0, "restored"), repeated,
	}.Texts()
	want := []string{"5% differ", "T.csv: a column is odd", "L.csv:0: restored", "T.csv:3: a row is odd (2 times)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyListedKindsArePublic(t *testing.T) {
	var all List
	for kind := range ChangedScores + 2 { // includes a kind that Private does not know
		all = append(all, Warning{Kind: kind})
	}
	public, private := all.Split()
	want := List{{Kind: NumericID}, {Kind: Misfit}, {Kind: Omitted}, {Kind: ChangedScores}}
	if !slices.Equal(public, want) || len(private) != len(all)-len(want) {
		t.Errorf("public: %#v, private: %#v", public, private)
	}
}

func TestStoredWarningsArePrivate(t *testing.T) {
	const stored = `["scores.csv has changed","T.csv:2: 100% odd"]`
	written := List{New(ChangedScores, "scores.csv has changed"), At(NumericID, "T.csv", 2, "100%% odd")}
	if data, err := json.Marshal(written); err != nil || string(data) != stored {
		t.Errorf("wrote %s, %v", data, err)
	}
	read := slices.Clone(written) // decoding must not keep the kinds of the elements that it reuses
	if err := json.Unmarshal([]byte(stored), &read); err != nil {
		t.Fatal(err)
	}
	if public, private := read.Split(); public != nil || !slices.Equal(private.Texts(), written.Texts()) {
		t.Errorf("public: %q, private: %q", public, private)
	}
}
