package logspec

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/dates"
)

const (
	// leadTime is how long before its period starts a log must exist.
	leadTime = 3 * 24 * time.Hour
	// backlog limits how many logs are created for old months that have yet to run. Of the unused
	// logs that follow the latest used log, the oldest are created first.
	backlog = 3
	// A log that a new edition has replaced becomes Finished after quietPeriod without writes. The
	// delay is needed because a bank that has not joined that edition may still run a session
	// there.
	quietPeriod = 24 * time.Hour
	// lookBack is how many months, counting back from a log's last month, are checked for
	// unfinished runs. Repeated months are checked regardless of age.
	lookBack = 60
)

// State is the lifecycle state of a log.
type State string

// The states of a log.
const (
	Due      State = "due"      // must exist, with its full quota
	Finished State = "finished" // exists, but needs space only for late events and deletion approvals
	Retired  State = "retired"  // deleted, or about to be
	Skipped  State = "skipped"  // lost or never created, and no longer required
	Unneeded State = "unneeded" // does not exist, and was replaced or is not required yet
)

// Log holds a log's desired configuration and state. If LogConfig.Previous describes an existing
// log, LogConfig.NewQuota is that log's quota.
type Log struct {
	jet.LogConfig
	State     State
	Stored    *jet.Stored // state on the servers; nil if the log does not exist or was not queried
	Open      []string    // months that may still get a result; empty unless Past is set
	Past      bool        // all of the log's months have ended
	Ahead     bool        // the log is created in advance, for future months or old ones yet to run
	Replaced  bool        // later editions reassigned all of the log's months
	MaybeLost bool        // the log is Due but missing, although a later log exists or was used
	Clash     error       // reports that another consortium uses the name; if set, Stored is nil

	deferred bool // the log is for old months, and follows a full backlog of unused logs
}

// Live reports whether a log exists or must exist.
func (l Log) Live() bool { return l.State == Due || l.State == Finished }

// Shrunk reports whether the quota of the common stream or a member's stream has been reduced.
func (l Log) Shrunk() bool {
	return l.Stored != nil && slices.ContainsFunc(l.Stored.Streams, func(s jet.StreamState) bool {
		return s.FormerQuota > 0 && (s.Member == "" || slices.Contains(l.Members, s.Member))
	})
}

// progress is the stage that a month's run has reached. A month is "mentioned" once one bank has
// done more than check its data. "begun" and "done" each require at least two banks.
type progress int

const (
	untouched progress = iota
	mentioned
	begun
	done
)

// facts holds the observed state of the logs, keyed by log name.
type facts struct {
	stored  map[string]jet.Stored
	retired map[string]bool
	// months[log][month] is the progress of a month that can still run, on a log whose period has
	// ended. months[log] is nil if the log was not read successfully.
	months map[string]map[string]progress
}

// used reports whether log is retired or f.months shows that a run has begun on it. It is false for
// a log that a later edition has replaced.
func (f facts) used(log config.Log) bool {
	used := f.retired[log.Name]
	for _, p := range f.months[log.Name] {
		used = used || p >= begun
	}
	return used && !log.Replaced
}

func (f facts) exists(log config.Log) bool {
	_, exists := f.stored[log.Name]
	return exists
}

