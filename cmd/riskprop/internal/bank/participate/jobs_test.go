package participate

import (
	"testing"

	"riskprop/party/riskprop"
)

func TestJobMetrics(t *testing.T) {
	m := newMetrics("run", "propagate", "alice")
	m.addJobs(func() riskprop.Jobs { return riskprop.Jobs{Remote: 5, Repeated: 3, Local: 2, Wrong: []string{"w"}} })
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := make(map[string]float64)
	for _, f := range families {
		got[f.GetName()] = f.GetMetric()[0].GetCounter().GetValue()
	}
	for name, want := range map[string]float64{"jobs_remote": 5, "jobs_repeated": 3, "jobs_local": 2, "wrong_workers": 1} {
		if have := got["riskprop_"+name+"_total"]; have != want {
			t.Errorf("%s is %v, want %v", name, have, want)
		}
	}
}
