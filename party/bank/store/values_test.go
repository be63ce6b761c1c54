package store

import (
	"fmt"
	"strings"
	"testing"
)

// A bank whose books differ from the others' can have millions of edges in run.json.
func TestLargeRunOpens(t *testing.T) {
	newBank(t, map[string]string{
		RunFile: `{"bank": "a", "unconfirmed_income": [` + strings.Repeat("\n    1234567,", 1_500_000) + "0]}",
	})
	must(t, ReadRun(".").Err)
}

// A file may have many values only where a genuine one can.
func TestValuesAreLimited(t *testing.T) {
	newBank(t, nil)
	var entries strings.Builder
	for i := range 2 * maxValues {
		fmt.Fprintf(&entries, `"%d":"",`, i)
	}
	fill := strings.NewReplacer("MAP", "{"+entries.String()+`"":""}`,
		"LIST", "["+strings.Repeat("null,", 2*maxValues)+"null]")
	read := map[string][]func() error{
		RunFile: {
			func() error { return ReadRun(".").Err },
			func() error { return readRun(".", (*Run).decodeHeader).Err },
		},
		recordFile: {func() error { _, err := PeekRecord("."); return err }},
		TotalsFile: {func() error { _, err := DecodeTotals("."); return err }},
	}
	for _, c := range []struct {
		file, text string
		opens      bool
	}{
		{RunFile, `{"bank":"a","left_out":{"income_not_agreed":LIST},"unconfirmed_income":LIST}`, true},
		{RunFile, `{"bank":"a","parameters":MAP}`, false},
		{recordFile, `{"undated":MAP}`, true},
		{recordFile, `{"alarms":LIST}`, false},
		{TotalsFile, `{"alarms":LIST}`, false},
	} {
		must(t, Write(c.file, []byte(fill.Replace(c.text))))
		for _, read := range read[c.file] {
			if err := read(); (err == nil) != c.opens {
				t.Errorf("%s with %s: %v", c.file, c.text, err)
			}
		}
	}
}
