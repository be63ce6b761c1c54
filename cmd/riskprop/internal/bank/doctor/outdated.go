package doctor

import (
	"cmp"
	"context"
	"slices"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/client"
	"riskprop/party/config"
)

// checkVersions reports a session file or a month that can no longer start. If the log is readable,
// the open months come first, because the step for the oldest also upgrades the later ones.
func (c *checker) checkVersions(ctx context.Context, readable bool) {
	path := cmp.Or(c.session, c.party.Session)
	session, err := config.LoadSession(path)
	if err != nil && path != "" {
		c.unknown("version", "cannot check the session file: %v", err)
	} else if err == nil && !session.CanStart() {
		c.warn("version", "take this step only if riskprop status names it too: "+
			"riskprop party still finishes a session in which all banks have sent scores", "%s", session.Notice())
	}
	v := c.party.Invitation
	if v == nil {
		return
	}
	last, _ := c.months()
	failed := c.Failed
	if readable && slices.ContainsFunc(v.History(last), config.Terms.Outdated) {
		if err := c.checkOpenMonths(ctx); err != nil {
			c.unknown("version", "cannot read the open months: %v", err)
		}
	}
	if cause, remedy := client.UpgradeNotice(v, c.now()); cause != "" && c.Failed == failed {
		c.fail("version", remedy, "%s", cause)
	}
}

// checkOpenMonths reports the months that are due, but can no longer start.
func (c *checker) checkOpenMonths(ctx context.Context) error {
	log, done, err := client.Dial(ctx, c.party, c.id, c.logger)
	if err != nil {
		return err
	}
	defer done()
	boards := monitor.NewBoards(log, c.party.Log)
	defer boards.Close()
	all, err := boards.Read(ctx, c.party, c.party.Invitation, c.now())
	for _, m := range all.Months {
		if m.Outdated {
			c.fail("version", m.Action, "%s has a version that can no longer start", m.Month)
		}
	}
	return err
}
