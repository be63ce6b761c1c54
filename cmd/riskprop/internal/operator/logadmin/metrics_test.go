package logadmin_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"riskprop/cmd/riskprop/internal/cli/clitest"
)

// The metrics for the operator's Prometheus alerts are available as soon as "log watch" has
// started.
func TestWatchExportsMetrics(t *testing.T) {
	t.Parallel()
	s := newConsortium(t, 1)
	clitest.Serve(t, s.path("servers/nats-1.conf"))
	operator, err := os.ReadFile(s.path("operator.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", clitest.FreePorts(t, 1))
	s.write("operator.yaml", string(operator)+"metrics: "+address+"\n")
	s.startCommand("log", "watch", "--config=operator.yaml").waitFor("Watching the log.")
	answer, err := http.Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`riskprop_stored_bytes{log="RISK",member="alice",stream="RISK-PARTS-alice"} 0`,
		`riskprop_quota_bytes{log="RISK",member="alice",stream="RISK-PARTS-alice"} 1e+09`,
		`riskprop_replicas_behind{log="RISK",stream="RISK"} 0`,
		`riskprop_certificate_end_timestamp_seconds{server="tls://127.0.0.1:`,
		`riskprop_build_info{go="`, "go_goroutines ", "process_cpu_seconds_total ",
	} {
		if !strings.Contains(string(page), "\n"+want) {
			t.Errorf("%s is missing:\n%s", want, page)
		}
	}
}
