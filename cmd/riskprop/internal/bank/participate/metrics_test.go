package participate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"riskprop/bus/linktest"
	"riskprop/cmd/riskprop/internal/engine/usage"
	"riskprop/party"
	"riskprop/party/node"
	"riskprop/party/riskprop"
	"riskprop/schema"
)

// Session events are served as metrics whose labels omit iteration numbers. An address that is
// already in use causes an immediate error.
func TestMetrics(t *testing.T) {
	port, err := linktest.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().String()
	m := newMetrics("run", schema.Propagate, "alice")
	if _, err := m.serve(address); err == nil || !strings.Contains(err.Error(), "choose another address") {
		t.Errorf("a busy address: %v", err)
	}
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	stop, err := m.serve(address)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	now := time.Unix(1e9, 0)
	m.now = func() time.Time { return now }
	m.started()
	for _, e := range []node.Event{
		{Kind: node.Began, Round: 7, Name: "scores.2.1"},
		{Kind: node.Received, Party: "bob", Parts: 3, Bytes: 1000},
		{Kind: node.Sent, Records: 4, Bytes: 2000},
		{Kind: node.Waiting, Name: "scores.2.1", Awaited: []string{"bob", "charlie"}, Duration: 10 * time.Second},
		{Kind: node.Waiting, Name: "scores.2.1", Awaited: []string{"charlie"}, Duration: 20 * time.Second},
		{Kind: node.Ignored, Bytes: 5},
		{Kind: node.Completed, Name: "scores.2.1", Duration: time.Second},
	} {
		if e.Kind == node.Waiting {
			now = now.Add(10 * time.Second)
		}
		m.observe(e)
	}
	if status, body := get(t, "http://"+address+"/readyz"); status != http.StatusOK || !strings.Contains(body, `"round":"scores.2.1"`) {
		t.Errorf("readyz: %d %s", status, body)
	}
	const awaited = `riskprop_awaited_since_timestamp_seconds{party="alice",peer="charlie",protocol="propagate",session="run"} 1e+09`
	if _, body := get(t, "http://"+address+"/metrics"); !strings.Contains(body, awaited) || strings.Contains(body, strings.Replace(awaited, "charlie", "bob", 1)) {
		t.Errorf("charlie alone is awaited:\n%s", body)
	}
	m.ended(&party.Aborted{By: "bob", Culprit: "charlie"})
	status, body := get(t, "http://"+address+"/metrics")
	if status != http.StatusOK {
		t.Fatal(status)
	}
	const own = `{party="alice",protocol="propagate",session="run"} `
	for _, want := range []string{
		"riskprop_round" + own + "7", "riskprop_bytes_written_total" + own + "2000", "riskprop_records_written_total" + own + "4", "riskprop_ignored_records_total" + own + "1",
		`riskprop_bytes_heard_total{party="alice",peer="bob",protocol="propagate",session="run"} 1000`,
		`riskprop_waited_seconds_total{party="alice",peer="bob",protocol="propagate",round="scores",session="run"} 10`,
		`riskprop_waited_seconds_total{party="alice",peer="charlie",protocol="propagate",round="scores",session="run"} 20`,
		`riskprop_rounds_done_total{party="alice",protocol="propagate",round="scores",session="run"} 1`,
		`riskprop_session_ended_total{party="alice",protocol="propagate",session="run",verdict="aborted"} 1`,
		`riskprop_connected` + own + "1", `riskprop_deadline_timestamp_seconds` + own + "0",
		`riskprop_blame_total{culprit="charlie",party="alice",protocol="propagate",session="run"} 1`,
	} {
		if !slices.Contains(strings.Split(body, "\n"), want) {
			t.Errorf("no line %s", want)
		}
	}
	status, body = get(t, "http://"+address+"/readyz")
	var state health
	if err := json.Unmarshal([]byte(body), &state); status != http.StatusServiceUnavailable || err != nil || state.Running || state.Session != "run" {
		t.Errorf("readyz after the end: %d %s", status, body)
	}
}

