package participate

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/party/riskprop"
)

// heartbeatInterval is how often the heartbeat file is rewritten. It is well below the five minutes
// of silence that trigger the RiskpropPartyKilled alert.
const heartbeatInterval = 30 * time.Second

// startHeartbeat periodically writes a timestamp to a node_exporter metrics file in folder. Calling
// stop removes the file. A killed party leaves it behind, so the crash is detected when the
// timestamp goes stale or the next run finds the file.
func startHeartbeat(folder string, o riskprop.Outcome, report func(error)) (stop func()) {
	if folder == "" {
		return func() {}
	}
	path := filepath.Join(folder, fmt.Sprintf("riskprop-%s-%s-%s-running.prom", o.Party, o.Protocol, o.Session))
	_, err := os.Stat(path)
	crashed := err == nil

	registry := prometheus.NewRegistry()
	gauge := func(name, help string, value func() float64) {
		labels := prometheus.Labels{"party": o.Party, "protocol": o.Protocol, "session": o.Session}
		opts := prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}
		registry.MustRegister(prometheus.NewGaugeFunc(opts, value))
	}
	gauge("riskprop_heartbeat_timestamp_seconds", "When the party was last alive; absent after a clean exit.",
		func() float64 { return float64(time.Now().Unix()) })
	gauge("riskprop_restarted_after_crash", "Whether the previous run in this session crashed or was killed.",
		func() float64 { return boolToFloat(crashed) })
	var first sync.Once
	beat := func() {
		if err := prometheus.WriteToTextfile(path, registry); err != nil {
			first.Do(func() { report(err) })
		}
	}
	beat()
	done := make(chan struct{})
	go func() {
		for ticks := time.Tick(heartbeatInterval); ; beat() {
			select {
			case <-ticks:
			case <-done:
				return
			}
		}
	}()
	return func() {
		done <- struct{}{} // waits for a write in progress
		if err := os.Remove(path); err != nil && !os.IsNotExist(err) {
			report(err)
		}
	}
}
