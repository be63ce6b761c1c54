package participate_test

import (
	"context"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/party/ledger"
)

// If a person accepts the alarm about an unsupported table shape, here a change feed, the report
// warns of it until the export is corrected.
func TestReportWarnsOfUnsupportedTableShape(t *testing.T) {
	t.Parallel()
	const month = "2025-01"
	l := newLeague(t)
	l.export(month, 28, "alice")
	// Learning rewrites the prepared data, and must preserve the warning.
	l.edit("alice/config.yaml", "learn: false", "learn: true")
	l.label(reportsOf(0, 5, month+"-28"))
	banner := func() string {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		m := l.month("alice", month)
		m.Trace.Loaded = func(*ledger.Ledger) { stop() }
		o, err := m.Run(ctx)
		if o.LocalReport == "" {
			t.Fatalf("%+v: %v", o, err)
		}
		if reasons := l.read("alice/data/" + month + "/alice/reasons.csv"); strings.Count(reasons, "\n") < 2 {
			t.Fatalf("learning wrote no reasons: %q", reasons)
		}
		_, text, _ := strings.Cut(l.read(localFolder(month)+"/local-report.html"), `id="caveats"`)
		text, _, _ = strings.Cut(text, "</p>")
		return text
	}
	const feed = "alice/exports/" + month + "/<b>.csv"
	l.write(feed, "Date,Payer,From,Payee,To,Amount,Kind,Op\n"+
		month+"-02,,,"+accountOf("alice", 0)+",ALICNL2A,5,cash,delete\n")
	alice := l.start("alice", month)
	alice.ends(cli.StatusFailed, "alarm")
	l.follow(alice.stderr, "to review").ends(0, "accepted")
	if got := banner(); !strings.Contains(got, "&lt;b&gt;.csv:2") || !strings.Contains(got, "#change-feeds") {
		t.Errorf("the banner is %q", got)
	}
	l.edit(feed, "delete", "insert") // the payments stay the same
	if got := banner(); got != "" {
		t.Errorf("the banner stays: %s", got)
	}
}
