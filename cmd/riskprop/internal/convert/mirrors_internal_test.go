package convert

import (
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/cmd/riskprop/internal/convert/cell"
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
	kept := len(m.rows)
	if got := m.balances(make([]kind, 4), &w); kept > maxHashes || got[1] >= 0 || got[2] < 100 || got[3] > -100 {
		t.Errorf("%d rows have the balances %v", kept, got)
	}
}

// The balances are those of comparing every row with every other.
func TestBalancesOfMirrors(t *testing.T) {
	r, w := rand.New(rand.NewPCG(1, 2)), newWindow(config.Time{})
	kinds := []kind{{}, {}, {}, {}, {mayReverse: true}, {mayReverse: true}, {mayReverse: true}}
	for amounts := range 30 {
		var m mirrors
		for range 200 {
			b := booking{source: r.Uint32N(3), day: cell.Day(r.IntN(9)), kind: uint16(r.IntN(len(kinds)))}
			b.destination = (b.source + 1 + r.Uint32N(2)) % 3
			m.add(&payment{booking: b, amount: money(r.IntN(1 + amounts*amounts/4))}, r.IntN(2) == 0)
		}
		want := make([]int, len(kinds))
		for _, row := range m.rows {
			isMirrored := func(p mirrorRow) bool {
				return p.hash == row.hash && p.day <= row.day && row.mirrors(p, kinds)
			}
			if slices.ContainsFunc(m.rows, isMirrored) {
				want[row.kind]++
			} else {
				want[row.kind]--
			}
		}
		if got := m.balances(kinds, &w); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
