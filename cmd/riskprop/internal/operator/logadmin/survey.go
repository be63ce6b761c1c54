package logadmin

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/logspec"
)

// surveyEvery is the time between two surveys.
const surveyEvery = time.Minute

// survey measures what an operator has to provide for in time: room on the log, all of its replicas,
// and valid certificates. What does not answer keeps its last value.
type survey struct {
	stored, quota, behind, ends *prometheus.GaugeVec
}

// gauges returns a gauge with labels.
func gauges(name, help string, labels ...string) *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
}

func newSurvey() *survey {
	return &survey{
		stored: gauges("riskprop_stored_bytes", "Bytes that a stream has. Those of a member are its own.",
			"log", "stream", "member"),
		quota: gauges("riskprop_quota_bytes", "Bytes that a member's stream may have.", "log", "stream", "member"),
		behind: gauges("riskprop_replicas_behind", "Replicas of a stream that lack something, or whose server is gone.",
			"log", "stream"),
		ends: gauges("riskprop_certificate_end_timestamp_seconds", "When a server's certificate expires.", "server"),
	}
}

// repeat makes a survey every minute, until ctx ends.
func (s *survey) repeat(ctx context.Context, of *site, plan func() []logspec.Log) {
	ticks := time.Tick(surveyEvery)
	for {
		select {
		case <-ticks:
			s.take(ctx, of, plan())
		case <-ctx.Done():
			return
		}
	}
}

// take makes a survey.
func (s *survey) take(ctx context.Context, of *site, plan []logspec.Log) {
	for _, server := range of.party.Servers {
		if end, err := jet.CertificateEnd(ctx, server, of.credentials); err == nil {
			s.ends.WithLabelValues(server).Set(float64(end.Unix()))
		}
	}
	connection, err := jet.Dial(ctx, of.party.Servers, of.credentials) // the watch reports what is wrong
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

// measure notes the states of streams. A finished log is full by design, so it has no quota here.
func (s *survey) measure(log logspec.Log, states []jet.StreamState) {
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
