package participate

import (
	"encoding/json"
	"math"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/cli/service"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/riskprop"
)

// metrics holds a party's Prometheus metrics for one session. The "round" label holds the kind of
// round (see roundKind) rather than its full name, which keeps the number of series bounded.
type metrics struct {
	registry *prometheus.Registry
	labelled prometheus.Registerer // wraps registry, adding session, protocol and party labels

	round                                 prometheus.Gauge
	awaited                               *prometheus.GaugeVec
	rounds                                *prometheus.CounterVec
	roundSeconds                          *prometheus.HistogramVec
	waited                                *prometheus.CounterVec
	bytesWritten, recordsWritten, ignored prometheus.Counter
	bytesHeard, partsHeard, blamed, end   *prometheus.CounterVec

	now       func() time.Time
	self      string
	connected func() bool // reports whether the log is reachable; if nil, the log is assumed reachable
	preparing atomic.Bool // true while the party loads its data, before it tries to connect
	deadline  time.Time   // session deadline, or zero if none

	mu           sync.Mutex
	state        health
	waitingSince time.Time                // when the wait for this round's heads began; zero until then
	counted      map[string]time.Duration // each peer's contribution to the waited metric in this round
	heard        map[string]bool          // peers whose head for the current round has arrived
}

// health is the JSON response of /readyz.
type health struct {
	Session   string `json:"session"`
	Round     string `json:"round"`     // name of the current round; empty before the first round
	Running   bool   `json:"running"`   // whether the party is running the session or reading its key
	Connected bool   `json:"connected"` // whether the log is reachable
}

// newMetrics creates and registers the metrics for one session.
func newMetrics(session, protocol, party string) *metrics {
	m := &metrics{
		registry: service.NewRegistry(), now: time.Now, self: party,
		counted: make(map[string]time.Duration), heard: make(map[string]bool), state: health{Session: session},
	}
	labels := prometheus.Labels{"session": session, "protocol": protocol, "party": party}
	m.labelled = prometheus.WrapRegistererWith(labels, m.registry)
	own := promauto.With(m.labelled)
	counter := func(name, help string) prometheus.Counter {
		return own.NewCounter(prometheus.CounterOpts{Name: "riskprop_" + name, Help: help})
	}
	counters := func(name, help string, labels ...string) *prometheus.CounterVec {
		return own.NewCounterVec(prometheus.CounterOpts{Name: "riskprop_" + name, Help: help}, labels)
	}
	gauge := func(name, help string, value func() float64) {
		own.NewGaugeFunc(prometheus.GaugeOpts{Name: "riskprop_" + name, Help: help}, value)
	}
	gauge("connected", "Whether the log answers; NaN while the party reads its data.", func() float64 {
		if m.preparing.Load() {
			return math.NaN()
		}
		return boolToFloat(m.isConnected())
	})
	gauge("deadline_timestamp_seconds", "When the session ends for those who still wait; 0: never.", func() float64 {
		return float64(max(0, m.deadline.Unix()))
	})
	m.awaited = own.NewGaugeVec(prometheus.GaugeOpts{
		Name: "riskprop_awaited_since_timestamp_seconds",
		Help: "Since when this party has been waiting for a peer, if it has for some time.",
	}, []string{"peer"})
	m.round = own.NewGauge(prometheus.GaugeOpts{Name: "riskprop_round", Help: "Number of the current round."})
	m.roundSeconds = own.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "riskprop_round_seconds",
		Help:    "How long rounds took, by kind.",
		Buckets: prometheus.ExponentialBuckets(0.01, 4, 10),
	}, []string{"round"})
	m.rounds = counters("rounds_done_total", "Rounds that are complete, by kind.", "round")
	m.waited = counters("waited_seconds_total", "Time spent waiting for a peer, by kind of round.", "peer", "round")
	m.bytesWritten = counter("bytes_written_total", "Bytes that this party has appended.")
	m.recordsWritten = counter("records_written_total", "Records that this party has appended.")
	m.ignored = counter("ignored_records_total", "Records that were ignored, since they do not belong to the session.")
	m.bytesHeard = counters("bytes_heard_total", "Bytes that a peer's heads list.", "peer")
	m.partsHeard = counters("parts_heard_total", "Parts that a peer's heads list.", "peer")
	m.blamed = counters("blame_total", "Times that a party was blamed.", "culprit")
	m.end = counters("session_ended_total", "Ends of the session, by verdict.", "verdict")
	return m
}

// replaceCounter registers a counter, replacing any with the same name. A counter can be registered
// twice because the monthly command reconnects when its configuration or invitation changes.
func replaceCounter(registry prometheus.Registerer, name, help string, value func() float64) {
	counter := prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, value)
	registry.Unregister(counter)
	registry.MustRegister(counter)
}

// addLog registers counters for the log's connection statistics.
func (m *metrics) addLog(log *jet.Log) {
	counter := func(name, help string, value func() float64) {
		replaceCounter(m.registry, "riskprop_log_"+name, help, value)
	}
	counter("retries_total", "Calls that were made again because the log did not answer.",
		func() float64 { return float64(log.Stats().Retries) })
	counter("reads_rebuilt_total", "Times that reading had to begin again.",
		func() float64 { return float64(log.Stats().Rebuilt) })
	counter("foreign_messages_total", "Messages of the servers that are no records.",
		func() float64 { return float64(log.Stats().Noise) })
}

