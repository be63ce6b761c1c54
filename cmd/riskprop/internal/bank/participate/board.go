package participate

import (
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/month"
	"riskprop/party/riskprop"
)

// board has the metrics of all months that a call of monthly serves.
type board struct {
	party  string
	folder string // for node_exporter; empty: none
	warn   func(error)

	mu     sync.Mutex
	months map[string]monthMetrics
	labels *riskprop.LabelState // nil until they are read
	warned bool
}

type monthMetrics struct {
	state           string
	since, deadline time.Time
	startBy         time.Time   // zero unless the month can go on without a bank
	view            *month.View // nil unless a run follows the log, or has found that the bank gets no result
	session         *metrics    // nil unless the month is at work
}

func newBoard(party, folder string, warn func(error)) *board {
	return &board{party: party, folder: folder, warn: warn, months: make(map[string]monthMetrics)}
}

// setState records that a month's run has started or ended. The session's metrics are nil at the
// end.
func (b *board) setState(m *riskprop.Month, state string, session *metrics) {
	b.mu.Lock()
	defer b.mu.Unlock()
	next := monthMetrics{state: state, since: time.Now(), deadline: m.Session.Deadline, session: session}
	if terms, err := m.Config.Invitation.Terms(m.Name()); err == nil && terms.Spare() > 0 {
		next.startBy = m.Session.StartBy
	}
	view := b.months[m.Name()].view
	if state == "failed" && view != nil && (view.Phase.NeedsRepeat() || view.StandingOf(b.party) == month.Absent) {
		next.view = view
	}
	b.months[m.Name()] = next
	b.write()
}

func (b *board) setView(view month.View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	m := b.months[view.Month]
	m.view = &view
	m.deadline = time.Unix(view.Deadline, 0)
	m.startBy = time.Unix(view.StartBy, 0)
	b.months[view.Month] = m
	b.write()
}

func (b *board) setLabels(state riskprop.LabelState) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.labels = &state
	if len(b.months) > 0 { // a refused --accept leaves the file as it is
		b.write()
	}
}

// registry returns the present series of the months. The caller holds the lock.
func (b *board) registry() *prometheus.Registry {
	registry := prometheus.NewRegistry()
	var views []month.View
	for name, m := range b.months {
		register(registry, "riskprop_monthly_state_timestamp_seconds", "When monthly last started or ended.",
			prometheus.Labels{"party": b.party, "month": name, "state": m.state}, m.since)
		register(registry, "riskprop_monthly_deadline_timestamp_seconds",
			"The deadline of the month's session; 0: none.",
			prometheus.Labels{"party": b.party, "month": name}, m.deadline)
		register(registry, "riskprop_monthly_start_by_timestamp_seconds",
			"From when the month can go on without a bank; 0: never.",
			prometheus.Labels{"party": b.party, "month": name}, m.startBy)
		if m.view != nil {
			views = append(views, *m.view)
		}
	}
	if state := b.labels; state != nil {
		counts := prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "riskprop_monthly_label_problems", Help: "Unreadable lines, unknown words and lost reports.",
			ConstLabels: prometheus.Labels{"party": b.party},
		}, []string{"kind"})
		counts.WithLabelValues("unreadable").Set(float64(state.Unreadable))
		counts.WithLabelValues("unknown").Set(float64(state.Unknown))
		counts.WithLabelValues("lost").Set(float64(state.Lost))
		registry.MustRegister(counts)
	}
	registry.MustRegister(monitor.Months(b.party, func() []month.View { return views }))
	return registry
}

// write tells node_exporter where the months stand. The caller holds the lock.
func (b *board) write() {
	if b.folder == "" {
		return
	}
	err := prometheus.WriteToTextfile(filepath.Join(b.folder, "riskprop-"+b.party+"-monthly.prom"), b.registry())
	if err != nil && !b.warned {
		b.warned = true
		b.warn(err)
	}
}

// current returns the series of the months, and those of the sessions at work, the latest first.
func (b *board) current() (months *prometheus.Registry, sessions []*metrics) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(b.months))) {
		if session := b.months[name].session; session != nil {
			sessions = append(sessions, session)
		}
	}
	return b.registry(), sessions
}

// serve serves /metrics for all months, and /readyz for the latest one at work.
func (b *board) serve(address string) (stop func(), err error) {
	return serve(address, func(w http.ResponseWriter, r *http.Request) {
		months, sessions := b.current()
		all := prometheus.Gatherers{months}
		for _, session := range sessions {
			all = append(all, session.registry)
		}
		// Every session repeats the series of the process, and the first copy is served.
		promhttp.HandlerFor(all, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
	}, func(w http.ResponseWriter, r *http.Request) {
		_, sessions := b.current()
		append(sessions, new(metrics))[0].readyz(w, r)
	})
}
