package bench_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/cmd/riskprop/internal/evaluator/bench"
	"riskprop/party/partytest/long"
	"riskprop/party/partytest/testbed"
)

// The JSON report's figures are consistent with each other, with and without --processes.
func TestBenchJSON(t *testing.T) {
	long.NoRace(t)
	for _, processes := range [][]string{nil, {"--processes"}} {
		if long.Sampled() && processes == nil {
			continue
		}
		clitest.ChdirTemp(t)
		got := clitest.Run(t, append([]string{"bench", "--json", "--key-bits=256", "--accounts=30", "--transactions=60", "--against=naive"}, processes...)...)
		decoder := json.NewDecoder(strings.NewReader(got.Stdout))
		decoder.DisallowUnknownFields()
		var r bench.Report
		if err := decoder.Decode(&r); err != nil || got.Status != cli.StatusOK {
			t.Fatalf("%v in %+v", err, got)
		}
		clitest.NothingLeft(t)
		if len(r.Runs) != 1 || len(r.Runs[0].Phases) != 5 || r.Keygen == nil || r.Keygen.Seconds != nil || (r.Server != nil) != r.Processes {
			t.Fatalf("%s", got.Stdout)
		}
		run, seconds, written := r.Runs[0], 0.0, int64(0)
		for _, p := range run.Phases {
			seconds, written = seconds+p.Seconds, written+p.Bytes
		}
		if !(math.Abs(seconds-run.Rounds.Seconds) <= 1e-6) || written != run.Rounds.Bytes ||
			written < 10_000 || run.Micros <= 0 || r.Seconds < seconds {
			t.Errorf("%v s, %d bytes in the phases of %+v", seconds, written, run)
		}
		peaks := 1
		if r.Processes {
			peaks = 3
		}
		if len(run.Peaks) != peaks || slices.Min(run.Peaks) < 1<<20 ||
			run.PerAccount < float64(slices.Max(run.Peaks))/30 {
			t.Errorf("peaks %v, %v an account", run.Peaks, run.PerAccount)
		}
		if r.Naive.Accounts != 16 || len(r.Naive.Phases) != 4 || r.Naive.Total.Naive <= 0 || r.Naive.Operations.Partial <= 0 {
			t.Errorf("%+v", r.Naive)
		}
	}
}

// A benchmark that is interrupted between sessions leaves no files behind.
func TestBenchStopped(t *testing.T) {
	long.Gate(t)
	cause := errors.New("enough")
	for _, processes := range [][]string{nil, {"--processes"}} {
		clitest.ChdirTemp(t)
		ctx, cancel := context.WithCancelCause(t.Context())
		var stderr bytes.Buffer
		stdout := &testbed.Trigger{Text: "  key 1 of 2", Do: func() error { cancel(cause); return nil }}
		status := cli.Run(ctx, append([]string{"bench", "--key-bits=256", "--repeat=2"}, processes...), stdout, &stderr)
		if status != cli.StatusFailed ||
			!strings.HasSuffix(stderr.String(), "riskprop: error: stopped: "+cause.Error()+"\n") {
			t.Errorf("status %d: %s", status, stderr.String())
		}
		clitest.NothingLeft(t)
	}
}
