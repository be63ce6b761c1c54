package logadmin

import (
	"testing"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/monitor"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// TestWatchFollowsTheInvitation: a new edition shows who is behind, also after an unreadable file.
func TestWatchFollowsTheInvitation(t *testing.T) {
	c, sessions := testbed.NewSiteIn(t, t.TempDir()), testbed.NewSessions(t)
	c.Configure("oscar", "consortium: invitation.txt", "servers: [tls://127.0.0.1:1]")
	first := sessions.Invite("")
	second, err := first.Amend(config.Amendment{Repeat: "last"})
	if err != nil {
		t.Fatal(err)
	}
	sessions.Announce(sessions.Terms(first, "last"), schema.MonthReady, "alice")
	board := monitor.NewBoard(sessions.Store().Open(nil))
	defer board.Close()
	s := &site{file: c.Path("oscar.yaml"), log: jet.LogConfig{Name: config.DefaultLog}}
	var months openMonths
	for _, step := range []struct {
		text []byte
		want month.Standing
	}{{first.Marshal(), month.Ready}, {nil, month.Ready}, {second.Marshal(), month.Behind}} {
		c.Write("invitation.txt", string(step.text))
		err := months.update(t.Context(), s, board)
		if got := months.views(); (err != nil) != (step.text == nil) || got[0].Banks[0].Standing != step.want {
			t.Errorf("got %+v and %v, want alice %s", got, err, step.want)
		}
	}
}
