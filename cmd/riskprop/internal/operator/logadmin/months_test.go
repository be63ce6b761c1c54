package logadmin

import (
	"testing"

	"github.com/rs/zerolog"

	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/month"
	"riskprop/party/partytest/testbed"
	"riskprop/schema"
)

// "log watch" picks up a new edition of the invitation and reports banks still on the old one, even
// if the file was temporarily invalid.
func TestWatchFollowsTheInvitation(t *testing.T) {
	c, sessions := testbed.NewSiteIn(t, t.TempDir()).Start(true), testbed.NewSessions(t)
	c.Configure("oscar", "consortium: invitation.txt")
	first := sessions.Invite("")
	second, err := first.Amend(config.Amendment{Repeat: "last"})
	if err != nil {
		t.Fatal(err)
	}
	sessions.Announce(sessions.Terms(first, "last"), schema.MonthReady, "alice")
	c.Publish(sessions)
	p, err := config.Load(c.Path("oscar.yaml"), config.ParseParty)
	if err != nil {
		t.Fatal(err)
	}
	log, done, err := client.Dial(t.Context(), p, c.IDs["oscar"], zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	defer done()
	board := monitor.NewBoards(log, p.Log)
	defer board.Close()
	s := &commandState{file: c.Path("oscar.yaml"), log: jet.LogConfig{Name: config.DefaultLog}}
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
