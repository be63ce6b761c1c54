package jet

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestVersions(t *testing.T) {
	for version, want := range map[string]bool{"2.14.0": true, "2.15.2": true, "3.0.0-beta": true, "2.9.25": false, "1.99.0": false, "": false, "new": false} {
		err := versionProblem(version, false, false)
		wrongError := err != nil && !errors.Is(err, ErrVersion)
		if (err == nil) != want || wrongError {
			t.Errorf("%q: %v", version, err)
		}
	}
}

func TestServerInfo(t *testing.T) {
	want := time.Date(2026, 11, 23, 12, 0, 0, 5, time.UTC)
	info, err := readServerInfo([]byte(`{"server":{"name":"n","time":"2026-11-23T12:00:00.000000005Z"},"data":{}}`))
	if err != nil || !info.Server.Time.Equal(want) {
		t.Errorf("%v, %v", info, err)
	}
	for _, answer := range []string{
		"", "{}", "[]", `{"server":{}}`, `{"server":{"time":"soon"}}`, `{"server":{"time":1}}`,
		`{"server":{"time":"2026-11-23T12:00:00Z"}` + strings.Repeat(" ", maxServerInfo) + "}",
	} {
		if info, err := readServerInfo([]byte(answer)); err == nil {
			t.Errorf("%.30q gives %v, want an error", answer, info)
		}
	}
}
