package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"riskprop/cmd/internal/cluster"
	"riskprop/exampledata"
	"riskprop/party/partytest/hermetic"
	"riskprop/party/propagate"
)

// The benchmarks in this file compare the working tree with a baseline commit built from the git
// history. Each iteration runs both, and each metric is the median over the iterations.
var (
	baseline   = flag.String("baseline", "fb5f9d9", "commit to compare with; for BenchmarkLedger also none")
	ledgerRows = flag.Int("rows", 1_000_000, "rows of each bank in BenchmarkLedger")
	ledgerBits = flag.Int("key-bits", 512, "bits of the key in BenchmarkLedger")
)

// output runs a command in dir and returns its standard output. An error fails the benchmark.
func output(b *testing.B, dir, name string, args ...string) []byte {
	b.Helper()
	cmd := exec.Command(name, args...)
	cmd.Env = hermetic.Go().Env // go and git need the user's settings
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := err.(*exec.ExitError); ok {
		b.Fatalf("%s %v: %v\n%s", name, args, err, exit.Stderr)
	} else if err != nil {
		b.Fatal(err)
	}
	return out
}

func write(b *testing.B, path, text string) {
	b.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}

// figures holds the results of all iterations, by unit.
type figures map[string][]float64

func (f figures) add(unit string, x float64) { f[unit] = append(f[unit], x) }

// report reports the medians, and logs the ranges.
func (f figures) report(b *testing.B) {
	var ranges []string
	for unit, list := range f {
		slices.Sort(list)
		median := (list[len(list)/2] + list[(len(list)-1)/2]) / 2
		b.ReportMetric(median, unit)
		ranges = append(ranges, fmt.Sprintf("%s %.3g to %.3g", unit, list[0], list[len(list)-1]))
	}
	slices.Sort(ranges)
	b.Log(strings.Join(ranges, "; "))
}

// partyCost is one party's resource usage in a session.
type partyCost struct {
	CPU    float64 `json:"cpu_seconds"`
	Peak   float64 `json:"peak_bytes"`
	Keygen struct{ Attempts float64 }
	serial float64

	setupEnd, roundsEnd float64 // cumulative CPU seconds before and after the ciphertext rounds
}

// runMixed runs a session in which the bank at index bank uses binary instead of the cluster's
// default. It returns each bank's costs.
func runMixed(b *testing.B, c *cluster.Cluster, config cluster.SessionConfig,
	version string, bank int, binary string) []partyCost {
	costs := make([]partyCost, len(c.Banks))
	config.Line = func(bank, line string) {
		cost := &costs[slices.Index(c.Banks, bank)]
		if round, ok := cluster.ParseRound([]byte(line)); ok {
			cost.roundsEnd = round.CPU
			if round.Phase == propagate.Setup {
				cost.setupEnd = round.CPU
			}
		}
		if strings.Contains(line, `"peak_bytes"`) {
			if err := json.Unmarshal([]byte(line), cost); err != nil {
				b.Error(err)
			}
		}
	}
	s, err := c.NewSession(config)
	if err != nil {
		b.Fatal(err)
	}
	terms, err := os.ReadFile(c.Path(s.ID, "session.yaml"))
	if err != nil {
		b.Fatal(err)
	}
	write(b, c.Path(s.ID, "session.yaml"), strings.Replace(string(terms), "version: 2", "version: "+version, 1))
	s.Parties[c.Banks[bank]].Path = binary
	if err := s.Run(b.Context()); err != nil {
		b.Fatal(err)
	}
	for i, bank := range c.Banks {
		if config.KeySession != "" {
			costs[i].serial = serialSeconds(b, c.Path(s.ID, bank+".yaml.pprof"))
		}
	}
	return costs
}

