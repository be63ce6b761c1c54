package ui

import (
	"bytes"
	"errors"
	"io"
	"math"
	"strings"
	"testing"

	"riskprop/party/client"
	_ "riskprop/party/partytest/hermetic"
)

// TestStreams checks which messages go to stdout and stderr, with and without --json.
func TestStreams(t *testing.T) {
	for _, c := range []struct {
		json           bool
		stdout, stderr string
	}{
		{false, "a story\n", "riskprop: warning: careful\nriskprop: by the way\nriskprop: error: the end\n"},
		{true, "", "a story\nriskprop: warning: careful\nriskprop: by the way\nriskprop: error: the end\n"},
	} {
		stdout, stderr := new(bytes.Buffer), new(bytes.Buffer)
		u := New(stdout, stderr, nil)
		if c.json {
			u.OnlyJSON()
		}
		u.Say("a %s", "story")
		u.Show("nobody sees this")
		u.Warn("%s", "careful")
		u.Note("by the way")
		u.Error(errors.New("the end"))
		if stdout.String() != c.stdout || stderr.String() != c.stderr {
			t.Errorf("json %v: %q and %q", c.json, stdout, stderr)
		}
	}
}

// On a terminal, the progress line is erased before anything else is written to either stream.
func TestProgressLineIsErased(t *testing.T) {
	stdout := new(bytes.Buffer)
	u := New(stdout, io.Discard, nil)
	u.isTerminal = true
	u.Show("one")
	u.Show("two")
	u.Say("story")
	u.Show("three")
	u.Warn("careful")
	const clear = "\r\x1b[K"
	if got, want := stdout.String(), "one"+clear+"two"+clear+"story\nthree"+clear; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestBar(t *testing.T) {
	for want, c := range map[string][2]int{"": {3, 0}, "[....................]": {0, 7}, "[##########..........]": {1, 2}, "[####################]": {7, 7}} {
		if got := Bar(c[0], c[1]); got != want {
			t.Errorf("%v: %q, want %q", c, got, want)
		}
	}
}

// failingWriter fails every write.
type failingWriter struct{}

func (failingWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// A write error on stdout cancels the command; one on stderr is ignored.
func TestStreamsThatFail(t *testing.T) {
	var cause error
	u := New(failingWriter{}, new(failingWriter), func(err error) { cause = err })
	u.Warn("nobody reads this")
	if cause != nil || u.Broken() {
		t.Error(cause)
	}
	u.Say("nor this")
	if !errors.Is(cause, io.ErrClosedPipe) || !u.Broken() {
		t.Error(cause)
	}
}

// Log records go to standard error, and are JSON only on request.
func TestLogs(t *testing.T) {
	for _, c := range []struct {
		verbose, service bool
		lines            int
		want             string
	}{
		{lines: 1, want: `riskprop: warning: "100%\x1b[2J round=3"` + "\n"},
		{verbose: true, lines: 3, want: `"message":"100%\u001b[2J"}`},
		{service: true, lines: 2, want: `"message":"100%\u001b[2J"}`},
	} {
		var stdout, stderr strings.Builder
		u := New(&stdout, &stderr, nil)
		u.SetVerbose(c.verbose)
		logger := u.LogWith(NewLogger(u.Logs(), c.verbose), LogOptions{JSONLogs: c.service})
		logger.Debug().Msg("detail")
		logger.Info().Msg("progress")
		logger.Warn().Int("round", 3).Msg("100%\x1b[2J")
		got := stderr.String()
		if stdout.Len() > 0 || strings.Count(got, "\n") != c.lines || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

func TestFigure(t *testing.T) {
	for x, want := range map[float64]string{0: "-", math.Inf(1): "-", 1.234: "1.23", 12.34: "12.3", 123.4: "123", 0.001: "0.00"} {
		if got := Figure(x); got != want {
			t.Errorf("%v: %s, not %s", x, got, want)
		}
	}
}

func TestQuietKeepsOutages(t *testing.T) {
	for kind, kept := range map[client.EventKind]bool{client.Info: false, client.Remark: false, client.Warning: true, client.Outage: true} {
		stdout, stderr := new(bytes.Buffer), new(bytes.Buffer)
		u := New(stdout, stderr, nil)
		u.Quiet(false)
		u.showEvent(client.Event{Kind: kind, Text: "text"})
		if got := stdout.Len()+stderr.Len() > 0; got != kept {
			t.Errorf("kind %s: printed %v", kind, got)
		}
	}
}

func TestQuietJSONKeepsOutages(t *testing.T) {
	stdout, stderr := new(bytes.Buffer), new(bytes.Buffer)
	u := New(stdout, stderr, nil)
	u.OnlyJSON()
	u.Quiet(false)
	u.showEvent(client.Event{Kind: client.Outage, Text: "  text"})
	if stdout.Len() > 0 || stderr.String() != "riskprop: text\n" {
		t.Errorf("stdout %q, stderr %q", stdout, stderr)
	}
}

func TestEscapeNonASCII(t *testing.T) {
	const text, want = `{"é":"\\ü\n😀"}`, `{"\u00e9":"\\\u00fc\n\ud83d\ude00"}`
	if got := escapeNonASCII([]byte(text)); string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
