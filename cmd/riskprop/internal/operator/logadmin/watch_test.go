package logadmin

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

// If one member's stream does not respond, the other streams are still watched.
func TestPartialReport(t *testing.T) {
	var out bytes.Buffer
	w := newWatcher(ui.New(&out, &out, func(error) {}))
	w.add("RISK", false)
	begun := time.Now()
	for _, later := range []time.Duration{0, lagThreshold} {
		w.report(begun.Add(later), "RISK", map[string]jet.Progress{"alice": {Written: 2, Taken: 1}}, later > 0, errors.New("bob's stream has no leader"))
	}
	for _, want := range []string{"bob's stream has no leader", "heads from alice are not reaching", "Repaired the common stream"} {
		if strings.Count(out.String(), want) != 1 {
			t.Errorf("%q is not there once:\n%s", want, &out)
		}
	}
}

// A lost store is reported once, even though the server's restart was reported as an outage.
func TestLossAfterOutage(t *testing.T) {
	var out bytes.Buffer
	w := newWatcher(ui.New(&out, &out, func(error) {}))
	w.add("RISK", false)
	for _, err := range []error{jet.ErrUnreachable, jet.ErrIncomplete, jet.ErrIncomplete} {
		w.report(time.Now(), "RISK", nil, false, err)
	}
	if strings.Count(out.String(), jet.ErrIncomplete.Error()) != 1 {
		t.Error(&out)
	}
}