// decide returns v's logs with their states, oldest first. It has no side effects.
func decide(v *config.Invitation, now time.Time, f facts) (plan []Log) {
	logs := v.Logs(now.Add(leadTime))
	current := dates.Month(now)
	old := func(log config.Log) bool { return endsBefore(log, dates.LastMonth(now)) }
	previous, quota := inherited(logs, f.stored)
	repeated := v.Repeated()
	unused := 0
	for i, log := range logs {
		later := logs[i+1:]
		open := openMonths(v, log, now, repeated, f.months[log.Name])
		overtaken := slices.ContainsFunc(later, func(l config.Log) bool { return old(l) && f.used(l) })
		waits := old(log) && len(open) > 0
		if old(log) && f.used(log) {
			unused = 0
		} else if waits {
			unused++
		}
		l := Log{LogConfig: describeFromInvitation(v, log, current), State: Due, Open: open, Past: log.Over(now)}
		l.Previous, l.NewQuota, l.Replaced = previous, quota, log.Replaced
		l.Ahead = log.From > current && i > 0
		l.deferred = waits && unused > backlog
		if f.exists(log) {
			l.Stored = new(f.stored[log.Name])
		}
		switch {
		case f.retired[log.Name]:
			l.State = Retired
		case f.exists(log) && log.Replaced:
			if l.Shrunk() || now.Sub(l.Stored.LastWrite()) >= quietPeriod {
				l.State = Finished
			}
		case f.exists(log):
			unknown := f.months[log.Name] == nil
			if l.Past && (len(open) == 0 || (unknown && l.Shrunk())) {
				l.State = Finished
			}
		case log.Replaced, log.From > dates.Month(now.Add(leadTime)) && isPeriodic(log) && i > 0:
			l.State = Unneeded
		case !old(log), slices.ContainsFunc(open, func(m string) bool { return slices.Contains(repeated, m) }):
			l.MaybeLost = slices.ContainsFunc(later, func(l config.Log) bool {
				return f.exists(l) && !l.Replaced && l.From <= current
			})
		case !waits, overtaken:
			l.State = Skipped
		case l.deferred:
			l.State = Unneeded
		default:
			l.MaybeLost = slices.ContainsFunc(later, f.used)
			l.Ahead = !l.MaybeLost
		}
		if l.Stored != nil && (l.State == Finished || log.Replaced) {
			l.LogConfig = withWriters(l.LogConfig, l.Stored.Members)
		}
		plan = append(plan, l)
	}
	return plan
}

// Pending returns the missing logs that the operator need not have created yet, oldest first. These
// are the logs of open months that were deferred at the start, and that the backlog is not known to
// have passed since. The operator may lag behind the banks, so only a later log shows that it has.
//
// existed reports whether a log is known to have been created. began holds, for each log that the
// banks have used, the time of its first session.
func Pending(v *config.Invitation, now time.Time, existed func(string) bool, began map[string]time.Time) []string {
	f := facts{months: make(map[string]map[string]progress)}
	start := now // logs of months that were not old by then were created outside the backlog
	for _, log := range v.Logs(now) {
		at, used := began[log.Name]
		if !used {
			continue
		}
		f.months[log.Name] = map[string]progress{log.Until: begun}
		if isPeriodic(log) && at.Before(start) {
			start = at
		}
	}
	wasDeferred := make(map[string]bool)
	for _, log := range decide(v, start, facts{}) {
		wasDeferred[log.Name] = log.deferred && log.State == Unneeded
	}
	var pending []string
	passed := false
	for _, log := range slices.Backward(decide(v, now, f)) {
		switch {
		case f.months[log.Name] != nil:
			passed = passed || !log.Replaced
		case log.State == Skipped && log.Open != nil && !existed(log.Name) && isPrepended(v, log.Open[0]):
			pending = slices.Insert(pending, 0, log.Name) // it is only created by name
		case !wasDeferred[log.Name]:
		case existed(log.Name):
			passed = passed || !log.deferred // a deferred log was created by name
		case log.Open != nil && (log.deferred || !passed):
			pending = slices.Insert(pending, 0, log.Name)
		}
	}
	return pending
}

// isPrepended reports whether month precedes the months of the first edition.
func isPrepended(v *config.Invitation, month string) bool {
	terms, err := v.AsOf(1).Terms(month)
	return err == nil && terms.Consortium == nil
}

