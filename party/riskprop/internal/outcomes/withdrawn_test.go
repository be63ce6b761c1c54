package outcomes

import (
	"regexp"
	"strings"
	"testing"

	"riskprop/party/client"
	"riskprop/party/riskprop/internal/notify"
)

func TestWithdrawnReportsCauseWarnings(t *testing.T) {
	const header = "id,label,date,scenario\n"
	b := newTestBank(t)
	b.readLabels(header + "x1,SAR,2026-10,1\nx2,SAR,2026-10-02,1\nx3,SAR,2026-10,1\nx4,SAR,,1\n")
	b.write(b.Monthly.Labels, header+"x2,SAR,2026-10-05,1\nx1,No SAR,2026-10,1\nx4,SAR,2026-09,1\n")
	for _, c := range []struct {
		dryRun bool
		want   string
	}{{true, `^.*"x1".*\n.*"x3".*\n$`}, {false, `^[^"\n]*line 3[^"\n]*\n[^"\n]*: 1\n$`}, {false, `^$`}} {
		var said strings.Builder
		hooks := client.Hooks{Progress: func(e client.Event) {
			if e.Kind == client.Warning {
				said.WriteString(e.Text + "\n")
			}
		}}
		NewReader(b.Party, "2026-11", c.dryRun, &notify.Notifier{Hooks: hooks, Detailed: c.dryRun}, nil).Read()
		if !regexp.MustCompile(c.want).MatchString(said.String()) {
			t.Errorf("want %s, got\n%s", c.want, &said)
		}
	}
}
