package participate

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"riskprop/cmd/riskprop/internal/cli/metricstest"
	"riskprop/party"
	"riskprop/party/month"
	"riskprop/party/riskprop"
)

// The banks' alerting rules and dashboard refer only to metrics that exist.
func TestBankMonitoringUsesExistingMetrics(t *testing.T) {
	m := newMetrics("s", "keygen", "alice")
	m.addLog(nil)
	folder := t.TempDir()
	if err := writeEnd(folder, riskprop.Outcome{Party: "alice", Session: "s", Protocol: "keygen", Verdict: party.VerdictDone}, time.Now()); err != nil {
		t.Fatal(err)
	}
	defer startHeartbeat(folder, riskprop.Outcome{}, func(err error) { t.Error(err) })()
	b := newBoard("alice", folder, func(err error) { t.Error(err) })
	b.setView(month.New(month.Terms{Month: "2026-11", Members: []string{"alice"}, Deadline: 2}).View(1))
	b.setLabels(riskprop.LabelState{})
	files, err := filepath.Glob(folder + "/*.prom")
	if err != nil || len(files) != 4 {
		t.Fatal(files, err)
	}
	var others []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		others = append(others, regexp.MustCompile(`riskprop_\w+`).FindAllString(string(text), -1)...)
	}
	metricstest.Compare(t, "bank", m.registry, others...)
}

// A running party keeps updating its heartbeat file.
func TestHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		folder := t.TempDir()
		defer startHeartbeat(folder, riskprop.Outcome{Party: "a", Protocol: "p", Session: "s"}, func(err error) { t.Error(err) })()
		<-time.After(time.Minute)
		synctest.Wait()
		text, err := os.ReadFile(folder + "/riskprop-a-p-s-running.prom")
		if want := fmt.Sprintf("} %g\n", float64(time.Now().Unix())); !strings.Contains(string(text), want) {
			t.Errorf("%s, %v, want %s", text, err, want)
		}
	})
}
