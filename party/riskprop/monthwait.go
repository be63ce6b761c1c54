package riskprop

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/party/human"
	"riskprop/party/month"
	"riskprop/party/riskprop/internal/notify"
)

// waitNotices tells the user which banks the month is waiting for, without repeating the notice at
// every poll.
type waitNotices struct {
	self     string
	startBy  time.Time
	notifier *notify.Notifier
	last     string // session id and action lines of the last notice, to suppress duplicates
}

// show tells the user which banks the month is waiting for and what each must do, unless this is
// unchanged since the last notice.
func (n *waitNotices) show(view month.View) {
	if view.StandingOf(n.self) == month.Absent {
		n.notifier.WarnOnce("%s continues without %s, which was not ready in time; "+
			"standing by for another attempt until the others have sent their scores", view.Session, n.self)
		return
	}
	names, actions := awaitedBy(n.self, view)
	notice := view.Session + strings.Join(actions, "\n")
	if actions == nil || notice == n.last {
		return
	}
	first := n.last == ""
	n.last = notice
	if names == nil && slices.ContainsFunc(view.Banks, func(b month.Bank) bool { return b.Awaited }) {
		names = []string{n.self}
	} else if names == nil {
		names = []string{"the banks"}
	}
	n.notifier.Notify(Info, "Waiting for %s to get ready for %s.", human.List(names), view.Session)
	for _, action := range actions {
		n.notifier.Notify(Info, "  %s", action)
	}
	if advice := view.StartAdvice(n.self); first && advice != "" {
		n.notifier.Notify(Info, "%s", advice)
	}
	if first && view.Spare > 0 {
		n.notifier.Notify(Info, "After start_by (%s) and the grace period, %d of the %d banks are enough.",
			n.startBy.Format(human.Time), len(view.Banks)-view.Spare, len(view.Banks))
	}
}

// awaitedBy returns the names of the banks that the month is waiting for, excluding self. It also
// returns the outstanding actions, including those of self.
func awaitedBy(self string, view month.View) (names, actions []string) {
	for _, bank := range view.Banks {
		if bank.Awaited && bank.Name != self {
			names = append(names, bank.Name)
		}
		if bank.Awaited {
			actions = append(actions, bank.Name+" "+bank.Action)
		}
	}
	if view.Action != "" {
		actions = append(actions, view.Action)
	}
	return names, actions
}

// whyWaiting explains why the month is waiting, for display in the local report.
func whyWaiting(self string, view month.View) string {
	if view.StandingOf(self) == month.Absent {
		return fmt.Sprintf("%s goes on without %s, which was not ready in time", view.Session, self)
	}
	names, actions := awaitedBy(self, view)
	if len(names) > 1 {
		return view.Session + " is waiting for " + human.List(names)
	}
	return strings.Join(append([]string{view.Session + " has not begun"}, actions...), "; ")
}
