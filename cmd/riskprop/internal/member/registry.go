package member

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/party"
	"riskprop/party/riskprop"
)

// writeEnd writes how a session has ended to a folder from which node_exporter reads files, since the
// party's own metrics end with it. The file about the last success stays when a session fails.
func writeEnd(folder string, o riskprop.Outcome, now time.Time) error {
	if folder == "" {
		return nil
	}
	write := func(file, name, help string, labels prometheus.Labels, value float64) error {
		registry := prometheus.NewRegistry()
		gauge := prometheus.NewGauge(prometheus.GaugeOpts{Name: "riskprop_last_" + name, Help: help, ConstLabels: labels})
		gauge.Set(value)
		registry.MustRegister(gauge)
		return prometheus.WriteToTextfile(filepath.Join(folder, "riskprop-"+o.Party+"-"+o.Protocol+"-"+file+".prom"), registry)
	}
	at := float64(now.Unix())
	err := write("end", "end_timestamp_seconds", "When the party last ended.",
		prometheus.Labels{"party": o.Party, "protocol": o.Protocol, "session": o.Session, "verdict": string(o.Verdict)}, at)
	if err != nil || o.Verdict != party.VerdictDone {
		return err
	}
	return write("success", "success_timestamp_seconds", "When a session last ended with a result.",
		prometheus.Labels{"party": o.Party, "protocol": o.Protocol}, at)
}
