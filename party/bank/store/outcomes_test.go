package store

import (
	"slices"
	"strings"
	"testing"

	"riskprop/party/ledger"
)

func TestOutcomesFile(t *testing.T) {
	path := newBank(t, nil).OutcomesFile()
	head := OutcomesHeader{Version: 1, Peak: 2, Without: "x"}
	events := []ledger.Event{
		{ID: "a", Word: "SAR", Meaning: ledger.Reported, Date: 20261015},
		{ID: "b", Word: "no", Meaning: ledger.Cleared},
		{ID: "c", Word: "SAR", Meaning: ledger.Reported, Date: 20200115},
	}
	must(t, WriteOutcomes(path, head, events, func(d ledger.Date) bool { return d == events[2].Date }))
	const text = `{"version":1,"peak":2,"without":"x","events":[` +
		`{"id":"a","word":"SAR","meaning":"reported","date":20261015}` + "\n" +
		`,{"id":"b","word":"no","meaning":"cleared"}` + "\n]}"
	wantFiles(t, path+"="+text)

	always := func(OutcomesHeader) bool { return true }
	if gotHead, got, err := ReadOutcomes(path, always); gotHead != head || !slices.Equal(got, events[:2]) ||
		err != nil {
		t.Errorf("ReadOutcomes = %v, %v, %v; want %v, %v", gotHead, got, err, head, events[:2])
	}

	// Only ReadOutcomes refuses a damaged header or a missing end.
	for _, damaged := range []string{strings.Replace(text, `"peak":2`, `"peak":"2"`, 1), text[:len(text)-2]} {
		must(t, Write(path, []byte(damaged)))
		if _, _, err := ReadOutcomes(path, always); err == nil {
			t.Errorf("ReadOutcomes accepts %s", damaged)
		}
		if got := slices.Collect(SavedEvents(path)); !slices.Equal(got, events[:2]) {
			t.Errorf("SavedEvents of %s = %v, want %v", damaged, got, events[:2])
		}
		if got := slices.Collect(SavedReports(path)); !slices.Equal(got, events[:1]) {
			t.Errorf("SavedReports of %s = %v, want %v", damaged, got, events[:1])
		}
	}
}
