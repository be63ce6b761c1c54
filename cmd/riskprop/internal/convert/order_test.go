package convert

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/cmd/riskprop/internal/convert/cell"
)

func TestResortAgreesWithTheStandardSort(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for o, compare := range map[order]func(a, b payment) int{
		byPeriod: compareBookings,
		byPair:   func(a, b payment) int { return cmp.Or(cmp.Compare(a.pair(), b.pair()), compareBookings(a, b)) },
	} {
		var payments []payment
		for _, more := range []int{0, 1, 30, 9 * rangeSize, 500} {
			for range more {
				payments = append(payments, payment{booking: booking{
					r.Uint32() >> r.IntN(40), r.Uint32() >> r.IntN(40), cell.Day(r.IntN(9) - 4), uint16(r.IntN(2)), 0}})
			}
			want := slices.SortedFunc(slices.Values(payments), compare)
			o.resort(payments)
			if !slices.Equal(payments, want) {
				t.Fatalf("%d payments are out of the order %v", len(payments), o)
			}
		}
	}
}
