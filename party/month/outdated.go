package month

import "fmt"

// RepeatCommand returns the command with which the operator offers another run of the month.
func (t Terms) RepeatCommand() string {
	command := "riskprop invite --repeat " + t.Month
	if t.Outdated {
		command += " --session TEMPLATE (with version: 4 in the template)"
	}
	return command
}

// UpgradeAdvice tells how to replace outdated terms. v is the month's view, or the zero value if
// the month has not begun.
func (t Terms) UpgradeAdvice(v View) string {
	// A new template keeps the session's name, so it would neither replace a run in which scores
	// were sent nor preserve a repeat.
	flag := "--from"
	if t.Repeat || v.Names(Sent, Done, Spent) != nil {
		flag = "--repeat"
	}
	advice := fmt.Sprintf("the operator must run riskprop invite %s %s --session TEMPLATE "+
		"(with version: 4 in the template), and every party must join again", flag, t.Month)
	if v.HasLaterEdition() {
		return "a bank claims a later edition of the invitation: join the latest. Otherwise " + advice
	}
	return advice
}

// needsUpgrade reports whether the terms are outdated, and the month needs a first score from some
// bank.
func (f *Fold) needsUpgrade(v View) bool {
	return f.terms.Outdated && v.Phase != PhaseDone && len(v.Names(Sent, Done, Spent, Absent)) < len(v.Banks)
}
