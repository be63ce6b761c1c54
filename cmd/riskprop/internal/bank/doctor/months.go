package doctor

import (
	"context"
	"slices"

	"riskprop/bus/jet"
	"riskprop/party/audit"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/dates"
	"riskprop/party/month"
)

const createLog = "ask the operator to run riskprop log create, and to keep riskprop log watch running"

// months returns the previous and current months.
func (c *checker) months() (last, current string) {
	return dates.LastMonth(c.now()), dates.Month(c.now())
}

// consortiumWith returns a consortium that lists the named party. It tries the latest consortium,
// then the ones for this month and last month, since a departing bank may still have to run those
// months. If none lists the party, it returns the latest.
func (c *checker) consortiumWith(name string) *config.Consortium {
	last, current := c.months()
	for _, one := range []*config.Consortium{c.consortium, c.consortium.Invited(current), c.consortium.Invited(last)} {
		if one == nil {
			continue
		}
		if _, found := one.Find(name); found {
			return one
		}
	}
	return c.consortium
}

// ownLogs returns the logs for the months in which the party takes part.
func (c *checker) ownLogs() []config.Log {
	return slices.DeleteFunc(c.party.Logs(c.now()), func(l config.Log) bool {
		return l.Replaced || (c.id.Role == config.Member && !slices.Contains(l.Members, c.id.Name))
	})
}

// chooseLog returns the log to check, and updates c.party to use it. The first choice is the
// current month's log. If the bank is not a member there, the choice is the bank's next log, or
// else its last one. The result's Members are the banks expected to have streams on that log.
func (c *checker) chooseLog() config.Log {
	logs := c.ownLogs()
	if len(logs) == 0 {
		return config.Log{Name: c.party.Log, Members: c.roster.Names()}
	}
	at := slices.IndexFunc(logs, func(l config.Log) bool { return l.Name == c.party.Log })
	if at < 0 {
		at = slices.IndexFunc(logs, func(l config.Log) bool { return !l.Over(c.now()) })
	}
	if at < 0 {
		at = len(logs) - 1
	}
	c.party = c.party.OnLog(logs[at].Name)
	return logs[at]
}

// isPending reports whether log starts in a future month and does not exist yet. If so, it warns.
func (c *checker) isPending(ctx context.Context, handle *jet.Log, log config.Log) bool {
	if _, current := c.months(); log.From <= current || len(c.party.Logs(c.now())) < 2 {
		return false
	}
	if answers, err := handle.Answers(ctx, log.Members); answers || err != nil {
		return false
	}
	c.warn("log", "run this again when that month has begun",
		"%s is a member from %s, but the log %s does not respond yet", c.id.Name, log.From, log.Name)
	return true
}

// checkLastMonth checks last month's log, unless it was already checked. The next monthly run needs
// that log.
func (c *checker) checkLastMonth(ctx context.Context, handle *jet.Log) {
	last, _ := c.months()
	name, invited := c.party.LogOf(last), c.consortium.Invited(last)
	forgotten, _ := c.party.Forgotten() // checkSessions reports the error
	if name == c.party.Log || invited == nil || forgotten.Has(last) ||
		!slices.Contains(invited.Roster().Names(), c.id.Name) {
		return
	}
	switch answers, err := handle.Sibling(name).Answers(ctx, []string{c.id.Name}); {
	case err != nil:
		c.report("log", readServerLog, err)
	case !answers:
		c.fail("log", createLog, "the log %s for %s does not respond", name, last)
	default:
		c.ok("log", "the log %s for %s responds", name, last)
	}
}

// checkForgotten warns if the rerun of a month is waiting for this bank, but the bank has deleted
// that month with riskprop forget.
func (c *checker) checkForgotten(ctx context.Context, handle *jet.Log) {
	if c.party.Invitation == nil {
		return
	}
	forgotten, _ := c.party.Forgotten() // checkSessions reports the error
	for _, name := range c.party.Invitation.Repeated() {
		terms, err := c.party.Invitation.Terms(name)
		if err != nil || !forgotten.Has(name) {
			continue
		}
		if awaited, err := c.isAwaited(ctx, handle.Sibling(c.party.LogOf(name)), terms); err != nil {
			c.unknown("sessions", "cannot read the repeat of %s: %v", name, err)
		} else if awaited {
			c.warn("sessions", "ask the operator to repeat the month without this bank",
				"the repeat of %s is waiting for %s, which has deleted that month with riskprop forget",
				name, c.id.Name)
		}
	}
}

// isAwaited reports whether the run described by terms is waiting for this bank. It returns false
// if log does not exist, for example because it was retired.
func (c *checker) isAwaited(ctx context.Context, log *jet.Log, terms config.Terms) (bool, error) {
	fold := client.NewMonthReader(terms)
	awaited := func() bool {
		return slices.ContainsFunc(fold.View(c.now().Unix()).Banks,
			func(b month.Bank) bool { return b.Name == c.id.Name && b.Awaited })
	}
	if !awaited() { // the deadline has passed, or the bank is not a member
		return false, nil
	}
	if answers, err := log.Answers(ctx, []string{c.id.Name}); !answers {
		return false, err
	}
	err := fold.Read(ctx, client.Reader(log))
	return awaited(), err
}

// checkSessions checks that the sessions recorded in the bank's files are still on the logs. A lost
// session causes only a warning, since it does not prevent next month's run.
func (c *checker) checkSessions(ctx context.Context, handle *jet.Log) {
	losses, err := audit.Losses(ctx, c.party, c.consortium, handle)
	if err != nil {
		c.unknown("sessions", "cannot compare the bank's sessions with the logs: %v", err)
		return
	}
	for i, loss := range losses {
		remedy := ""
		if i == len(losses)-1 {
			remedy = "keep these files and any exports, tell the auditor, and ask the operator for a newer backup; " +
				"but if this folder was restored from before a riskprop forget, run that command again"
		}
		c.warn("sessions", remedy, "%s", loss)
	}
	if len(losses) == 0 {
		c.ok("sessions", "none of the sessions recorded by %s is missing from its log", c.id.Name)
	}
}
