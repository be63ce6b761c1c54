package jet_test

import (
	"flag"
	"testing"

	"riskprop/party/partytest/long"
)

// Most tests here wait for a timeout or a slow link, so by default more run at once than there are
// cores.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	if long.Sampled() { // for the model of TestConformance
		if err := flag.Set("rapid.checks", "10"); err != nil {
			panic(err)
		}
	}
	m.Run()
}