// BenchmarkLedger runs five equally sized banks with 17 payments per account. The banks take turns
// running the baseline build in a version 1 session, and are compared with the mean of the other
// four, so both builds see the same machine load. Without a baseline, the session uses version 2.
func BenchmarkLedger(b *testing.B) {
	now, dir := buildProfiled(b, ""), b.TempDir()
	payments := *ledgerRows * 25 / 9 // each bank is involved in 9 of 25 payments
	output(b, dir, now, "gen", "--banks", "5", "--accounts", fmt.Sprint(payments*3/50), "--transactions", fmt.Sprint(payments),
		"--out", "data")
	c, err := cluster.New(b.Context(), cluster.Config{Binary: now, Dir: dir, Banks: exampledata.BankNames(5),
		ServerCount: 1, Quota: 8})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Stop()
	runMixed(b, c, cluster.SessionConfig{ID: "key", KeyBits: *ledgerBits}, "1", 0, now)
	before, version := now, "2"
	if *baseline != "none" {
		before, version = buildProfiled(b, *baseline), "1"
	}
	all := make(figures)
	for run := 0; b.Loop(); run++ {
		bank := run % len(c.Banks)
		costs := runMixed(b, c, cluster.SessionConfig{ID: fmt.Sprint("run-", run), Data: "../data", KeySession: "key",
			Periods: 1, Iterations: 3, Delta: "0.5", Grace: 24 * time.Hour}, version, bank, before)
		for unit, of := range map[string]func(partyCost) float64{
			"cpu-s":       func(c partyCost) float64 { return c.CPU },
			"serial-s":    func(c partyCost) float64 { return c.serial },
			"serial/data": func(c partyCost) float64 { return c.serial / (c.CPU - c.roundsEnd + c.setupEnd) },
			"MB":          func(c partyCost) float64 { return c.Peak / 1e6 },
		} {
			mean := 0.0
			for i, cost := range costs {
				if i != bank {
					all.add(unit, of(cost))
					mean += of(cost) / float64(len(costs)-1)
				}
			}
			if before != now {
				all.add("baseline-"+unit, of(costs[bank]))
				all.add("ratio-"+unit, of(costs[bank])/mean)
			}
		}
	}
	all.report(b)
}

// BenchmarkComparison measures the workload used for the comparison with TNO's library: the total
// CPU time of three parties from start to exit, and their mean peak memory. Both builds use the
// same key, because recovering a key replays a search of random length.
func BenchmarkComparison(b *testing.B) {
	before, now := buildProfiled(b, *baseline), buildProfiled(b, "")
	dir := b.TempDir()
	output(b, dir, now, "bench", "--accounts", "3000", "--transactions", "9000", "--key-bits", "256", "--keep", "kept")
	c, err := cluster.New(b.Context(), cluster.Config{Binary: before, Dir: dir, Banks: banks(), ServerCount: 1})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Stop()
	key := runMixed(b, c, cluster.SessionConfig{ID: "key", KeyBits: 2048}, "2", 0, before)
	sessions := 0
	measure := func(binary string) (cpu, megabytes float64) {
		sessions++
		c.Binary = binary
		config := cluster.SessionConfig{ID: fmt.Sprint("run-", sessions), Data: "../kept/run-3000/data",
			KeySession: "key", Periods: 1, Iterations: 3, Delta: "0.5", Grace: 24 * time.Hour}
		for _, cost := range runMixed(b, c, config, "2\nrules: reference\noutside: ignore", 0, binary) {
			cpu += cost.CPU
			megabytes += cost.Peak / 1e6 / float64(len(c.Banks))
		}
		return cpu, megabytes
	}
	all := figures{"key-attempts": {key[0].Keygen.Attempts}}
	for b.Loop() {
		oldCPU, oldMegabytes := measure(before)
		cpu, megabytes := measure(now)
		all.add("baseline-cpu-s", oldCPU)
		all.add("cpu-s", cpu)
		all.add("ratio", oldCPU/cpu)
		all.add("baseline-MB", oldMegabytes)
		all.add("MB", megabytes)
	}
	all.report(b)
}

// BenchmarkArithmetic measures the CPU time of all parties on a dense network with a 2048-bit key.
func BenchmarkArithmetic(b *testing.B) {
	measure := func(binary string) float64 {
		out := output(b, "", binary, "bench", "--accounts", "20000", "--transactions", "340000", "--iterations", "3",
			"--only", "propagate", "--json")
		return parseSessionCost(b, out).CPU
	}
	before, now, all := buildProfiled(b, *baseline), buildProfiled(b, ""), make(figures)
	for b.Loop() {
		old, cpu := measure(before), measure(now)
		all.add("baseline-cpu-s", old)
		all.add("cpu-s", cpu)
		all.add("ratio", old/cpu)
	}
	all.report(b)
}
