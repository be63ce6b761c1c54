package rounds

import (
	"fmt"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/audit"
	"riskprop/party/human"
)

// stall is how long a session stands still before a line says for whom it waits.
const stall = 5 * time.Second

// Live adds to a view for whom a running session waits: in the status line of a terminal, and once
// in a line of its own if that takes long.
type Live struct {
	audit.View
	ui    *ui.UI
	timer *time.Timer // of the last wait; nil before the first
}

// Follow returns a view of a running session. The caller calls Stop.
func Follow(u *ui.UI, view audit.View) *Live { return &Live{View: view, ui: u} }

// Event implements audit.View.
func (l *Live) Event(e audit.Event) {
	l.Stop()
	l.View.Event(e)
	if e.Fault != "" || e.State.Waiting == nil {
		return
	}
	line := fmt.Sprintf("waiting for %s in round %d (%s)", human.List(e.State.Waiting), e.State.Round, e.State.Name)
	l.ui.Show("   %s", line)
	l.timer = time.AfterFunc(stall, func() { l.ui.Say("   %s", line) })
}

// Stop ends the waiting.
func (l *Live) Stop() {
	if l.timer != nil {
		l.timer.Stop()
	}
}
