package convert

import "testing"

func TestMemoryScalesWithDistinctBookings(t *testing.T) {
	const bookings, rows = 5000, 40
	var payments []payment
	for i := range uint32(bookings * rows) {
		payments = collect(payments, payment{booking{source: i * 7919 % bookings}, 1, 1, 1})
	}
	sums := addUp(payments, byPair)
	if cap(payments) > 3*bookings || len(sums) != bookings {
		t.Fatalf("%d sums in room for %d", len(sums), cap(payments))
	}
	for i, p := range sums {
		if p.source != uint32(i) || p.amount != rows {
			t.Fatalf("sum %d is %+v", i, p)
		}
	}
}
