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
	// lead is how long before its period a log is due.
	lead = 3 * 24 * time.Hour
	// backlog is the number of past logs that are due beyond the latest used one.
	backlog = 3
	// quiet is how long nobody must have written to a replaced log before it is finished. A bank
	// that has not joined the new edition may still run a session there.
	quiet = 24 * time.Hour
	// lookBack is the number of a log's last months that can keep it open, repeats aside.
	lookBack = 60
)

// State says what the operator does with a log.
type State string

// The states of a log.
const (
	Due      State = "due"      // it must exist, with its full quota
	Finished State = "finished" // it exists, and needs room only for late events and consents
	Retired  State = "retired"  // it is deleted, or about to be
	Skipped  State = "skipped"  // its turn has passed, and it was lost or never created
	Unneeded State = "unneeded" // it does not exist, and is replaced or not due yet
)

// Log is a log with what the operator wants of it. It inherits NewQuota from the log Previous.
type Log struct {
	jet.LogConfig
	State     State
	Stored    *jet.Stored // nil if the servers have none of it, or were not asked
	Open      []string    // the months that keep a past log from being finished
	Past      bool        // all its months are over
	Ahead     bool        // its period has not begun, or it waits for its turn in a backlog
	Replaced  bool        // see config.Log
	MaybeLost bool        // it is due and absent, and no new period explains that
	Clash     error       // not nil if another consortium uses the name; Stored is then nil
}

// Live reports whether a log exists or must exist.
func (l Log) Live() bool { return l.State == Due || l.State == Finished }

// Shrunk reports whether a member lacks its full quota.
func (l Log) Shrunk() bool {
	return l.Stored != nil && slices.ContainsFunc(l.Stored.Streams, func(s jet.StreamState) bool {
		return s.FormerQuota > 0 && (s.Member == "" || slices.Contains(l.Members, s.Member))
	})
}

// progress is how far a month has come. No single bank can take it beyond mentioned.
type progress int

const (
	untouched progress = iota
	mentioned
	begun
	done
)

// facts are what exists, by the names of the logs.
type facts struct {
	stored  map[string]jet.Stored
	retired map[string]bool
	months  map[string]map[string]progress // of the runnable months of past logs; nil: unreadable
}

// used reports whether the banks have got as far as a log.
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

// decide returns the logs of an invitation with their states, oldest first. It is pure.
func decide(v *config.Invitation, now time.Time, f facts) (plan []Log) {
	logs := v.Logs(now.Add(lead))
	current := dates.Month(now)
	old := func(log config.Log) bool { return endsBefore(log, dates.LastMonth(now)) }
	previous, quota := inherited(logs, f.stored)
	repeated := v.Repeated()
	unused := 0
	for i, log := range logs {
		later := logs[i+1:]
		open := openMonths(v, log, now, repeated, f.months[log.Name])
		overtaken := slices.ContainsFunc(later, func(l config.Log) bool { return old(l) && f.used(l) })
		waits := old(log) && len(open) > 0 && !overtaken && !f.used(log)
		if waits {
			unused++
		}
		l := Log{LogConfig: describe(v, log, current), State: Due, Open: open, Past: log.Over(now)}
		l.Previous, l.NewQuota, l.Replaced = previous, quota, log.Replaced
		l.Ahead = log.From > current && i > 0
		if f.exists(log) {
			l.Stored = new(f.stored[log.Name])
		}
		switch {
		case f.retired[log.Name]:
			l.State = Retired
		case f.exists(log) && log.Replaced:
			if l.Shrunk() || now.Sub(l.Stored.LastWrite()) >= quiet {
				l.State = Finished
			}
		case f.exists(log):
			unknown := f.months[log.Name] == nil
			if l.Past && (len(open) == 0 || (unknown && l.Shrunk())) {
				l.State = Finished
			}
		case log.Replaced, log.From > dates.Month(now.Add(lead)) && isPeriod(log) && i > 0:
			l.State = Unneeded
		case !old(log), slices.ContainsFunc(open, func(m string) bool { return slices.Contains(repeated, m) }):
			l.MaybeLost = slices.ContainsFunc(later, func(l config.Log) bool {
				return f.exists(l) && !l.Replaced && l.From <= current
			})
		case !waits:
			l.State = Skipped
		case unused > backlog:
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

// runnable returns the terms of a past log's months whose deadlines have not passed.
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

// openMonths returns the runnable months of a past log that are not done. A first edition without
// --from covers all of history: there, a month without a deadline counts only if it is the log's
// last, or repeated, or a bank has mentioned it.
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

// inherited returns the latest log that has a quota, and that quota.
func inherited(logs []config.Log, stored map[string]jet.Stored) (previous jet.Stored, quota int64) {
	for _, log := range slices.Backward(logs) {
		if quota, known := Quota(log.Name, stored[log.Name].Streams); known {
			return stored[log.Name], quota
		}
	}
	return jet.Stored{}, FirstQuota
}

// describe gives streams to a log's members, unless they left more than a year before its end or
// the current month. All present and announced parties can read it.
func describe(v *config.Invitation, log config.Log, current string) jet.LogConfig {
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
	described.Members = only(log.Members, recent)
	return withWriters(described, described.Members)
}

// withWriters turns all members but some into mere readers.
func withWriters(log jet.LogConfig, writers []string) jet.LogConfig {
	readers := slices.Concat(log.Members, log.Auditors)
	slices.Sort(readers)
	log.Members = only(log.Members, writers)
	log.Auditors = slices.DeleteFunc(slices.Compact(readers), func(name string) bool {
		return slices.Contains(log.Members, name)
	})
	return log
}

// only returns the intersection of two lists.
func only(names, allowed []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(allowed, name) })
}

// isPeriod reports whether a log is named after its month or year.
func isPeriod(log config.Log) bool {
	year, _, _ := strings.Cut(log.From, "-")
	return log.Until != "" && (strings.HasSuffix(log.Name, "-"+log.From) || strings.HasSuffix(log.Name, "-"+year))
}

func endsBefore(log config.Log, month string) bool { return log.Until != "" && log.Until < month }
