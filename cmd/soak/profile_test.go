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

// profiling, after a package clause, makes a party write a CPU profile beside its configuration.
const profiling = `

import ("os"; "runtime/pprof"; "slices")

func init() {
	if at := slices.Index(os.Args, "--config"); at > 0 && os.Args[1] == "party" {
		file, _ := os.Create(os.Args[at+1] + ".pprof")
		pprof.StartCPUProfile(file)
	}
}

func exitProfiled(status int) { pprof.StopCPUProfile(); os.Exit(status) }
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
	pkg, folder := "cli", filepath.Join(source, "internal", "cli")
	if _, err := os.Stat(folder); err != nil { // up to 0.2.0
		pkg, folder = "main", source
	}
	text, err := os.ReadFile(filepath.Join(folder, pkg+".go"))
	if err != nil || !strings.Contains(string(text), "os.Exit(") {
		b.Fatalf("the program does not exit in %s.go, so its profile would not be written: %v", pkg, err)
	}
	overlay := make(map[string]string)
	for name, text := range map[string]string{
		pkg + ".go":    strings.ReplaceAll(string(text), "os.Exit(", "exitProfiled("),
		"profiling.go": "package " + pkg + profiling,
	} {
		overlay[filepath.Join(folder, name)] = filepath.Join(work, name)
		write(b, filepath.Join(work, name), text)
	}
	list, _ := json.Marshal(struct{ Replace map[string]string }{overlay}) // strings can be encoded
	write(b, filepath.Join(work, "overlay.json"), string(list))
	binary := filepath.Join(work, "riskprop")
	output(b, source, "go", "build", "-trimpath", "-buildvcs=false", "-overlay", filepath.Join(work, "overlay.json"), "-o", binary)
	return binary
}

// serialSeconds returns the CPU time in a profile that more processors would not share: all but the
// loops that use every processor, the background garbage collector and the scheduler.
func serialSeconds(b *testing.B, profile string) float64 {
	const shared = `modular\.spread|parallel\.For\.func|\.Ordered\[.*\]\.(func)?\d+\.\d+\.\d+$|` +
		`runtime\.(gcBgMarkWorker|bgsweep|bgscavenge|mcall)`
	top := output(b, "", "go", "tool", "pprof", "-top", "-unit=s", "-nodefraction=0", "-ignore="+shared, profile)
	match := regexp.MustCompile(`accounting for ([0-9.]+)s`).FindSubmatch(top)
	if match == nil {
		b.Fatalf("no total in\n%.300s", top)
	}
	seconds, _ := strconv.ParseFloat(string(match[1]), 64) // it has matched
	return seconds
}
