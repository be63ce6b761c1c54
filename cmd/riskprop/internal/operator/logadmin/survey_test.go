package logadmin

import (
	"testing"

	"riskprop/cmd/riskprop/internal/cli/metricstest"
)

// TestSeriesOfTheOperator: the alerts and the dashboard for the operator name series that exist.
func TestSeriesOfTheOperator(t *testing.T) {
	metricstest.Compare(t, "operator", registryOf(newWatcher(nil), newHealthScan()))
}
