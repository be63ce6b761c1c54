package analysis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// daily returns a booking for each business day from first to last. The month has days 101 to 122.
func daily(first, last int, amount, count float64) (list []booking) {
	for day := first; day <= last; day++ {
		list = append(list, booking{amount: amount, count: count, day: float64(day), margin: day < 101 || day > 122})
	}
	return list
}

func TestDifferingBooksNeedFewAllocations(t *testing.T) {
	gap := slices.Concat(daily(101, 105, 10, 1), daily(118, 122, 10, 1))
	for name, c := range map[string]struct {
		aspect      string
		listed, own []booking
		want        finding
	}{
		"fee":      {aspectAmount, daily(101, 122, 9.99, 1), daily(98, 125, 10, 1), finding{differs: aspectAmount}},
		"currency": {aspectCount, gap, daily(98, 125, 1, 1), finding{differs: aspectCount}},
		"sums":     {aspectAmount, daily(101, 122, 20, 3), daily(98, 125, 10, 3), finding{differs: aspectAmount}},
		"dates":    {aspectAmount, daily(111, 132, 10, 1), daily(98, 125, 10, 1), finding{differs: aspectDate}},
		"split": {aspectAmount, daily(101, 122, 10, 3), append(daily(101, 121, 10, 3), daily(123, 125, 12, 4)...),
			finding{unchecked: aspectAmount, inMargin: 12}},
	} {
		r := reconciler{before: 100, after: 123, aspect: c.aspect}
		var got finding
		allocations := testing.AllocsPerRun(1, func() { got = r.compare(c.listed, c.own) })
		if got != c.want || allocations > 100 {
			t.Errorf("%s: %+v with %v allocations, want %+v", name, got, allocations, c.want)
		}
	}
}

// The tolerance of half a cent for each row is below the precision of such sums.
func TestEqualBooksMatchAtAnySize(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for range 200 {
		books := daily(101, 122, 0, 1)
		for i := range books {
			books[i].amount = 1e14 * r.Float64()
		}
		if got := (reconciler{before: 100, after: 123, aspect: aspectAmount}).compare(books, books); got != (finding{}) {
			t.Fatalf("got %+v for %+v", got, books)
		}
	}
}

func TestRowMatchesTheFirstSimilarBooking(t *testing.T) {
	own := []booking{{amount: 5, day: 101, when: "early"}, {amount: 5.004, day: 107, when: "first"},
		{amount: 4.996, day: 108, when: "second"}, {amount: 5, day: 109, when: "third"},
		{amount: 7, day: 114, when: "late"}}
	listed := []booking{{amount: 5, day: 110}, {amount: 5, day: 110}, {amount: 7, day: 110, when: "listed"}}
	var got []string
	for _, row := range (reconciler{aspect: aspectAmount}).unmatched(listed, own) {
		when, _, _ := strings.Cut(row, ",")
		got = append(got, when)
	}
	if want := []string{"listed", "early", "third", "late"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
