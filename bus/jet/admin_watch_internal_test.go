package jet

import (
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
)

// A repair is triggered when copying a member's heads to the common stream stalls. Attempts back
// off if the stall persists.
func TestDueRepairs(t *testing.T) {
	t.Parallel()
	w := make(watcher)
	begin := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	got := map[string][]int{}
	for second := range 3 * 3600 {
		at := uint64(second)
		all := map[string]Progress{
			"busy":  {Written: at + 1, Taken: at},
			"never": {Written: 2, Taken: 1},
			"once":  {Written: 2, Taken: 1 + at/30}, // stalled for the first 30 s
		}
		for member, attempt := range w.dueRepairs(begin.Add(time.Duration(second)*time.Second), all) {
			if got[member] = append(got[member], second); len(got[member]) != attempt {
				t.Errorf("%s: attempt %d after %v", member, attempt, got[member])
			}
		}
	}
	if !slices.Equal(got["never"], []int{5, 20, 35, 50, 65, 80, 110, 170, 290, 530, 1010, 1970, 3890, 7730}) || !slices.Equal(got["once"], []int{5, 20}) || got["busy"] != nil {
		t.Errorf("due after %v seconds", got)
	}
}

// Checks of an idle log slow to one every ten seconds. An active, lagging or failing log is checked
// every second.
func TestNextCheckInterval(t *testing.T) {
	t.Parallel()
	idle := map[string]Progress{"a": {Written: 3, Taken: 3}}
	var pauses []time.Duration
	for pause := checkInterval; len(pauses) < 5; pauses = append(pauses, pause/time.Second) {
		pause = nextCheckInterval(pause, idle, idle, nil)
	}
	if !slices.Equal(pauses, []time.Duration{2, 4, 8, 10, 10}) {
		t.Errorf("an idle log: %d", pauses)
	}
	busy := map[string]Progress{"a": {Written: 4, Taken: 4}}
	stuck := map[string]Progress{"a": {Written: 4, Taken: 3}}
	for name, pause := range map[string]time.Duration{
		"busy":    nextCheckInterval(idleCheckInterval, idle, busy, nil),
		"stuck":   nextCheckInterval(idleCheckInterval, stuck, stuck, nil),
		"failing": nextCheckInterval(idleCheckInterval, idle, idle, errAgain),
	} {
		if pause != checkInterval {
			t.Errorf("%s: %v", name, pause)
		}
	}
}

// repair reports failure if the cluster rejects the leader step-down request.
func TestRefusedStepDown(t *testing.T) {
	nc := ConnectBare(t)
	answer := `{"error":{"code":500,"err_code":10076,"description":"no candidate"}}`
	if _, err := nc.Subscribe("$JS.API.STREAM.LEADER.STEPDOWN.R", func(m *nats.Msg) { m.Respond([]byte(answer)) }); err != nil {
		t.Fatal(err)
	}
	o, err := newOperator(t.Context(), nc, LogConfig{Name: "R"})
	if err != nil {
		t.Fatal(err)
	}
	o.replicas = clusterReplicas
	if mended, err := o.repair(t.Context(), map[string]int{"a": 1}); mended || err == nil {
		t.Errorf("mended: %t, %v", mended, err)
	}
}
