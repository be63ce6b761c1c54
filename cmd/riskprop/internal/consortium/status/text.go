package status

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/human"
	"riskprop/party/month"
)

// overview formats the months as text. A finished month that needs no action gets a single line.
func overview(all monitor.Overview) string {
	var blocks []string
	for _, log := range all.Retired {
		blocks = append(blocks, "The log "+log+" is retired.\n")
	}
	for _, log := range all.Missing {
		blocks = append(blocks, "The log "+log+" is missing: its months are waiting for the operator.\n")
	}
	if len(all.Months) == 0 && all.Missing == nil {
		blocks = append(blocks, "No month is open.\n")
	}
	for _, m := range all.Months {
		text := monthText(m.View, false)
		if m.Phase == month.PhaseDone && m.Action == "" && !slices.ContainsFunc(m.Banks, hasAction) {
			text = fmt.Sprintf("%s %s, in the session %s.\n", m.Month, headline(m.View), m.Session)
		}
		if m.Phase == month.PhaseRunning && m.Progress != nil && outcome(*m.Progress) != nil {
			text += "\n" + m.Progress.Sentences()[0] + "\n"
		}
		blocks = append(blocks, text)
	}
	for _, m := range all.Months {
		if advice := m.View.StartAdvice(""); advice != "" {
			blocks = append(blocks, advice+"\n")
			break
		}
	}
	return strings.Join(blocks, "\n")
}

func hasAction(b month.Bank) bool { return b.Action != "" }

// monthText formats v with one line per bank. Set alone if v is the only month shown. The text then
// lists every closed attempt rather than just the last, and may add advice on starting the run.
func monthText(v month.View, alone bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s.\n", v.Month, headline(v))
	if v.Phase != month.PhaseWaiting && v.Action != "" && v.HasLaterEdition() {
		b.WriteString("This may be out of date: a bank claims a later edition of the invitation than yours.\n")
	}
	fmt.Fprintf(&b, "Session %s, edition %d of the invitation", v.Session, v.Edition)
	if v.Deadline != 0 {
		b.WriteString(", deadline " + formatTime(v.Deadline))
	}
	b.WriteString("\n")
	if v.Spare > 0 && v.Phase == month.PhaseWaiting {
		fmt.Fprintf(&b, "After start_by (%s) and the grace period, %d of the %d banks are enough.\n",
			formatTime(v.StartBy), len(v.Banks)-v.Spare, len(v.Banks))
	}
	if v.Spare > 0 && v.Phase == month.PhaseRunning && v.Names(month.Sent) != nil {
		b.WriteString("Scores have been sent, so excluding a bank that fails now requires a repeat.\n")
	}
	if len(v.Names(month.Silent)) == len(v.Banks) && v.Closed == nil {
		b.WriteString("No bank has written to the log for this run.\n")
	}
	for i, attempt := range v.Closed {
		if alone || i == len(v.Closed)-1 {
			verb := "withdrew from"
			if attempt.Failed() {
				verb = "aborted"
			}
			fmt.Fprintf(&b, "%s %s %s: %q\n", attempt.EndedBy, verb, attempt.Session, attempt.Reason)
		}
		if attempt.Warning != "" {
			fmt.Fprintf(&b, "A key was abandoned: %s.\n", attempt.Warning)
		}
	}
	table := human.Table{Left: []int{0, 1, 2, 3}}
	table.Add("bank", "state", "last event", "next step")
	for _, bank := range v.Banks {
		table.Add(bank.Name, string(bank.Standing), formatTime(bank.Time), bank.Action)
	}
	b.WriteString("\n" + table.String())
	if v.Action != "" {
		b.WriteString("\n" + human.Capitalize(v.Action) + "\n")
	} else if advice := v.StartAdvice(""); alone && advice != "" {
		b.WriteString("\n" + advice + "\n")
	}
	return b.String()
}

// headline returns the phrase that follows the month's name, such as "is about to begin".
func headline(v month.View) string {
	var awaited []string
	for _, bank := range v.Banks {
		if bank.Awaited {
			awaited = append(awaited, bank.Name)
		}
	}
	switch {
	case v.Outdated:
		return "has a version that can no longer start"
	case v.Phase == month.PhaseSpent:
		return "has ended without a result"
	case v.Phase == month.PhaseExpired:
		return "has passed its deadline without a result"
	case v.Phase == month.PhaseWaiting && awaited == nil && v.Action != "":
		return "is waiting for its next attempt"
	case v.Phase == month.PhaseWaiting && awaited == nil:
		return "is about to begin"
	case v.Phase == month.PhaseWaiting:
		return "is waiting for " + human.List(awaited)
	case awaited != nil:
		return "is running, and waiting for " + human.List(awaited)
	case v.Names(month.Absent) != nil:
		return "is " + string(v.Phase) + " without " + human.List(v.Names(month.Absent))
	}
	return "is " + string(v.Phase)
}

func formatTime(unix int64) string {
	if unix == 0 {
		return human.Unknown
	}
	return time.Unix(unix, 0).UTC().Format(human.Time)
}
