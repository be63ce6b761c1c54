package monthreport

import (
	"strconv"
	"testing"
	"time"

	"riskprop/bus/disk"
	"riskprop/party/analysis"
	_ "riskprop/party/partytest/hermetic"
)

// A member that keeps changing its state cannot make a bank rewrite its local report each time.
func TestEditsOfTheLocalReportAreBounded(t *testing.T) {
	l := &Local{dir: t.TempDir()}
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
		l.SetWaitReason(strconv.Itoa(i + 1))
	}
	want(strconv.Itoa(freeEdits))
	l.begun = l.begun.Add(-editInterval)
	l.SetWaitReason("later")
	want("later")
	l.SetReason("the end")
	want("the end")
}
