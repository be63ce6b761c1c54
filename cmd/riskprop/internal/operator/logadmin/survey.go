package logadmin

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/bus/jet"
	"riskprop/party/logspec"
)

const scanInterval = time.Minute

// healthScan holds early-warning metrics for the operator: storage usage, replica lag and
// certificate expiry. A gauge keeps its last value while its source is unreachable.
type healthScan struct {
	stored, quota, behind, certExpiry *prometheus.GaugeVec
}

// gauges creates a GaugeVec with the given labels.
func gauges(name, help string, labels ...string) *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
}

func newHealthScan() *healthScan {
	return &healthScan{
		stored: gauges("riskprop_stored_bytes", "Bytes that a stream has. Those of a member are its own.",
			"log", "stream", "member"),
		quota: gauges("riskprop_quota_bytes", "Bytes that a member's stream may have.", "log", "stream", "member"),
		behind: gauges("riskprop_replicas_behind", "Replicas of a stream that lack something, or whose server is gone.",
			"log", "stream"),
		certExpiry: gauges("riskprop_certificate_end_timestamp_seconds", "When a server's certificate expires.",
			"server"),
	}
}

// repeat refreshes the metrics every scanInterval until ctx is done.
func (s *healthScan) repeat(ctx context.Context, of *commandState, plan func() []logspec.Log) {
	ticks := time.Tick(scanInterval)
	for {
		select {
		case <-ticks:
			s.refresh(ctx, of, plan())
		case <-ctx.Done():
			return
		}
	}
}

// refresh queries the servers and updates the metrics.
func (s *healthScan) refresh(ctx context.Context, of *commandState, plan []logspec.Log) {
	for _, server := range of.party.Servers {
		if end, err := jet.CertificateEnd(ctx, server, of.credentials); err == nil {
			s.certExpiry.WithLabelValues(server).Set(float64(end.Unix()))
		}
	}
	// A connection error is not reported here, because the watcher reports outages.
	connection, err := jet.Dial(ctx, of.party.Servers, of.credentials)
	if err != nil {
		return
	}
	defer connection.Close()
	for _, log := range plan {
		switch log.State {
		case logspec.Due:
			states, _ := jet.Check(ctx, connection, log.LogConfig)
			s.measure(log, states)
		case logspec.Finished:
			s.measure(log, log.Stored.Streams)
		default:
			for _, series := range []*prometheus.GaugeVec{s.stored, s.quota, s.behind} {
				series.DeletePartialMatch(prometheus.Labels{"log": log.Name})
			}
		}
	}
}

// measure updates the per-stream gauges. It omits the quotas of a finished log: they have been
// shrunk to fit the data, so the log would look nearly full.
func (s *healthScan) measure(log logspec.Log, states []jet.StreamState) {
	for _, state := range states {
		s.stored.WithLabelValues(log.Name, state.Name, state.Member).Set(float64(state.Bytes))
		s.behind.WithLabelValues(log.Name, state.Name).Set(float64(state.Behind))
		if state.Quota > 0 && log.State == logspec.Due {
			s.quota.WithLabelValues(log.Name, state.Name, state.Member).Set(float64(state.Quota))
		} else {
			s.quota.DeleteLabelValues(log.Name, state.Name, state.Member)
		}
	}
}