// runnable returns the terms of the months on log whose deadlines have not passed. It considers the
// last lookBack months and any repeated months. It returns nil if log has been replaced or its
// period has not ended.
func runnable(v *config.Invitation, log config.Log, now time.Time, repeated []string) (list []config.Terms) {
	if log.Replaced || !log.Over(now) {
		return nil
	}
	months := slices.Clone(repeated)
	for i := range lookBack {
		months = append(months, dates.AddMonths(log.Until, -i))
	}
	slices.Sort(months)
	for _, month := range slices.Compact(months) {
		if !log.Contains(month) {
			continue
		}
		terms, err := v.Terms(month)
		if err != nil || terms.Consortium == nil || terms.Excerpt().Log != log.Name {
			continue
		}
		if deadline := terms.Session.Deadline; deadline.IsZero() || !now.After(deadline) {
			list = append(list, terms)
		}
	}
	return list
}

// openMonths returns the months of a past log that can still run and are not done.
//
// A log may span more than lookBack months, because a first edition without --from covers all past
// months. For such a log, openMonths considers only the last month, repeated months, and months
// with a deadline or bank activity.
func openMonths(
	v *config.Invitation, log config.Log, now time.Time, repeated []string, months map[string]progress,
) (open []string) {
	unbounded := log.From <= dates.AddMonths(log.Until, -lookBack)
	for _, terms := range runnable(v, log, now, repeated) {
		month := terms.Month
		agreed := !unbounded || !terms.Session.Deadline.IsZero() || month == log.Until ||
			slices.Contains(repeated, month)
		if p := months[month]; p != done && (agreed || p != untouched) {
			open = append(open, month)
		}
	}
	return open
}

// inherited returns the quota for new logs, and the log that it is taken from. That is the latest
// existing log with a known quota. If there is none, the quota is firstQuota.
func inherited(logs []config.Log, stored map[string]jet.Stored) (previous jet.Stored, quota int64) {
	for _, log := range slices.Backward(logs) {
		if quota, known := Quota(log.Name, stored[log.Name].Streams); known {
			return stored[log.Name], quota
		}
	}
	return jet.Stored{}, firstQuota
}

// describeFromInvitation returns the configuration for log. A member gets streams unless it left
// more than a year ago. For a past log, that year is counted back from the log's end. The auditor
// and all current and future members get read access.
func describeFromInvitation(v *config.Invitation, log config.Log, current string) jet.LogConfig {
	described := jet.LogConfig{Name: log.Name, Members: log.Members}
	since := dates.AddMonths(min(cmp.Or(log.Until, current), current), -12)
	var recent []string
	for _, span := range v.Thresholds() {
		if span.Until == "" || span.Until >= since {
			recent = append(recent, span.Members...)
		}
		if span.Until == "" || span.Until >= current {
			described.Auditors = append(described.Auditors, span.Members...)
		}
	}
	if auditor := v.Consortium().Auditor; auditor != nil {
		described.Auditors = append(described.Auditors, auditor.Name)
	}
	described.Members = intersect(log.Members, recent)
	return withWriters(described, described.Members)
}

// withWriters returns a copy of log in which members not listed in writers have read-only access.
func withWriters(log jet.LogConfig, writers []string) jet.LogConfig {
	readers := slices.Concat(log.Members, log.Auditors)
	slices.Sort(readers)
	log.Members = intersect(log.Members, writers)
	log.Auditors = slices.DeleteFunc(slices.Compact(readers), func(name string) bool {
		return slices.Contains(log.Members, name)
	})
	return log
}

// intersect returns the names that are also in allowed.
func intersect(names, allowed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(allowed, name) })
}

// isPeriodic reports whether log is named after its month or year.
func isPeriodic(log config.Log) bool {
	year, _, _ := strings.Cut(log.From, "-")
	return log.Until != "" && (strings.HasSuffix(log.Name, "-"+log.From) || strings.HasSuffix(log.Name, "-"+year))
}

func endsBefore(log config.Log, month string) bool { return log.Until != "" && log.Until < month }
