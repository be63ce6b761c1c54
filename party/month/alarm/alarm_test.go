package alarm

import (
	"encoding/json"
	"slices"
	"testing"
)

// Released versions store alarms in this format, and must be able to read alarms that this version
// writes.
func TestStoredFormIsFrozen(t *testing.T) {
	const stored = `["days covered: 9, against 31 last month; likely cause: \u003cnone\u003e",` +
		`"the reported accounts in the labels fell from 12 to 3: ` +
		`lines are missing, or the word for a report has changed"]`
	want := List{NewExport("days covered: 9, against 31 last month; likely cause: <none>"), NewFall(12, 3)}
	var got List
	if err := json.Unmarshal([]byte(stored), &got); err != nil || !slices.Equal(got, want) {
		t.Fatalf("read %+v, %v", got, err)
	}
	if text, err := json.Marshal(want); err != nil || string(text) != stored {
		t.Errorf("wrote %s, %v", text, err)
	}
	exports := got.OfKind(Export)
	if len(exports) != 1 || exports[0].Subject != "days covered" || exports.OfKind(Fall) != nil {
		t.Errorf("the alarms of the export are %+v", exports)
	}
}

// An alarm that a bank has accepted under release 0.7.0 is not raised again with its reason.
func TestKeyAlarmWithoutAReason(t *testing.T) {
	const details = "alice ended run in round 7, after its key generation had begun"
	var stored Alarm
	if err := stored.UnmarshalText([]byte("a key was abandoned: " + details)); err != nil {
		t.Fatal(err)
	}
	same, other := NewKey(details, "it no longer hears from dave"), NewKey("bob ended run-try2", "")
	if !(List{stored}).HasKey(same) || !(List{same}).HasKey(same) || (List{stored, same}).HasKey(other) {
		t.Errorf("%+v is not told from %+v", same, other)
	}
}
