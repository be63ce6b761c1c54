package logadmin

import (
	"fmt"
	"strings"

	"riskprop/party/human"
	"riskprop/party/riskprop"
)

// conjugate turns "delete" into "Deleted", or "Would delete" in a dry run. verb must end in "e".
func (f *forgetter) conjugate(verb string) string {
	if f.Yes {
		return human.Capitalize(verb) + "d"
	}
	return "Would " + verb
}

func (f *forgetter) sayErasure(e *riskprop.Erasure) {
	months := "the months before " + e.Forgotten.Before
	if e.Forgotten.Except != nil {
		months += ", except " + human.List(e.Forgotten.Except)
	}
	table := &human.Table{Left: []int{0, 2}}
	table.Add("month", "size", "path")
	for _, path := range e.Deleted {
		table.Add(path.Month, human.Size(path.Bytes), human.Uncut(path.Path))
	}
	if len(e.Deleted) == 0 {
		f.Say("riskprop has no files for %s.", months)
	} else {
		f.Say("%s riskprop's files for %s:", f.conjugate("delete"), months)
		f.Table(table)
	}
	if len(e.Training) > 0 {
		f.Warn("the next model loses the training data of %s", human.List(e.Training))
	}
	for _, path := range e.Rewritten {
		f.Say("%s old outcomes from %s.", f.conjugate("remove"), human.Uncut(path))
	}
	if len(e.Remaining) == 0 {
		return
	}
	table = &human.Table{Left: []int{0, 1}}
	table.Add("path", "what it is")
	for _, path := range e.Remaining {
		table.Add(human.Uncut(path.Path), describeRemaining(path))
		for _, problem := range path.Problems {
			f.Warn("labels of unknown age: correct them, and run forget again: %s", human.Uncut(problem))
		}
	}
	f.Say("These files are kept, as are the bank's backups, requests, evidence files and grants:")
	f.Table(table)
}

func describeRemaining(path riskprop.RemainingPath) string {
	switch path.Kind {
	case "export":
		return "the bank's own export: delete it yourself"
	case "labels":
		return "the bank's own outcomes: " + describeLabels(path)
	case "undated":
		return "undated: check its age yourself"
	case "margin":
		return "margin days of a kept month: will be deleted with that month"
	}
	return "not recognised as a riskprop file: review it yourself"
}

func describeLabels(labels riskprop.RemainingPath) string {
	text := "no line is known to concern these months"
	if labels.Lines != nil {
		text = "remove " + lineRanges(labels.Lines) + " yourself"
	}
	if labels.Undated > 0 {
		text += "; review " + human.Count(labels.Undated, "undated line")
	}
	if labels.Problems != nil {
		text += "; not all lines can be read"
	}
	return text
}

// lineRanges formats sorted line numbers, as in "lines 2-7, 9".
func lineRanges(lines []int) string {
	const maxRanges = 10
	if len(lines) == 1 {
		return fmt.Sprint("line ", lines[0])
	}
	var ranges []string
	for first, last := 0, 0; last < len(lines); last++ {
		switch {
		case last+1 < len(lines) && lines[last+1] == lines[last]+1:
			continue
		case first == last:
			ranges = append(ranges, fmt.Sprint(lines[first]))
		default:
			ranges = append(ranges, fmt.Sprint(lines[first], "-", lines[last]))
		}
		first = last + 1
	}
	if len(ranges) > maxRanges {
		return fmt.Sprintf("the %d lines that --json lists", len(lines))
	}
	return "lines " + strings.Join(ranges, ", ")
}

func (f *forgetter) sayOutcome(outcome logOutcome) {
	if outcome.Heads != "" {
		f.Say("%s the heads of %s to %s.", f.conjugate("save"), outcome.Log, outcome.Heads)
	}
	switch outcome.Result {
	case outcomeKept:
		f.Say("The log %s and its backups are left as they are, since %s is kept.", outcome.Log, outcome.Month)
	case outcomeMissing:
		f.Say("The log %s is not on the servers, and its heads are not saved here. "+
			"If it was retired, ask another party for a copy of its saved heads.", outcome.Log)
	case outcomeReleased:
		f.Say("%s the log %s, which the operator can retire once all members have released it.",
			f.conjugate("release"), outcome.Log)
	case outcomeAwaited:
		f.Say("The log %s is kept until released by %s with riskprop forget.", outcome.Log, human.List(outcome.Awaited))
	}
	if outcome.Bytes > 0 {
		f.Say("%s the log %s (%s on each replica).", f.conjugate("delete"), outcome.Log, human.Size(outcome.Bytes))
	}
	if outcome.Left != nil {
		f.Say("  No consent is needed from %s (no longer in the consortium).", human.List(outcome.Left))
	}
	for _, folder := range outcome.Backups {
		f.Say("%s the backup %s.", f.conjugate("delete"), folder)
	}
}
