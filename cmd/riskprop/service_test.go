package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/cli"
	"riskprop/cmd/riskprop/internal/cli/clitest"
	"riskprop/party/partytest/testbed"
)

// submatch returns the first capture group of pattern in the file at path. It fails the test if
// there is no match.
func submatch(t *testing.T, path, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	match := regexp.MustCompile("(?m)" + pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s lacks %s (%v)", path, pattern, err)
	}
	return string(match[1])
}

// readingData is part of a warning that the party from offlinePartyArgs prints while reading its
// data.
const readingData = "no usable transactions"

// offlinePartyArgs sets up a party whose server is down, so that it keeps waiting, and returns its
// command line.
func offlinePartyArgs(t *testing.T) []string {
	s := testbed.NewSite(t).Start(false)
	s.Server.Shutdown()
	s.Mkdir("metrics")
	s.Write("charlie/data/transactions.csv", "id_source,bank_source,id_destination,bank_destination,amount\n")
	s.Configure("charlie", "metrics_folder: metrics")
	s.Write("run.yaml", "version: 4\nkind: propagate\nsession: run\nperiods: 2\niterations: 2\ndelta: 0.5\n"+
		"rules: reference\ndeadline: "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339)+"\n")
	return []string{"party", "--config=charlie.yaml", "--session=run.yaml"}
}

// signalParty starts a party, signals it, and returns its exit status as a shell would report it.
func signalParty(t *testing.T, args []string, signal syscall.Signal) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "riskprop", args...)
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(stderr).ReadString('\n'); !strings.Contains(line, readingData) {
		t.Fatal(line, err)
	}
	if err := cmd.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, stderr)
	_ = cmd.Wait() // the exit status is read below
	if status := cmd.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal())
	}
	return cmd.ProcessState.ExitCode()
}

// The shipped services restart after a crash, but not after a usage error.
func TestServicesRestartAfterACrash(t *testing.T) {
	job := configsFolder + "/kubernetes/monthly.yaml"
	final := map[string][]string{job: strings.Split(submatch(t, job, `operator: In, values: \[(.*)\]`), ", ")}
	for _, unit := range globConfigs(t, "systemd/*.service") {
		final[unit] = strings.Fields(submatch(t, unit, `^RestartPreventExitStatus=(.*)`))
	}
	submatch(t, job, `^ +shareProcessNamespace: (true)`) // as PID 1, riskprop would ignore SIGABRT
	args := offlinePartyArgs(t)
	crash, usage := signalParty(t, args, syscall.SIGABRT), clitest.Run(t, append(args, "--typo")...).Status
	for file, statuses := range final {
		if slices.Contains(statuses, strconv.Itoa(crash)) || !slices.Contains(statuses, strconv.Itoa(usage)) {
			t.Errorf("%s gives up after %v: a crash has status %d, a wrong command line %d", file, statuses, crash, usage)
		}
	}
}

const heartbeatFile = "metrics/riskprop-charlie-propagate-run-running.prom"

// A killed party leaves behind the heartbeat metrics that trigger the RiskpropPartyKilled alert.
func TestKilledPartyLeavesItsHeartbeat(t *testing.T) {
	args := offlinePartyArgs(t)
	for _, want := range []string{"0", "1", "1"} {
		signalParty(t, args, syscall.SIGKILL)
		submatch(t, heartbeatFile, `^riskprop_heartbeat_timestamp_seconds{.*} ([1-9])`)
		if got := submatch(t, heartbeatFile, `^riskprop_restarted_after_crash{.*} (.*)`); got != want {
			t.Errorf("restarted: %s, want %s", got, want)
		}
	}
	status := signalParty(t, args, syscall.SIGTERM)
	if left, _ := filepath.Glob("metrics/*"); status != cli.StatusFailed || len(left) != 1 || left[0] == heartbeatFile {
		t.Errorf("after a clean stop: status %d, files %v", status, left)
	}
}

// A party that cannot load its identity still records the failure in its metrics file.
func TestFailedStartIsReported(t *testing.T) {
	args := offlinePartyArgs(t)
	clitest.Check(t, os.WriteFile("charlie/identity.yaml", []byte(""), 0o600))
	if got := clitest.Run(t, args...); got.Status != cli.StatusFailed {
		t.Fatal(got)
	}
	if verdict := submatch(t, "metrics/riskprop-charlie-propagate-end.prom", `verdict="(\w+)"`); verdict == "done" {
		t.Error(verdict)
	}
}

// onWrite adapts a function to io.Writer.
type onWrite func(string)

func (f onWrite) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

// While a party reads its data, its liveness probe passes, its readiness probe fails, and its
// metrics do not report a lost connection.
func TestProbesWhileReadingData(t *testing.T) {
	port, err := linktest.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", port)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	cli.Run(ctx, append(offlinePartyArgs(t), "--metrics="+address), io.Discard, onWrite(func(line string) {
		if !strings.Contains(line, readingData) {
			return
		}
		defer cancel()
		for path, want := range map[string]int{"/livez": 200, "/readyz": 503, "/metrics": 200} {
			reply, err := http.Get("http://" + address + path)
			if err != nil {
				t.Error(err)
				continue
			}
			body, err := io.ReadAll(reply.Body)
			reply.Body.Close()
			if err != nil || reply.StatusCode != want || regexp.MustCompile(`riskprop_connected{.*} 0`).Match(body) {
				t.Errorf("%s: %d, %v\n%s", path, reply.StatusCode, err, body)
			}
		}
		if _, err := os.Stat(heartbeatFile); err != nil {
			t.Error(err)
		}
	}))
	if ctx.Err() == nil {
		t.Error("the data were not read")
	}
}

// A server becomes ready only after reaching a peer, so every Service must also route to unready
// pods.
func TestKubernetesRoutes(t *testing.T) {
	text, err := os.ReadFile(configsFolder + "/kubernetes/servers.yaml")
	if err != nil {
		t.Fatal(err)
	}
	balancers := 0
	for object := range strings.SplitSeq(string(text), "\n---\n") {
		if strings.Contains(object, "\nkind: Service\n") && !strings.Contains(object, "\n  publishNotReadyAddresses: true") {
			t.Errorf("leads only to ready pods:\n%s", object)
		}
		balancers += strings.Count(object, "\n  type: LoadBalancer\n")
	}
	if balancers != 3 {
		t.Errorf("%d of 3 servers have a load balancer", balancers)
	}
}

// The server's storage limit must fit its volume and cover three banks at the manual's recommended
// quota.
func TestKubernetesSizes(t *testing.T) {
	number := func(file, pattern string) float64 {
		// The patterns capture only digits, so parsing cannot fail.
		n, _ := strconv.ParseFloat(submatch(t, filepath.Join(configsFolder, file), pattern), 64)
		return n
	}
	const quota = 36e9 // a year with a million accounts; see docs/performance.md#sizing
	store := number("kubernetes/servers.yaml", `--max-store (\d+)GB`) * 1e9
	volume := number("kubernetes/servers.yaml", `storage: (\d+)Gi`) * (1 << 30)
	if store < 3*quota*1.05 || store > 0.9*volume {
		t.Errorf("quota %g, store %g, volume %g", quota, store, volume)
	}
}
