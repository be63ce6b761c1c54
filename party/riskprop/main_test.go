package riskprop

import (
	"flag"
	"log"
	"testing"

	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

func TestMain(m *testing.M) {
	testbed.UseWeakEncryption()
	// The README's Example generates a 2048-bit key, which is slow, and examples cannot skip
	// themselves. An explicit -skip flag overrides this setting when m.Run parses the command line.
	if !long.Enabled() {
		if err := flag.Set("test.skip", "^Example$"); err != nil {
			log.Fatal(err)
		}
	}
	m.Run()
}
