package parallel_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"riskprop/party/parallel"
)

func TestMapKeepsTheOrder(t *testing.T) {
	for n, want := range map[int][][2]int{0: {}, 3: {{0, 3}}, 8: {{0, 4}, {4, 8}}, 9: {{0, 4}, {4, 8}, {8, 9}}} {
		if got := parallel.Map(n, 4, func(from, to int) [2]int { return [2]int{from, to} }); !slices.Equal(got, want) {
			t.Errorf("%d numbers: ranges %v, want %v", n, got, want)
		}
	}
}

func TestPanicReachesTheCaller(t *testing.T) {
	defer func() {
		if value := recover(); value != 7 {
			t.Errorf("recovered %v, want 7", value)
		}
	}()
	parallel.For(100, func(i int) {
		if i == 7 {
			panic(i)
		}
	})
}

func TestSort(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, value := range map[string]func(i int) int{
		"random":     func(int) int { return random.Int() },
		"few values": func(int) int { return random.IntN(3) },
		"equal":      func(int) int { return 5 },
		"ascending":  func(i int) int { return i },
		"descending": func(i int) int { return -i },
		"sawtooth":   func(i int) int { return i % (30_000 / 63) },
	} {
		for _, n := range []int{0, 1, 4097, 30_000} {
			list := make([]int, n)
			for i := range list {
				list[i] = value(i)
			}
			want := slices.Sorted(slices.Values(list))
			if parallel.Sort(list, cmp.Compare); !slices.Equal(list, want) {
				t.Errorf("%s, %d elements: not sorted", name, n)
			}
		}
	}
}

func TestCollect(t *testing.T) {
	got := parallel.Collect(20, 3, func(from, to int, add func(int)) {
		for i := from; i < to; i++ {
			if i%7 < 2 {
				add(i)
			}
		}
	})
	if want := []int{0, 1, 7, 8, 14, 15}; !slices.Equal(got, want) || cap(got) != len(want) {
		t.Errorf("got %v with room for %d, want %v", got, cap(got), want)
	}
}
