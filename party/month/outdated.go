package month

import "fmt"

// RepeatCommand returns the command with which the operator offers another run of the month.
func (t Terms) RepeatCommand() string {
	command := "riskprop invite --repeat " + t.Month
	if t.Outdated {
		command += " --session TEMPLATE (with version: 5 in the template)"
	}
	return command
}

// UpgradeAdvice tells how to replace outdated terms. v is the month's view, or the zero value if
// the month has not begun.
func (t Terms) UpgradeAdvice(v View) string {
	flag := "--from"
	if v.Names(Sent, Done, Spent) != nil { // a bank has used up its run
		flag = "--repeat"
	}
	advice := fmt.Sprintf("the operator must run riskprop invite %s %s --session TEMPLATE "+
		"(with version: 5 in the template), and every party must join again", flag, t.Month)
	if flag == "--from" { // the log does not show a month that no bank has touched
		advice += ". If an earlier month has not run either, pass that one to --from"
	}
	if v.HasLaterEdition() {
		return "a bank claims a later edition of the invitation: join the latest. Otherwise " + advice
	}
	return advice
}

// needsUpgrade reports whether the month needs a first score that no bank will send: the terms are
// outdated, or were so when the current attempt began, and it can no longer be replaced.
func (f *Fold) needsUpgrade(v View) bool {
	outdated := 0
	for _, bank := range f.terms.Members {
		if f.Seat(v.Session, bank).outdated {
			outdated++
		}
	}
	// Malicious banks alone must not be able to make an attempt look outdated.
	stuck := outdated > f.terms.Threshold && f.hasScores(v.Session)
	allSent := len(v.Names(Sent, Done, Spent, Absent)) == len(v.Banks)
	return (f.terms.Outdated || stuck) && v.Phase != PhaseDone && !allSent
}
