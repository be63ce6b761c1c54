package client

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
)

// An outage is reported after one second, then every nine seconds, and when it ends. An unchanged
// cause is not repeated.
func TestOutageReporter(t *testing.T) {
	var out, log bytes.Buffer
	start := time.Unix(1e9, 0)
	var down *jet.Outage
	r := &outageReporter{Hooks: Hooks{Progress: func(e Event) { fmt.Fprintln(&out, e.Text) }, Logger: zerolog.New(&log)}, outage: func() (jet.Outage, bool) {
		if down == nil {
			return jet.Outage{}, false
		}
		return *down, true
	}}
	advance := func(from, to int) {
		for s := from; s < to; s++ {
			r.tick(start.Add(time.Duration(s) * time.Second))
		}
	}
	advance(0, 5)
	down = &jet.Outage{Err: errors.New("nobody"), Since: start.Add(4500 * time.Millisecond)}
	advance(5, 6)
	down = nil
	advance(6, 10) // the outage was too short to be reported
	down = &jet.Outage{Err: errors.New("nobody"), Since: start.Add(10 * time.Second)}
	advance(10, 25)
	down.Err = errors.New("refused")
	advance(25, 30)
	down = nil
	advance(30, 40)
	const want = "  no answer from the log for 1s, still retrying: nobody\n  no answer from the log for 10s, still retrying\n  no answer from the log for 19s, still retrying: refused\n  the log answers again, after 20s\n"
	if out.String() != want {
		t.Errorf("said\n%swant\n%s", &out, want)
	}
	if got := log.String(); strings.Count(got, `"level":"info"`) != 2 || !strings.Contains(got, `"error":"nobody"`) || !strings.Contains(got, `"seconds":20`) {
		t.Errorf("logged %s", got)
	}
}
