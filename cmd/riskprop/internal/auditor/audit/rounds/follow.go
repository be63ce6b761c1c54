package rounds

import (
	"fmt"
	"time"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/audit"
	"riskprop/party/human"
)

// stallDelay is how long a session may be idle before Live prints which members it is waiting for.
const stallDelay = 5 * time.Second

// Live wraps a view to show which members a running session is waiting for. It updates the
// terminal's status line, and also prints a permanent line after stallDelay.
type Live struct {
	audit.View
	ui    *ui.UI
	timer *time.Timer // prints the "waiting for" line; nil before the first wait
}

// Follow wraps view to follow a running session. The caller must call Stop.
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
	l.timer = time.AfterFunc(stallDelay, func() { l.ui.Say("   %s", line) })
}

// Stop cancels any pending "waiting for" line.
func (l *Live) Stop() {
	if l.timer != nil {
		l.timer.Stop()
	}
}
