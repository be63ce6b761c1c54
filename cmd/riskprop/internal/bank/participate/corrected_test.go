package participate_test

import (
	"maps"
	"testing"

	"riskprop/party/partytest/long"
)

// A dry run of a finished month reads the corrected export, since a bank must correct it before
// joining a repeat.
func TestDryRunOfACorrectedExport(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const month = "2026-03"
	l := newLeague(t)
	l.serve()
	l.export(month, 28, founders()...)
	l.runTogether(month, founders()...)
	before := l.files("alice/data", "alice/scores")

	l.export(month, 27, "alice")
	l.start("alice", month, "--dry-run").says("Prepared "+month).ends(0, "done")
	l.write("alice/exports/"+month+"/corrected.csv", "no,such\ncolumns,here\n")
	l.start("alice", month, "--dry-run").says("corrected.csv").ends(0, "done")
	if !maps.Equal(l.files("alice/data", "alice/scores"), before) {
		t.Error("a dry run has changed the finished month")
	}
}
