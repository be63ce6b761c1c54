package participate_test

import (
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/partytest/long"
)

// An unfinished upload blocks only its own month, and only before an attempt starts.
func TestUnfinishedUploads(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const name, part = "2025-02", "alice/exports/2025-02/more.csv.filepart"
	l := newLeague(t)
	l.serve()
	l.export(name, 28, founders()...)
	l.export("2025-01", 3, "alice") // incomplete; would raise alarms if used for comparison
	l.write("alice/exports/2025-01/.rest.csv.Gv4H3x", "Payer")
	waits := func() {
		t.Helper()
		o := l.start("alice", name).ends(cli.StatusOK, "export")
		if !strings.Contains(o.Unfinished, "more.csv.filepart") {
			t.Errorf("%+v", o)
		}
	}
	const manifest = "alice/exports/2025-02/pay_manifest"
	l.write(manifest, `{"entries":[{"url":"s3://exports/pay_0001_part_00"}]}`)
	if o := l.start("alice", name).ends(cli.StatusOK, "export"); !strings.Contains(o.Unfinished, "pay_0001_part_00") {
		t.Errorf("%+v", o)
	}
	l.write("alice/exports/2025-02/pay_0001_part_00", "")
	for range 2 { // before and after the data are prepared
		l.write(part, "Payer")
		waits()
		l.remove(part)
		l.untilSession(name)
	}
	others := l.startAll(name, "bob", "charlie")
	o := l.runWith(name, inKeygen, func(func()) { l.write(part, "Payer") })
	if o.State != "done" {
		t.Fatalf("%+v", o)
	}
	l.finish("run-"+name, others...)
	l.start("alice", name).ends(cli.StatusOK, "done")

	// A repeat waits for the corrected upload, although it would reuse the old data if the export
	// were missing.
	l.remove("alice/exports/" + name)
	l.write(part, "Payer")
	l.join(l.invite("--repeat", name), "alice")
	waits()
}
