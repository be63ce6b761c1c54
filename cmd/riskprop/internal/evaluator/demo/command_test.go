package demo_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/evaluator/demo"
)

// With --json, standard output is a single complete JSON object, and the human-readable text goes
// to standard error.
func TestJSON(t *testing.T) {
	clitest.ChdirTemp(t)
	got := clitest.Run(t, "demo", "--json", "--key-bits=512", "--iterations=2")
	decoder := json.NewDecoder(strings.NewReader(got.Stdout))
	decoder.DisallowUnknownFields()
	var r demo.Report
	if err := decoder.Decode(&r); err != nil || got.Status != cli.StatusOK {
		t.Fatalf("%v in %+v", err, got)
	}
	if _, err := decoder.Token(); err != io.EOF {
		t.Errorf("more than one object: %s", got.Stdout)
	}
	if r.KeyBits != 512 || r.Parties != 3 || r.Threshold != 1 || r.Accounts != 120 || r.Periods != 3 || r.Iterations != 2 {
		t.Errorf("%+v", r)
	}
	if r.Transactions < 300 || r.Transactions > 500 {
		t.Errorf("%d transactions", r.Transactions)
	}
	s := r.Seconds
	if s.Keygen <= 0 || s.Propagate <= 0 || s.Open <= 0 || s.Total < s.Keygen+s.Propagate+s.Open {
		t.Errorf("%+v", s)
	}
	if r.MaxError == nil || *r.MaxError > 1e-9 {
		t.Errorf("largest error %v", r.MaxError)
	}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		if r.BytesWritten[bank] < 10_000 {
			t.Errorf("%s has written %d bytes", bank, r.BytesWritten[bank])
		}
	}
	if k := r.Keygen; k == nil || k.Attempts < 1 || k.Candidates < k.Attempts || k.Tested < 1 {
		t.Errorf("%+v", k)
	}
	if !strings.Contains(got.Stderr, "NL-BOB-0008") || !strings.Contains(got.Stderr, "not secure") {
		t.Errorf("the story is missing: %s", got.Stderr)
	}
}

// The plain command's JSON omits phase timings, max_error, bytes_written and keygen.
func TestPlainJSON(t *testing.T) {
	clitest.ChdirTemp(t)
	if got := clitest.Run(t, "gen", "--out=data", "--banks=5", "--accounts=50", "--transactions=80", "--periods=2"); got.Status != cli.StatusOK {
		t.Fatal(got)
	}
	got := clitest.Run(t, "plain", "--data=data", "--out=out", "--json")
	var r map[string]any
	if err := json.Unmarshal([]byte(got.Stdout), &r); err != nil {
		t.Fatalf("%v in %+v", err, got)
	}
	if r["threshold"] != 2.0 || r["parties"] != 5.0 || r["accounts"] != 50.0 || r["periods"] != 2.0 {
		t.Error(r)
	}
	if spent := r["seconds"].(map[string]any); len(spent) != 1 || spent["total"].(float64) <= 0 {
		t.Error(spent)
	}
	for _, field := range []string{"max_error", "bytes_written", "keygen"} {
		if _, there := r[field]; there {
			t.Errorf("plain has %s", field)
		}
	}
}

// BenchmarkDemo measures a full run on the built-in example with a 2048-bit key. Unlike the other
// phases, the key search takes a random amount of time. Peak memory covers the whole process,
// including the test harness.
func BenchmarkDemo(b *testing.B) {
	var sum demo.Seconds
	candidates := 0
	for b.Loop() {
		got := clitest.Run(b, "demo", "--json", "--out="+b.TempDir())
		var r demo.Report
		if err := json.Unmarshal([]byte(got.Stdout), &r); err != nil || got.Status != cli.StatusOK {
			b.Fatalf("%v in %+v", err, got)
		}
		sum.Keygen += r.Seconds.Keygen
		sum.Propagate += r.Seconds.Propagate
		sum.Open += r.Seconds.Open
		sum.Total += r.Seconds.Total
		candidates += r.Keygen.Candidates
	}
	n := float64(b.N)
	b.ReportMetric(sum.Total/n, "s")
	b.ReportMetric(sum.Keygen/n, "keygen-s")
	b.ReportMetric(sum.Keygen/float64(candidates)*1000, "keygen-s/1000-candidates")
	b.ReportMetric(sum.Propagate/n, "propagate-s")
	b.ReportMetric(sum.Open/n, "open-s")
	b.ReportMetric(peakMB(b), "peak-MB")
}

// peakMB returns the largest resident set of this process so far, in MB.
func peakMB(b *testing.B) float64 {
	b.Helper()
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		b.Fatal(err)
	}
	for line := range strings.Lines(string(status)) {
		var kB float64
		if n, _ := fmt.Sscanf(line, "VmHWM: %f kB", &kB); n == 1 {
			return kB / 1000
		}
	}
	b.Fatal("no VmHWM in /proc/self/status")
	return 0
}
