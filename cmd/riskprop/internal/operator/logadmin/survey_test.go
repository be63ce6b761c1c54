package logadmin

import (
	"testing"

	"riskprop/cmd/riskprop/internal/cli/metricstest"
)

// The operator's Prometheus alerts and dashboard refer only to metrics that exist.
func TestOperatorMetricsExist(t *testing.T) {
	metricstest.Compare(t, "operator", registryOf(newWatcher(nil), newHealthScan()))
}
