package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/txtar"

	"riskprop/party/dates"
)

// The endings of a name that stands for one log in each period.
const (
	monthlyLog = "-" + monthly
	yearlyLog  = "-YEAR"
)

// firstPeriod bounds the number of logs that an invitation can name.
const firstPeriod = "2000-01"

// expandLog returns the log that a name stands for in a month.
func expandLog(name, month string) string {
	if prefix, found := strings.CutSuffix(name, monthlyLog); found {
		return prefix + "-" + month
	}
	if prefix, found := strings.CutSuffix(name, yearlyLog); found {
		year, _, _ := strings.Cut(month, "-")
		return prefix + "-" + year
	}
	return name
}

func isPeriodic(name string) bool { return expandLog(name, sampleMonth) != name }

// log returns the log of a month. The servers' section has that of the months without their own.
func (t terms) log(month string) string {
	return cmp.Or(expandLog(t[logSection].log, month), t[serversSection].log)
}

// logName returns the log's name as the operator has written it.
func (t terms) logName() string { return cmp.Or(t[logSection].log, t[serversSection].log) }

func (s *section) parseLog(source string) error {
	m := parse(source, s.data, "log")
	s.log = m.text("log")
	m.check("log", checkLog(expandLog(s.log, sampleMonth)))
	if isPeriodic(s.log) && s.from < firstPeriod {
		m.refuse("log", "a log for each period needs a first month, from "+firstPeriod+" on: set it with --from")
	}
	s.summary = []string{s.log}
	if isPeriodic(s.log) {
		s.summary[0] += ", which is a new log for each period, first " + expandLog(s.log, s.from)
	}
	return m.verdict(nil)
}

// logTerm moves an amendment's log to a section that applies from a month on. The servers' section,
// which applies to all months, keeps a consortium's first log, any under version 1, and, as in release
// 0.3.0, a fixed one without a month, unless some months have their own log already.
func (v *Invitation) logTerm(a *Amendment, from string) ([]txtar.File, error) {
	name := a.Log
	if v.versionAfter(*a) == 1 && isPeriodic(name) {
		return nil, errors.New("a log for each period needs version 2 of the invitation: " +
			"add --format 2 once no party runs riskprop 0.3.0")
	}
	allMonths := v.text == nil || (a.From == "" && v.terms(lastMonth)[logSection].log == "")
	if name == "" || v.versionAfter(*a) == 1 || (allMonths && !isPeriodic(name)) {
		return nil, nil
	}
	a.Log = ""
	if v.text == nil {
		a.Log = expandLog(name, from)
	}
	differs := func(month string) bool { return v.terms(max(month, from)).logName() != name }
	if v.text != nil && !isPeriodic(name) && !slices.ContainsFunc(v.months, differs) {
		return nil, nil
	}
	return []txtar.File{{Name: logSection, Data: fmt.Appendf(nil, "version: %d\nlog: %q\n", fileVersion, name)}}, nil
}

// Log is a log that an invitation names. It is exported for riskprop's own commands.
type Log struct {
	Name string

	// Months reach from the first to the last month that has the log as a term. Members are the
	// members of any such month, sorted.
	Months
	Members []string

	// Replaced means that later editions have given all its months to other logs. It may never have
	// existed. Months and Members are then those that it had.
	Replaced bool
}

// Logs returns the logs that any edition names, ordered by their first months. A log for each period
// is listed up to the current month, or only for its first if that is yet to come.
// It is exported for riskprop's own commands.
func (v *Invitation) Logs(now time.Time) []Log {
	logs := v.assignedLogs(now)
	for i, s := range slices.Backward(v.sections) {
		if s.log == "" {
			continue
		}
		past := Invitation{sections: v.sections[:i], months: v.months}
		for _, log := range past.assignedLogs(now) {
			log.Replaced = true
			if !slices.ContainsFunc(logs, func(later Log) bool { return later.Name == log.Name }) {
				logs = slices.Insert(logs, 0, log)
			}
		}
	}
	slices.SortStableFunc(logs, func(a, b Log) int { return cmp.Compare(a.From, b.From) })
	return logs
}

// assignedLogs returns the logs in the terms of the months.
func (v *Invitation) assignedLogs(now time.Time) (logs []Log) {
	for _, span := range v.spans() {
		t := v.terms(span.From)
		if t.consortium() == nil || t.logName() == "" {
			continue
		}
		for _, period := range periods(t[logSection].log, span, dates.Month(now)) {
			name := t.log(period.From)
			at := slices.IndexFunc(logs, func(log Log) bool { return log.Name == name })
			if at < 0 {
				at = len(logs)
				logs = append(logs, Log{Name: name, Months: period})
			}
			members := slices.Concat(logs[at].Members, t.consortium().roster.Names())
			slices.Sort(members)
			logs[at].Members = slices.Compact(members)
			logs[at].Until = period.Until
		}
	}
	return logs
}

// periods divides a span wherever a name stands for another log, up to the current month's period.
func periods(name string, span Months, current string) (list []Months) {
	if !isPeriodic(name) {
		return []Months{span}
	}
	end := cmp.Or(span.Until, lastMonth)
	for from := span.From; ; {
		until := from
		for until < end && expandLog(name, monthAfter(until)) == expandLog(name, from) {
			until = monthAfter(until)
		}
		list = append(list, Months{from, until})
		if until >= min(end, current) {
			return list
		}
		from = monthAfter(until)
	}
}

// logOf returns the log of a month, or of the first month if that is later.
func (v *Invitation) logOf(month string) string {
	month = max(month, v.months[0])
	return v.terms(month).log(month)
}

// followsInvitation reports whether neither the file nor a program has chosen a log.
func (p *Party) followsInvitation() bool {
	return p.Invitation != nil && p.Log == p.Invitation.suppliedLog
}

// Logs returns those of the invitation. It returns nil if the party has no invitation, or names a
// log itself: Log is then the only one. It is exported for riskprop's own commands.
func (p *Party) Logs(now time.Time) []Log {
	if !p.followsInvitation() {
		return nil
	}
	return p.Invitation.Logs(now)
}

// LogOf returns the log of a month, and Log for any other text.
// It is exported for riskprop's own commands.
func (p *Party) LogOf(month string) string {
	if !p.followsInvitation() || !IsMonth(month) {
		return p.Log
	}
	return p.Invitation.logOf(month)
}

// OnLog returns a copy of the configuration that connects to another of its logs.
// It is exported for riskprop's own commands.
func (p *Party) OnLog(name string) *Party {
	other := *p
	other.Log = name
	if p.followsInvitation() {
		other.Invitation = new(*p.Invitation)
		other.Invitation.suppliedLog = name
	}
	return &other
}

// HeadsFile returns the path at which riskprop forget saves the signed heads and manifests of a log.
// It is exported for riskprop's own commands.
func (p *Party) HeadsFile(log string) string { return p.Store().HeadsFile(log) }

// HasHeads reports whether [Party.HeadsFile] exists. At the operator, the log is then retired: deleted,
// or about to be. It is exported for riskprop's own commands.
func (p *Party) HasHeads(log string) (bool, error) {
	_, err := os.Stat(p.HeadsFile(log))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}
