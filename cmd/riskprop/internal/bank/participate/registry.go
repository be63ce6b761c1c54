package participate

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/party"
	"riskprop/party/riskprop"
)

// writeEnd records a session's outcome in node_exporter's textfile folder, because the party's own
// metrics disappear when it exits. If the session succeeded, it also records the time in a second
// file, which later failures leave unchanged.
func writeEnd(folder string, o riskprop.Outcome, now time.Time) error {
	if folder == "" {
		return nil
	}
	write := func(file, name, help string, labels prometheus.Labels) error {
		registry := prometheus.NewRegistry()
		registerTimestamp(registry, "riskprop_last_"+name, help, labels, now)
		path := filepath.Join(folder, "riskprop-"+o.Party+"-"+o.Protocol+"-"+file+".prom")
		return prometheus.WriteToTextfile(path, registry)
	}
	err := write("end", "end_timestamp_seconds", "When the party last ended.",
		prometheus.Labels{"party": o.Party, "protocol": o.Protocol, "session": o.Session, "verdict": string(o.Verdict)})
	if err != nil || o.Verdict != party.VerdictDone {
		return err
	}
	return write("success", "success_timestamp_seconds", "When a session last ended with a result.",
		prometheus.Labels{"party": o.Party, "protocol": o.Protocol})
}

// registerTimestamp registers a gauge set to the given time in Unix seconds, or to 0 for the zero
// time.
func registerTimestamp(registry *prometheus.Registry, name, help string, labels prometheus.Labels, at time.Time) {
	gauge := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels})
	gauge.Set(float64(max(0, at.Unix())))
	registry.MustRegister(gauge)
}
