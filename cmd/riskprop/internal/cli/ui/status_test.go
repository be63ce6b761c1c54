package ui

import (
	"strings"
	"testing"
)

func TestElide(t *testing.T) {
	for columns, want := range map[int]string{
		0: "reading 銀行/a [#.]", 20: "reading 銀行/a [#.]", 15: "rea…行/a [#.]", 8: "re…[#.]", 2: "…",
	} {
		if got := elide("reading 銀行/a [#.]", columns); got != want {
			t.Errorf("%d columns: %q, want %q", columns, got, want)
		}
	}
}

func TestJSONLogsHaveNoProgress(t *testing.T) {
	var out strings.Builder
	u := New(&out, &out, nil)
	u.SetLive(true)
	u.LogWith(NewLogger(&out, false), LogOptions{JSONLogs: true})
	u.ShowReading("a.csv", 50)
	if out.Len() > 0 {
		t.Errorf("%q was written", &out)
	}
}
