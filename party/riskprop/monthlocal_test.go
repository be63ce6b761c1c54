package riskprop

import (
	"strconv"
	"testing"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
)

// A member that keeps changing its state cannot make a bank rewrite its local report each time.
func TestEditsOfTheLocalReportAreBounded(t *testing.T) {
	l := &localReport{Month: new(Month), dir: t.TempDir()}
	err := disk.Output{Dir: l.dir}.Write(
		disk.File{Path: "run.json", Data: []byte(`{"delta": [0.8], "periods": 1, "local": {"inputs": "x"}}`)},
		disk.File{Path: "local-report.html", Data: []byte(`<span id="reason"></span>`)})
	if err != nil {
		t.Fatal(err)
	}
	want := func(reason string) {
		t.Helper()
		if got := analysis.ReadLocal(l.dir).Reason; got != reason {
			t.Errorf("the reason is %q, want %q", got, reason)
		}
	}
	for i := range 10 * freeEdits {
		l.begun = time.Now()
		l.waitFor(strconv.Itoa(i + 1))
	}
	want(strconv.Itoa(freeEdits))
	l.begun = l.begun.Add(-maxPoll)
	l.waitFor("later")
	want("later")
	l.setReason("the end")
	want("the end")
}
