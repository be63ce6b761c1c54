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
	// The README's Example generates a key of 2048 bits, so it is a slow test, but cannot skip
	// itself. m.Run parses the command line, where -skip overrides this.
	if !long.Enabled() {
		if err := flag.Set("test.skip", "^Example$"); err != nil {
			log.Fatal(err)
		}
	}
	m.Run()
}
