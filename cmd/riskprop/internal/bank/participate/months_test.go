package participate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/party/riskprop"
)

// fakeMonth specifies, in seconds, when a month opens and how long it spends preparing and waiting.
type fakeMonth struct {
	name                 string
	due, prepares, waits time.Duration
}

func TestServeMonths(t *testing.T) {
	const never = 1e6
	for name, c := range map[string]struct {
		months []fakeMonth
		cancel time.Duration
		starts []string // month name followed by start time in seconds
		end    time.Duration
	}{
		"one month": {[]fakeMonth{{"a", 0, 1, 60}}, never, []string{"a0"}, 61},
		"they prepare in turn, and wait side by side": {
			[]fakeMonth{{"a", 0, 30, 100}, {"b", 0, 20, 79}}, never, []string{"a0", "b30"}, 130,
		},
		"a month that has ended is looked at again, less and less often": {
			[]fakeMonth{{"a", 0, 0, 1000}, {"b", 0, 0, 0}}, never,
			[]string{"a0", "b0", "b10", "b30", "b70", "b150", "b310", "b610", "b910"}, 1000,
		},
		"a month becomes due": {[]fakeMonth{{"a", 20, 0, 30}, {"b", 0, 0, 50}}, never, []string{"b0", "a30"}, 60},
		"cancelled":           {[]fakeMonth{{"a", 0, 0, never}, {"b", 0, 0, never}}, 45, []string{"a0", "b0"}, 45},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.cancel*time.Second)
				defer cancel()
				f := fakeMonths{months: c.months, begun: time.Now()}
				results := serveMonths(ctx, f.due, f.run)
				if !slices.Equal(f.starts, c.starts) || f.seconds() != c.end || len(results) != len(c.months) {
					t.Fatalf("starts %q, and %d results after %d s", f.starts, len(results), f.seconds())
				}
				for i, r := range results {
					if r.outcome.Month != c.months[i].name || r.outcome.Run == nil || !errors.Is(r.err, ctx.Err()) {
						t.Errorf("%+v, %v", r.outcome, r.err)
					}
				}
			})
		})
	}
}

type fakeMonths struct {
	months []fakeMonth
	begun  time.Time
	ran    sync.Map
	starts []string
}

func (f *fakeMonths) seconds() time.Duration { return time.Since(f.begun) / time.Second }

func (f *fakeMonths) due() (names []string) {
	for _, m := range f.months {
		if m.due <= f.seconds() {
			names = append(names, m.name)
		}
	}
	return names
}

// run simulates a month. Only the first call for each month reports a session.
func (f *fakeMonths) run(ctx context.Context, name string, prepared func()) monthResult {
	f.starts = append(f.starts, fmt.Sprintf("%s%d", name, f.seconds()))
	m := f.months[slices.IndexFunc(f.months, func(m fakeMonth) bool { return m.name == name })]
	time.Sleep(m.prepares * time.Second)
	if m.waits > 0 {
		prepared()
	}
	select {
	case <-time.After(m.waits * time.Second):
	case <-ctx.Done():
	}
	outcome := &riskprop.MonthOutcome{Month: name, State: "done"}
	if _, again := f.ran.Swap(name, true); !again {
		outcome.Run = new(riskprop.Outcome)
	}
	return monthResult{outcome, ctx.Err()}
}
