package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/folders"
)

// TestWalkthrough runs the commands of docs/walkthrough.md, on free ports and with a small key.
func TestWalkthrough(t *testing.T) {
	page, err := os.ReadFile("../../docs/walkthrough.md")
	if err != nil {
		t.Fatal(err)
	}
	work := filepath.Join(runWalk(t, regexp.MustCompile(`(?m)^    .*$`).FindAllString(string(page), -1)), "trial", "walk")
	top, err := os.ReadFile(filepath.Join(work, "path.csv"))
	ibans := func(text []byte) []string {
		return slices.Sorted(slices.Values(regexp.MustCompile(`(NL|DE)\w{16,}`).FindAllString(string(text), -1)))
	}
	if err != nil || len(ibans(top)) != 7 || !slices.Equal(ibans(top), ibans(page)) {
		t.Errorf("the highest scores are not those of the page: %v\n%s", err, top)
	}
	for _, bank := range []string{"alice", "bob", "charlie"} {
		got, err := folders.ReadScores(filepath.Join(work, "scores", bank, "run-2026-q4", folders.ScoresFile))
		clean, other := folders.ReadScores(filepath.Join("../../exampledata", bank, "expected.csv"))
		if err := errors.Join(err, other); err != nil || len(got) != len(clean) {
			t.Fatalf("%s: %d scores, %v", bank, len(got), err)
		}
		want := make(map[string]float64) // by the number in which both ids end
		for _, s := range clean {
			want[s.ID[len(s.ID)-4:]] = s.Final
		}
		for _, s := range got {
			const fees = 1e-4
			if want := want[s.ID[len(s.ID)-4:]]; math.Abs(s.Final-want) > fees {
				t.Errorf("%s has the score %v, and %v with clean data", s.ID, s.Final, want)
			}
		}
	}
}

// runWalk runs shell commands in a stand-in for the repository, which it returns. All must succeed.
func runWalk(t *testing.T, commands []string) string {
	t.Helper()
	port, err := linktest.FreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	wrapper := fmt.Sprintf(`#!/bin/sh
[ "$1" = server-config ] && set -- "$@" --port %d --monitor-port %d --route-port %d
exec %q "$@"
`, port, port+1, port+2, build(t))
	if err := errors.Join(
		os.Rename(copyConfigs(t, port), filepath.Join(root, "configs")),
		os.CopyFS(filepath.Join(root, "exampledata"), os.DirFS("../../exampledata")),
		os.WriteFile(filepath.Join(root, "riskprop"), []byte(wrapper), 0o700),
	); err != nil {
		t.Fatal(err)
	}
	const prelude = "set -euxo pipefail\ngo() { :; }\ntrap 'kill $(jobs -p) || true; wait' EXIT\n" // built already
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", prelude+strings.Join(commands, "\n"))
	cmd.Dir, cmd.WaitDelay = root, 20*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	out, err := cmd.CombinedOutput()
	if t.Logf("%s", out); err != nil {
		t.Fatal(err)
	}
	return root
}
