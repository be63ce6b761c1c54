package jet_test

import (
	"flag"
	"testing"

	"riskprop/party/partytest/long"
)

// Most tests here wait on timeouts or slow links, so run six in parallel by default, regardless of
// core count.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	if long.Sampled() { // shorten the model-based test in TestConformance
		if err := flag.Set("rapid.checks", "10"); err != nil {
			panic(err)
		}
	}
	m.Run()
}