// TestWriteEnd checks that a failure preserves the timestamp of the last success.
func TestWriteEnd(t *testing.T) {
	folder, start := t.TempDir(), time.Unix(1e9, 0)
	for i, verdict := range []party.Verdict{party.VerdictDone, party.VerdictAborted} {
		o := riskprop.Outcome{Party: "alice", Session: fmt.Sprint("run-", i), Protocol: "propagate", Verdict: verdict}
		if err := writeEnd(folder, o, start.Add(time.Duration(i)*time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	for file, want := range map[string]string{
		"end":     `riskprop_last_end_timestamp_seconds{party="alice",protocol="propagate",session="run-1",verdict="aborted"} 1.0000036e+09`,
		"success": `riskprop_last_success_timestamp_seconds{party="alice",protocol="propagate"} 1e+09`,
	} {
		text, err := os.ReadFile(filepath.Join(folder, "riskprop-alice-propagate-"+file+".prom"))
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %s, %v", file, text, err)
		}
	}
}

func get(t *testing.T, url string) (int, string) {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

// A party is healthy while it is connected and running a session.
func TestHealth(t *testing.T) {
	m, up := newMetrics("run", schema.Propagate, "alice"), true
	m.connected = func() bool { return up }
	for _, c := range []struct {
		do     func()
		status int
		want   health
	}{
		{func() {}, 503, health{Session: "run", Connected: true}},
		{func() { m.started() }, 200, health{Session: "run", Connected: true, Running: true}},
		{func() { up = false }, 503, health{Session: "run", Running: true}},
		{func() { up = true; m.ended(nil) }, 503, health{Session: "run", Connected: true}},
	} {
		c.do()
		w := httptest.NewRecorder()
		m.readyz(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/readyz", nil))
		var got health
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || w.Code != c.status || got != c.want {
			t.Errorf("%d, %+v, %v; want %d, %+v", w.Code, got, err, c.status, c.want)
		}
	}
}

// While no month is running, there is no session whose log could be reachable.
func TestHealthWithoutAMonth(t *testing.T) {
	port, err := linktest.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	address := fmt.Sprint("127.0.0.1:", port)
	stop, err := newBoard("alice", "", nil).serve(address)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	status, body := get(t, "http://"+address+"/readyz")
	if status != http.StatusServiceUnavailable || !strings.Contains(body, `"running":false,"connected":false`) {
		t.Errorf("readyz: %d %s", status, body)
	}
}

// Every wait, however short, is measured from sending this party's message to receiving the peer's.
func TestWaitedSeconds(t *testing.T) {
	m, now := newMetrics("run", schema.Propagate, "alice"), time.Unix(1e9, 0)
	m.now = func() time.Time { return now }
	after := func(seconds int, e node.Event) {
		now = now.Add(time.Duration(seconds) * time.Second)
		m.observe(e)
	}
	after(0, node.Event{Kind: node.Began, Name: "scores.0.1"})
	after(3, node.Event{Kind: node.Received, Name: "scores.0.1", Party: "bob"}) // arrives before alice sends
	after(1, node.Event{Kind: node.Sent, Records: 1, Bytes: 1})
	after(0, node.Event{Kind: node.Received, Name: "scores.0.1", Party: "alice", Parts: 1, Bytes: 1})
	after(10, node.Event{Kind: node.Waiting, Name: "scores.0.1", Awaited: []string{"charlie"}, Duration: 10 * time.Second})
	after(2, node.Event{Kind: node.Received, Name: "scores.0.1", Party: "charlie"})
	after(0, node.Event{Kind: node.Began, Name: "scores.0.2"})
	after(0, node.Event{Kind: node.Sent, Records: 1, Bytes: 1})
	after(4, node.Event{Kind: node.Received, Name: "scores.0.2", Party: "charlie"})
	after(0, node.Event{Kind: node.Began, Name: "open"}) // alice sent her message before a restart
	after(30, node.Event{Kind: node.Waiting, Name: "open", Awaited: []string{"bob"}, Duration: 10 * time.Second})
	after(5, node.Event{Kind: node.Received, Name: "open", Party: "bob"})
	families, err := m.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	waited := make(map[string]float64)
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			labels := make(map[string]string)
			for _, pair := range metric.GetLabel() {
				labels[pair.GetName()] = pair.GetValue()
			}
			if family.GetName() == "riskprop_waited_seconds_total" {
				waited[labels["peer"]+" "+labels["round"]] = metric.GetCounter().GetValue()
			}
			if labels["peer"] == "alice" {
				t.Errorf("%s counts the party as a peer of itself", family.GetName())
			}
		}
	}
	if len(waited) != 2 || waited["charlie scores"] != 16 || waited["bob open"] != 15 {
		t.Errorf("%v", waited)
	}
}

// CPU time is logged for the session's own rounds, but not for rounds replayed to recover the key.
func TestCPUHook(t *testing.T) {
	var out bytes.Buffer
	var cpu cpuHook
	before := usage.CPU()
	logger := zerolog.New(&out).Hook(&cpu)
	for _, want := range []bool{false, true} {
		out.Reset()
		logger.Info().Msg(node.RoundComplete)
		var line struct {
			CPU *float64 `json:"cpu_seconds"`
		}
		if err := json.Unmarshal(out.Bytes(), &line); err != nil {
			t.Fatal(err)
		}
		if got := line.CPU != nil; got != want {
			t.Fatalf("cpu_seconds is present: %v, want %v: %s", got, want, &out)
		}
		if want && (*line.CPU < 0 || *line.CPU > usage.CPU()-before) {
			t.Errorf("cpu_seconds is not the CPU time since start: %s", &out)
		}
		cpu.start()
	}
}
