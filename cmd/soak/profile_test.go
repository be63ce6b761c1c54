package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// profiling is Go source, without a package clause, that makes a party write a CPU profile next to
// its configuration. Under "bench --only month", "monthly" and its child processes write
// MONTH.local.*.pprof in the bank's folder.
const profiling = `

import ("fmt"; "os"; "path/filepath"; "runtime/pprof"; "slices")

func init() {
	if at := slices.Index(os.Args, "--config"); at > 0 && os.Args[1] == "party" {
		file, _ := os.Create(os.Args[at+1] + ".pprof")
		pprof.StartCPUProfile(file)
	}
	// Of bench's calls, only those that run a month have --json-logs.
	if os.Args[1] == "monthly" && slices.Contains(os.Args, "--json-logs") {
		month := os.Args[slices.Index(os.Args, "--month")+1]
		os.Setenv("PROFILE_PREFIX", filepath.Join(filepath.Dir(os.Getenv("RISKPROP_CONFIG")), month))
	}
	if prefix := os.Getenv("PROFILE_PREFIX"); prefix != "" {
		file, _ := os.Create(fmt.Sprint(prefix, ".local.", os.Getpid(), ".pprof"))
		pprof.StartCPUProfile(file)
	}
}

func exitProfiled(status int) { pprof.StopCPUProfile(); os.Exit(status) }
`

// profilingRounds is Go source that writes the profile of a month's rounds to a separate file,
// MONTH.rounds.*.pprof.
const profilingRounds = `package riskprop

import ("context"; "crypto/rand"; "os"; "runtime/pprof"; "riskprop/party/node")

func switchProfile(part string) {
	if prefix := os.Getenv("PROFILE_PREFIX"); prefix != "" {
		pprof.StopCPUProfile()
		file, _ := os.Create(prefix + "." + part + "." + rand.Text() + ".pprof")
		pprof.StartCPUProfile(file)
	}
}

func runProfiled(ctx context.Context, c node.Config) (node.Stats, error) {
	switchProfile("rounds")
	defer switchProfile("local")
	return node.Run(ctx, c)
}
`

// buildProfiled builds a commit with profiling, or the working tree if commit is empty.
func buildProfiled(b *testing.B, commit string) string {
	work := b.TempDir()
	root := strings.TrimSpace(string(output(b, "", "git", "rev-parse", "--show-toplevel")))
	if commit != "" {
		output(b, root, "git", "archive", "--prefix", "src/", "-o", filepath.Join(work, "src.tar"), commit)
		output(b, work, "tar", "-xf", "src.tar")
		root = filepath.Join(work, "src")
	}
	source := filepath.Join(root, "cmd", "riskprop")
	folder := filepath.Join(source, "internal", "cli")
	text, err := os.ReadFile(filepath.Join(folder, "cli.go"))
	if err != nil || !strings.Contains(string(text), "os.Exit(") {
		b.Fatalf("the program does not exit in cli.go, so its profile would not be written: %v", err)
	}
	overlay := make(map[string]string)
	replace := func(folder, name, text string) {
		overlay[filepath.Join(folder, name)] = filepath.Join(work, name)
		write(b, filepath.Join(work, name), text)
	}
	replace(folder, "cli.go", strings.ReplaceAll(string(text), "os.Exit(", "exitProfiled("))
	replace(folder, "profiling.go", "package cli"+profiling)
	library := filepath.Join(root, "party", "riskprop")
	if text, _ := os.ReadFile(filepath.Join(library, "run.go")); strings.Contains(string(text), "node.Run(") {
		replace(library, "run.go", strings.ReplaceAll(string(text), "node.Run(", "runProfiled("))
		replace(library, "profilingrounds.go", profilingRounds)
	}
	list, _ := json.Marshal(struct{ Replace map[string]string }{overlay}) // cannot fail for a map of strings
	write(b, filepath.Join(work, "overlay.json"), string(list))
	binary := filepath.Join(work, "riskprop")
	output(b, source, "go", "build", "-trimpath", "-buildvcs=false", "-overlay", filepath.Join(work, "overlay.json"),
		"-o", binary)
	return binary
}

// Regular expressions that match function names in pprof stack traces.
const (
	// sharedWork matches work that is spread across processors: parallel loops, the optimizer
	// goroutines they start, the background garbage collector and the scheduler.
	sharedWork = `modular\.spread|parallel\.For\.func|\.Ordered\[.*\]\.(func)?\d+\.\d+\.\d+$|gonum/optimize\.|` +
		`runtime\.(gcBgMarkWorker|bgsweep|bgscavenge|mcall)`
	// singleTasks matches tasks that run alongside other work in parallel.For but use one processor
	// each: parallel.Do tasks, and the sequential processing of parsed rows in "prepare".
	singleTasks = `\.Do\.(func)?\d+$|\.yieldRest\.func`
)

// profileSeconds runs pprof with args (filters and profile paths) and returns the total CPU time.
func profileSeconds(b *testing.B, args ...string) float64 {
	top := output(b, "", "go", append([]string{"tool", "pprof", "-top", "-unit=s", "-nodefraction=0"}, args...)...)
	match := regexp.MustCompile(`accounting for ([0-9.]+)s?,`).FindSubmatch(top)
	if match == nil {
		b.Fatalf("no total in\n%.300s", top)
	}
	seconds, _ := strconv.ParseFloat(string(match[1]), 64) // the pattern matched a number
	return seconds
}
