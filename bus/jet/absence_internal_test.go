package jet

import (
	"testing"
	"time"

	"riskprop/bus"
)

func TestAbsence(t *testing.T) {
	for subject, private := range map[string]bool{"risk.s.keygen.1.alice.bob.0": true, "risk.s.keygen.1.all.bob.0": false} {
		var a absence
		for second := range int64(8) {
			now := time.Unix(second, 0)
			a.note(now, subject, bus.ErrNone)
			a.note(now, "risk.s.keygen.1.alice.bob.1", nil)
			if _, out := a.outage(now); out != (private && second >= 5) {
				t.Errorf("%s after %d s: %t", subject, second, out)
			}
		}
		if _, out := a.outage(time.Unix(20, 0)); out {
			t.Error("an outage although nobody asks")
		}
		a.note(time.Unix(8, 0), subject, nil)
		if _, out := a.outage(time.Unix(8, 0)); out {
			t.Error("an outage although the part has arrived")
		}
	}
}