// addJobs registers the job counters of a party that uses workers.
func (m *metrics) addJobs(count func() riskprop.Jobs) {
	counter := func(name, help string, value func() float64) {
		replaceCounter(m.labelled, "riskprop_"+name, help, value)
	}
	counter("jobs_remote_total", "Jobs whose answer came from a worker.",
		func() float64 { return float64(count().Remote) })
	counter("jobs_repeated_total", "Jobs without a usable answer.",
		func() float64 { return float64(count().Repeated) })
	counter("jobs_local_total", "Jobs that the party has computed itself.",
		func() float64 { return float64(count().Local) })
	counter("wrong_workers_total", "Workers that have given a wrong answer.",
		func() float64 { return float64(len(count().Wrong)) })
}

// roundKind returns the first component of a round name, such as "scores" for "scores.3.2".
func roundKind(name string) string {
	first, _, _ := strings.Cut(name, ".")
	return first
}

// observe updates the metrics for a node event.
func (m *metrics) observe(e node.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch e.Kind {
	case node.Began:
		m.round.Set(float64(e.Round))
		m.state.Round = e.Name
		m.waitingSince = time.Time{}
		m.awaited.Reset()
		clear(m.counted)
		clear(m.heard)
	case node.Received:
		m.countHead(e)
	case node.Sent:
		m.bytesWritten.Add(float64(e.Bytes))
		m.recordsWritten.Add(float64(e.Records))
		m.waitingSince = m.now()
	case node.Waiting:
		if m.waitingSince.IsZero() { // no Sent event in this round, for example after a restart
			m.waitingSince = m.now().Add(-e.Duration)
		}
		m.countWait(e.Awaited...)
		m.awaited.Reset()
		for _, peer := range e.Awaited {
			m.awaited.WithLabelValues(peer).Set(float64(m.now().Add(-e.Duration).Unix()))
		}
	case node.Ignored:
		m.ignored.Inc()
	case node.Completed:
		m.rounds.WithLabelValues(roundKind(e.Name)).Inc()
		m.roundSeconds.WithLabelValues(roundKind(e.Name)).Observe(e.Duration.Seconds())
	}
}

// countHead records the bytes and parts listed in a peer's head, and the time spent waiting for it.
func (m *metrics) countHead(e node.Event) {
	if e.Party == m.self {
		return
	}
	m.bytesHeard.WithLabelValues(e.Party).Add(float64(e.Bytes))
	m.partsHeard.WithLabelValues(e.Party).Add(float64(e.Parts))
	if e.Name == m.state.Round && !m.heard[e.Party] {
		m.countWait(e.Party)
		m.awaited.DeleteLabelValues(e.Party)
		m.heard[e.Party] = true
	}
}

// countWait updates m.waited with the time spent waiting for the given peers in this round.
// Repeated calls do not count the same time twice.
func (m *metrics) countWait(peers ...string) {
	if m.waitingSince.IsZero() {
		return
	}
	elapsed := m.now().Sub(m.waitingSince)
	for _, peer := range peers {
		if counted := m.counted[peer]; elapsed > counted {
			m.waited.WithLabelValues(peer, roundKind(m.state.Round)).Add((elapsed - counted).Seconds())
			m.counted[peer] = elapsed
		}
	}
}

// started marks the party as running.
func (m *metrics) started() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Running = true
}

// ended marks the party as stopped, and records the session's verdict and any blamed party.
func (m *metrics) ended(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Running = false
	m.awaited.Reset()
	m.end.WithLabelValues(string(party.VerdictOf(err))).Inc()
	if culprit := party.Culprit(err); culprit != "" {
		m.blamed.WithLabelValues(culprit).Inc()
	}
}

// serve serves /metrics, /livez and /readyz at address until the returned function is called.
func (m *metrics) serve(address string) (func(), error) {
	return serve(address, promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{}).ServeHTTP, m.readyz)
}

func serve(address string, series, readyz http.HandlerFunc) (func(), error) {
	mux := http.NewServeMux()
	mux.Handle("/metrics", series)
	mux.HandleFunc("/livez", func(http.ResponseWriter, *http.Request) {}) // any response proves liveness
	mux.Handle("/readyz", readyz)
	return service.Serve(address, mux)
}

// isConnected reports whether the log is reachable.
func (m *metrics) isConnected() bool { return m.connected == nil || m.connected() }

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// readyz handles /readyz. It responds with 503 unless the party is running and the log is
// reachable.
func (m *metrics) readyz(w http.ResponseWriter, _ *http.Request) {
	m.mu.Lock()
	state := m.state
	m.mu.Unlock()
	state.Connected = m.isConnected()
	w.Header().Set("Content-Type", "application/json")
	if !state.Running || !state.Connected {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_ = json.NewEncoder(w).Encode(state)
}
