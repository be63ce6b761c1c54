package convert

import (
	"testing"

	"riskprop/party/config"
	"riskprop/party/partytest/long"
)

// The sample is bounded, and keeps each payment together with the row that mirrors it.
func TestSampleOfMirrors(t *testing.T) {
	long.Test(t)
	var m mirrors
	add := func(source, destination uint32, kind uint16) {
		m.add(&payment{booking: booking{source: source, destination: destination, kind: kind}, amount: unit}, false)
	}
	for i := range uint32(3 * maxHashes) {
		add(1, 2+i, 1)
	}
	for i := range uint32(1000) {
		add(2+i, 1, 2)
		add(2+i, 3+i, 3)
	}
	w := newWindow(config.Time{})
	if got := m.balances(make([]kind, 4), &w); len(m.rows) > maxHashes || got[1] >= 0 || got[2] < 100 || got[3] > -100 {
		t.Errorf("%d rows have the balances %v", len(m.rows), got)
	}
}
