package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"riskprop/party/month"
)

// Months returns a collector of per-month metrics, labelled with party. Each scrape calls views,
// which must be safe for concurrent use and must not return duplicate months.
func Months(party string, views func() []month.View) prometheus.Collector {
	describe := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, labels, prometheus.Labels{"party": party})
	}
	return &monthCollector{
		views:   views,
		phase:   describe("riskprop_month_phase", "1 for the phase of a month.", "month", "phase"),
		state:   describe("riskprop_month_bank_state", "1 for a bank's state in a month.", "month", "bank", "state"),
		awaited: describe("riskprop_month_awaited", "1 if a month waits for a bank, otherwise 0.", "month", "bank"),
	}
}

type monthCollector struct {
	views                 func() []month.View
	phase, state, awaited *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (m *monthCollector) Describe(out chan<- *prometheus.Desc) {
	out <- m.phase
	out <- m.state
	out <- m.awaited
}

// Collect implements prometheus.Collector.
func (m *monthCollector) Collect(out chan<- prometheus.Metric) {
	gauge := func(series *prometheus.Desc, value float64, labels ...string) {
		out <- prometheus.MustNewConstMetric(series, prometheus.GaugeValue, value, labels...)
	}
	for _, v := range m.views() {
		gauge(m.phase, 1, v.Month, string(v.Phase))
		for _, bank := range v.Banks {
			gauge(m.state, 1, v.Month, bank.Name, string(bank.Standing))
			awaited := 0.0
			if bank.Awaited {
				awaited = 1
			}
			gauge(m.awaited, awaited, v.Month, bank.Name)
		}
	}
}
