package bench

import (
	"bytes"
	"encoding/json"
	"io"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"riskprop/cmd/internal/cluster"
	"riskprop/cmd/riskprop/internal/cli/ui"
)

func TestSizes(t *testing.T) {
	for text, want := range map[string][]int{
		"300": {300}, "1k,10k,100k": {1000, 10_000, 100_000}, "999,1k,1001,2M": {999, 1000, 1001, 2_000_000}, "2147483647": {math.MaxInt32},
	} {
		var s Sizes
		if err := s.UnmarshalText([]byte(text)); err != nil || !slices.Equal(s, want) {
			t.Errorf("%s: %v, %v", text, s, err)
		}
	}
	for _, text := range []string{"", "k", "1,", "0", "0k", "-1", "+1", "1.5k", "1K", "1 k", "1kk", "2148M", "99999999999999999999", "10,10", "10k,1k",
		strings.Repeat("1,", 50), "1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20,21"} {
		var s Sizes
		if err := s.UnmarshalText([]byte(text)); err == nil {
			t.Errorf("%s: %v", text, s)
		}
	}
}

func TestQuartiles(t *testing.T) {
	for _, c := range []struct {
		numbers []float64
		want    quartiles
	}{
		{[]float64{7}, quartiles{7, 7, 7, 7, 7}},
		{[]float64{3, 1}, quartiles{1, 1.5, 2, 2.5, 3}},
		{[]float64{5, 1, 4, 2, 3}, quartiles{1, 2, 3, 4, 5}},
		{[]float64{4, 3, 2, 1}, quartiles{1, 1.75, 2.5, 3.25, 4}},
	} {
		if got := quartilesOf(c.numbers); got != c.want {
			t.Errorf("%v: %v, not %v", c.numbers, got, c.want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		numbers := rapid.SliceOfN(rapid.Float64Range(0, 1000), 1, 50).Draw(t, "numbers")
		q := quartilesOf(numbers)
		if q.Min != slices.Min(numbers) || q.Max != slices.Max(numbers) || !slices.IsSorted([]float64{q.Min, q.Q1, q.Median, q.Q3, q.Max}) {
			t.Errorf("%v", q)
		}
		below := 0
		for _, x := range numbers {
			if x <= q.Median {
				below++
			}
		}
		if 2*below < len(numbers) {
			t.Errorf("%d of %d are up to the median", below, len(numbers))
		}
	})
}

// A round lasts until the last party completes it, and its cost is attributed to its phase. The
// first round begins when the last party joins.
func TestCosts(t *testing.T) {
	start := time.Now()
	at := func(seconds float64) time.Time { return start.Add(time.Duration(seconds * float64(time.Second))) }
	r := &rounds{list: []completion{
		{cluster.Round{Round: 0, Phase: "setup", Bytes: 100, Seconds: 5, CPU: 1}, "alice", at(4)}, // joined at -1
		{cluster.Round{Round: 0, Phase: "setup", Bytes: 1, Seconds: 4, CPU: 2}, "bob", at(5)},     // joined at 1
		{cluster.Round{Round: 1, Phase: "scores", Bytes: 10, Seconds: 2, CPU: 1.5}, "alice", at(6)},
		{cluster.Round{Round: 1, Phase: "scores", Bytes: 10, Seconds: 1, CPU: 4}, "bob", at(8)},
		{cluster.Round{Round: 2, Phase: "scores", Bytes: 10, Seconds: 1, CPU: 4}, "bob", at(9)},
		{cluster.Round{Round: 2, Phase: "scores", Bytes: 10, Seconds: 1, CPU: 2}, "alice", at(9)},
	}}
	costs := r.costs()
	for phase, want := range map[string]cost{"setup": {4, 3, 101}, "scores": {4, 3, 40}} {
		got := costs[phase]
		if !(math.Abs(got.Seconds-want.Seconds) <= 1e-6) || got.CPU != want.CPU || got.Bytes != want.Bytes {
			t.Errorf("%s: %+v, not %+v", phase, got, want)
		}
	}
	if len(costs) != 2 {
		t.Errorf("%v", costs)
	}
}

// The rate is 0 if no time has elapsed.
func TestRates(t *testing.T) {
	if perSecond(3, 0) != 0 || perSecond(0, 0) != 0 || perSecond(3, 2) != 1.5 {
		t.Error("rates")
	}
}

// The printed total covers key generation, propagation, and process startup and shutdown.
func TestShow(t *testing.T) {
	stdout := new(bytes.Buffer)
	u := ui.New(stdout, io.Discard, func(error) {})
	b := &bench{Options: &Options{Processes: true}, plan: smallPlan(t), ui: u}
	around := cost{Seconds: 1, CPU: 0.25}
	b.report = &Report{Processes: true, Processors: 1, Server: &serverUsage{1, 1 << 20},
		Keygen: &keygenReport{Runs: []keygenRun{{cost: cost{2, 3, 10}, Around: &around, Peaks: []int64{1, 3, 2}}}},
		Runs: []runReport{{Accounts: 3, Edges: 4, Rounds: cost{4, 5, 20}, Around: &around, Peaks: []int64{1},
			Phases: []phaseReport{{Phase: "opening", label: "opening", cost: cost{Seconds: 4, CPU: 5}}}}},
		Naive: new(naiveReport)}
	b.report.Naive.Operations = operations{Partial: 0.5}
	b.report.Naive.compare(b.report.Runs[0], size{accounts: 3, parties: 3, updates: 1})
	b.show()
	for _, want := range []string{
		"on 1 processor.", "  key generation                 2.00   3.00  ", "\n  propagation                    4.00   5.00  ",
		"\n  party startup and shutdown     2.00   0.50  ", "\n  total                          8.00   8.50             30\n",
		"  opening   4.50      5.00   0.90\n", "  total     4.50      5.00   0.90\n",
	} {
		if !strings.Contains(stdout.String(), want) {
			t.Errorf("%q is not in\n%s", want, stdout.String())
		}
	}
}

// The JSON report's field names must not change.
func TestJSONFieldNames(t *testing.T) {
	q, around := quartiles{}, cost{}
	text, err := json.Marshal(Report{
		Keygen: &keygenReport{Runs: []keygenRun{{Around: &around}}, Seconds: &q},
		Runs:   []runReport{{Phases: []phaseReport{{Accounts: 1, Edges: 1}}}},
		Naive:  &naiveReport{Phases: []naivePhase{{Ratio: 2}}}, Server: new(serverUsage),
	})
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"arithmetic":"","processors":0,"processes":false,"key_bits":0,"parties":0,"threshold":0,"iterations":0,"seed":0,` +
		`"key_generation":{"runs":[{"seconds":0,"cpu_seconds":0,"bytes_written":0,"attempts":0,"candidates":0,"tested":0,` +
		`"start_and_end":{"seconds":0,"cpu_seconds":0,"bytes_written":0},` +
		`"all_cpu_seconds":0,"peak_bytes":null}],"quartiles":{"min":0,"q1":0,"median":0,"q3":0,"max":0}},` +
		`"propagations":[{"accounts":0,"edges":0,` +
		`"phases":[{"phase":"","seconds":0,"cpu_seconds":0,"bytes_written":0,"accounts_per_second":1,"edges_per_second":1}],` +
		`"total":{"seconds":0,"cpu_seconds":0,"bytes_written":0},"all_cpu_seconds":0,` +
		`"microseconds_per_account":0,"cpu_microseconds_per_account":0,"peak_bytes":null,"peak_bytes_per_account":0,"max_error":0}],` +
		`"server":{"cpu_seconds":0,"peak_bytes":0},` +
		`"naive":{"sample_accounts":0,"sample_edges":0,"operations":{"encrypt_seconds":0,"weigh_seconds":0,"rerandomize_seconds":0,` +
		`"decrypt_partially_seconds":0,"combine_seconds":0},"phases":[{"phase":"","naive_cpu_seconds":0,"cpu_seconds":0,"ratio":2}],` +
		`"total":{"phase":"","naive_cpu_seconds":0,"cpu_seconds":0}},"seconds":0}`
	if string(text) != want {
		t.Errorf("%s", text)
	}
}

// The log quota covers a bank's writes in large benchmarks, without reserving much disk space for
// small ones.
func TestQuota(t *testing.T) {
	for _, c := range []struct {
		accounts, keys int
		written        float64 // GB written per bank
	}{{300, 1, 0.03}, {1_000_000, 1, 1.13}, {3_000_000, 1, 3.32}, {300, 100, 2.5}} {
		o := Options{Banks: 3, Accounts: c.accounts, Transactions: 2 * c.accounts, Iterations: 3, KeyBits: 2048, Repeat: c.keys}
		p, err := o.plan()
		if err != nil {
			t.Fatal(err)
		}
		if quota := float64(p.quota) / 1e9; quota < c.written || quota > 0.5+3*c.written {
			t.Errorf("%+v: a quota of %d bytes", c, p.quota)
		}
	}
}
