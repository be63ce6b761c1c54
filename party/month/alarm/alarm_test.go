package alarm

import (
	"encoding/json"
	"slices"
	"testing"
)

const begun = "a key was abandoned: alice ended run-try2 in round 7, after its key generation had begun"

var abort = Abort{By: "alice", Session: "run-try2", Round: 7}

// stored maps the texts that the releases store to their values.
var stored = map[string]Alarm{
	"days covered: 9, against 31 last month; likely cause: <none>": {
		Kind: Change, Figure: "days covered", Now: "9", Before: "31", Cause: "<none>"},
	`rows a day of the source "a: 1, against 2": 1e-05, against 0.774 last month; likely cause: it is: gone`: {
		Kind: Change, Figure: `rows a day of the source "a: 1, against 2"`, Now: "1e-05", Before: "0.774",
		Cause: "it is: gone"},
	"a quarter or more of the rows repeat earlier ones, and two files have the same payments; " +
		"likely cause: a corrected file lies beside the one that it replaces": {Kind: Doubling},
	"all rows count as credits; a --dry-run of that month shows the remedy; " +
		"if the export is right, add dismiss: [one-direction] to the mapping": {
		Kind: Doubt, Figure: "one-direction", Cause: "all rows count as credits"},
	"rows count; a --dry-run of that month shows the columns, " +
		"and the lines for the mapping that drop, net or ignore their values": {Kind: Doubt, Cause: "rows count"},
	"the reported accounts in the labels fell from 12 to 3: " +
		"lines are missing, or the word for a report has changed": NewFall(12, 3),
	"the labels train no model: a spreadsheet seems to have dropped leading zeros or rounded the id " +
		"in 4 of the reports. Restore the ids as text": NewMangled(4),
	begun:                                    {Kind: Key, Abort: abort},
	begun + `. The abort gave the reason ""`: NewKey(abort, ""),
	begun + `. The abort gave the reason "x: 1, against 2 last month; likely cause: \"y\"\n"`: NewKey(abort,
		"x: 1, against 2 last month; likely cause: \"y\"\n"),
	begun + ". A bank reports that the key failed verification: if so, a member or its machine sent false values, " +
		`and the log does not tell which. The abort gave the reason "unfit"`: NewKey(
		Abort{By: "alice", Session: "run-try2", Round: 7, Unfit: true}, "unfit"),
}

func read(t *testing.T, text string) (a Alarm) {
	t.Helper()
	if err := a.UnmarshalText([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return a
}

// Releases store alarms in these forms, and must be able to read the alarms that this one writes.
func TestStoredFormIsFrozen(t *testing.T) {
	for text, want := range stored {
		if got := read(t, text); got != want {
			t.Errorf("read %q as %#v, want %#v", text, got, want)
		}
		got, err := json.Marshal(List{want})
		if plain, _ := json.Marshal([]string{text}); err != nil || !slices.Equal(got, plain) {
			t.Errorf("wrote %s, %v, want %s", got, err, plain)
		}
	}
}

func TestUnknownAlarmsAreKeptWithThoseOfTheExport(t *testing.T) {
	later, other := read(t, "a later release: has found something"), read(t, "something else")
	all := List{later, NewFall(12, 3), {Kind: Doubling}, NewKey(abort, ""), NewMangled(1)}
	if got := all.OfExport(); !slices.Equal(got, List{later, {Kind: Doubling}}) {
		t.Errorf("the alarms of the export are %q", got)
	}
	if later.Kind != Unknown || all.Contains(other) || later.SameSubject(other) {
		t.Errorf("%#v is not told from %#v", later, other)
	}
}

// An alarm that a bank has accepted under release 0.7.0 is not raised again with its reason.
func TestKeyAlarmWithoutAReason(t *testing.T) {
	old, same := read(t, begun), NewKey(abort, "it no longer hears from dave")
	if !(List{old}).Contains(same) || !(List{same}).Contains(same) {
		t.Errorf("%q is raised again", same)
	}
	other := NewKey(Abort{By: "alice", Session: "run-try3", Round: 7}, "")
	if (List{old, same}).Contains(other) || (List{same}).Contains(NewKey(abort, "another reason")) {
		t.Error("a new alarm counts as known")
	}
}

func TestSameSubject(t *testing.T) {
	days := Alarm{Kind: Change, Figure: "days covered", Now: "9", Before: "31", Cause: "a file is missing"}
	if !days.SameSubject(Alarm{Kind: Change, Figure: "days covered"}) || !NewFall(9, 1).SameSubject(NewFall(8, 2)) {
		t.Error("other figures make another subject")
	}
	if days.SameSubject(Alarm{Kind: Change, Figure: "rows kept a day"}) || NewFall(9, 1).SameSubject(NewMangled(1)) {
		t.Error("different alarms have the same subject")
	}
	const figures = ": 1, against 9 last month; likely cause: a file is missing"
	if read(t, `the source "sepa: eu"`+figures).SameSubject(read(t, `the source "sepa: cash"`+figures)) {
		t.Error("sources whose names begin alike have the same subject")
	}
}

// Whatever a record holds must be written back unchanged, or its alarm code would change.
func FuzzUnmarshalText(f *testing.F) {
	for text := range stored {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := read(t, text).String(); got != text {
			t.Errorf("read %q, wrote %q", text, got)
		}
	})
}
