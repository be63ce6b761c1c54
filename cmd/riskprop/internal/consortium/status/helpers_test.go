package status

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	lookup "riskprop/party/session"

	"riskprop/bus/jet"
	"riskprop/bus/mem"
	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/cmd/riskprop/internal/consortium/status/watch"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/partytest/testbed"
)

// epoch is the start time of the test log.
var epoch = testbed.Epoch()

// sessions is a fixture that runs sessions in lockstep and captures their status output.
type sessions struct {
	*testbed.Sessions
	elapsed time.Duration // simulated time since the last log record
	hook    mem.Hook
	ticks   chan time.Time
	outage  func() (jet.Outage, bool)
}

func newSessions(t *testing.T) *sessions {
	t.Helper()
	return &sessions{Sessions: testbed.NewSessions(t), elapsed: 10 * time.Second}
}

// afterKeygen returns a fixture that has completed key generation.
func afterKeygen(t *testing.T) *sessions {
	t.Helper()
	s := newSessions(t)
	s.BeginKeys()
	s.Play(nil)
	return s
}

// run returns a status invocation that reads from store and uses a fixed clock.
func (s *sessions) run(store *mem.Store, u *ui.UI, options Options) *run {
	now := epoch.Add(time.Duration(len(s.Log.Order))*time.Second + s.elapsed)
	return &run{Options: options, log: testbed.Timed(store.Open(s.hook)), partTimeout: time.Millisecond,
		client: &client.Client{Config: new(config.Party), Consortium: s.Consortium},
		screen: watch.Screen{UI: u, All: options.All, Now: func() time.Time { return now }}}
}

// showFile prints the status of the session that file describes.
func (r *run) showFile(ctx context.Context, file *config.Session, c *config.Consortium) error {
	s, err := describe(file, c)
	if err != nil {
		return err
	}
	return r.showSession(ctx, s)
}

// tryShow returns the status output for session and any error.
func (s *sessions) tryShow(ctx context.Context, session *config.Session, options Options) (string, error) {
	s.T.Helper()
	stdout := new(bytes.Buffer)
	u := ui.New(stdout, io.Discard, nil)
	err := s.run(s.Store(), u, options).showFile(ctx, session, s.Consortium)
	return stdout.String(), err
}

// show is like tryShow, but fails the test on any error other than ErrNoResult.
func (s *sessions) show(session *config.Session, options Options) string {
	s.T.Helper()
	text, err := s.tryShow(s.T.Context(), session, options)
	if err != nil && !errors.Is(err, ErrNoResult) {
		s.T.Fatal(err)
	}
	return text
}

// report returns the decoded --json output for session.
func (s *sessions) report(session *config.Session) lookup.Status {
	s.T.Helper()
	var got lookup.Status
	decoder := json.NewDecoder(strings.NewReader(s.show(session, Options{Format: ui.Format{JSON: true}})))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&got); err != nil {
		s.T.Fatal(err)
	}
	return got
}
