package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var monthAccounts = flag.Int("month-accounts", 75_000, "accounts in BenchmarkMonth, with 20 payments each")

// BenchmarkMonth profiles a large bank's second month, including child processes. Metrics named
// "local" exclude the session's rounds. Metrics named "strict" also count functions matching
// singleTasks as serial.
func BenchmarkMonth(b *testing.B) {
	binaries, all := builds(b), make(figures)
	for b.Loop() {
		for prefix, binary := range binaries {
			dir := filepath.Join(b.TempDir(), "month")
			local, rounds, peakBytes := profileMonth(b, binary, dir)
			all.add(prefix+"MB", peakBytes/1e6)
			addSerialShares(b, all, prefix, slices.Concat(local, rounds))
			addSerialShares(b, all, prefix+"local-", local)
			if err := os.RemoveAll(dir); err != nil {
				b.Fatal(err)
			}
		}
	}
	all.report(b)
}

// profileMonth runs two months in dir. It returns the paths of the large bank's CPU profiles for
// the second month, and the bank's peak memory in that month.
func profileMonth(b *testing.B, binary, dir string) (local, rounds []string, peakBytes float64) {
	out := output(b, "", binary, "bench", "--only", "month", "--history", "1", "--key-bits", "256", "--keep", dir,
		"--accounts", fmt.Sprint(*monthAccounts), "--transactions", fmt.Sprint(*monthAccounts*20), "--json")
	var report struct{ Month struct{ Monthly partyCost } }
	if err := json.Unmarshal(out, &report); err != nil {
		b.Fatal(err)
	}
	rounds, err := filepath.Glob(filepath.Join(dir, "identities", "alice", "*.rounds.*.pprof"))
	if err != nil || len(rounds) != 2 {
		b.Fatalf("two months have left these profiles of rounds: %v, %v", rounds, err)
	}
	month, _, _ := strings.Cut(rounds[1], ".rounds.")
	local, err = filepath.Glob(month + ".local.*.pprof")
	if err != nil || len(local) < 3 {
		b.Fatalf("want profiles of the child, and from before and after the rounds: %v, %v", local, err)
	}
	return local, rounds[1:], report.Month.Monthly.Peak
}

func addSerialShares(b *testing.B, all figures, prefix string, profiles []string) {
	seconds := func(filters ...string) float64 { return profileSeconds(b, append(filters, profiles...)...) }
	cpu := seconds()
	serial := seconds("-ignore=" + sharedWork)
	strict := seconds("-ignore="+sharedWork+"|"+singleTasks) + seconds("-focus="+singleTasks)
	all.add(prefix+"cpu-s", cpu)
	all.add(prefix+"serial-s", serial)
	all.add(prefix+"serial-%", 100*serial/cpu)
	all.add(prefix+"strict-s", strict)
	all.add(prefix+"strict-%", 100*strict/cpu)
}
