// Package metricstest checks the alerts and dashboards in configs/monitoring against the metrics
// that riskprop exports.
package metricstest

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// Compare checks that the metrics used by the alerts and dashboard for audience ("bank" or
// "operator") exist in registry. others names additional metrics to accept. Only metrics prefixed
// riskprop_, process_ or go_ are checked. The working directory must be the calling test's package
// folder.
func Compare(t *testing.T, audience string, registry *prometheus.Registry, others ...string) {
	t.Helper()
	exist := others
	descriptions := make(chan *prometheus.Desc)
	go func() {
		registry.Describe(descriptions)
		close(descriptions)
	}()
	for d := range descriptions {
		exist = append(exist, regexp.MustCompile(`fqName: "(.*?)"`).FindStringSubmatch(d.String())[1])
	}
	for _, file := range []string{"-alerts.yaml", "-dashboard.json"} {
		text, err := os.ReadFile("../../../../../configs/monitoring/" + audience + file)
		if err != nil {
			t.Fatal(err)
		}
		named := regexp.MustCompile(`\b(riskprop|process|go)_\w+`).FindAllString(string(text), -1)
		if len(named) < 5 {
			t.Errorf("%s%s names only %q", audience, file, named)
		}
		for _, name := range named {
			if !slices.Contains(exist, name) {
				t.Errorf("%s%s: there is no %s", audience, file, name)
			}
		}
	}
}
