package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/cmd/riskprop/internal/logspec"
	"riskprop/party/human"
)

// checkStream checks the streams and consumers of the log, which only the operator can see.
func (c *checker) checkStream(ctx context.Context, connection *jet.Conn) {
	p := c.party
	log := logspec.Describe(p, c.consortium)
	log.RetryFor, log.NewQuota = c.timeout, logspec.FirstQuota
	switch err := jet.CheckAccount(ctx, connection, log); {
	case errors.Is(err, jet.ErrLimit):
		c.report("limits", readServerLog, err)
	case err != nil:
		c.unknown("limits", "%v", err)
	default:
		c.ok("limits", "the limits of the NATS account are sufficient")
	}
	states, err := jet.Check(ctx, connection, log)
	var wrong *jet.ConfigError
	switch {
	case errors.Is(err, bus.ErrNone) && len(states) == 0:
		c.fail("log", "if a store was lost, run riskprop log restore; otherwise "+
			"create it with riskprop log create, or correct its name in the configuration",
			"there is no log %s on these servers", p.Log)
		return
	case errors.Is(err, bus.ErrNone), errors.As(err, &wrong):
		c.fail("log", "run riskprop log create: it creates what is missing, and corrects the rest",
			"%s", human.OneLine(err))
		return
	case errors.Is(err, jet.ErrOld):
		c.fail("log", "write the name of a new log into the configurations of all parties, under log", "%v", err)
		return
	case err != nil:
		c.report("log", readServerLog, err)
		return
	}
	for _, s := range states {
		c.checkQuota(s)
	}
	c.checkReplicas(states)
	c.checkStores(ctx, connection, log, states)
	c.checkOrder(ctx, connection, log)
}

// checkStores looks for damaged replicas, for a limited time.
func (c *checker) checkStores(ctx context.Context, connection *jet.Conn, log jet.LogConfig, states []jet.StreamState) {
	ctx, cancel := context.WithTimeout(ctx, 3*c.timeout)
	defer cancel()
	var names []string
	slices.SortFunc(states, func(a, b jet.StreamState) int { return cmp.Compare(a.Bytes, b.Bytes) })
	for _, s := range states {
		names = append(names, s.Name)
	}
	switch err := jet.Verify(ctx, connection, log, names...); {
	case err == nil:
		c.ok("store", "every replica can read all its records; "+
			"only riskprop log check compares them with the signed heads")
	case errors.Is(err, jet.ErrDamaged):
		c.report("store", readServerLog, err)
	case ctx.Err() != nil:
		c.unknown("store", "no damage was found in %v, newest records first; riskprop log check verifies all",
			3*c.timeout)
	default:
		c.unknown("store", "not every replica was verified: %v", err)
	}
}

// checkQuota says how full a stream is.
func (c *checker) checkQuota(s jet.StreamState) {
	if s.AlmostFull() && s.Member == "" {
		c.warn("log", logspec.EnlargeCommon, "%s has used %s of %s: when it is full, all members wait",
			s.Name, human.Size(int64(s.Bytes)), human.Size(s.Quota))
		return
	}
	if s.AlmostFull() {
		c.warn("log", "give each member more room with riskprop log create --quota, or begin a new log",
			"%s has used %.0f %% of its quota of %s: when it is full, %s cannot write",
			s.Name, 100*float64(s.Bytes)/float64(s.Quota), human.Size(s.Quota), s.Member)
		return
	}
	c.ok("log", "%s has the right settings (records: %d, %s, replicas: %d)",
		s.Name, s.Messages, human.Size(int64(s.Bytes)), s.Replicas)
}

// checkReplicas warns if another server must not fail, or be restarted, yet.
func (c *checker) checkReplicas(states []jet.StreamState) {
	behind := 0
	for _, s := range states {
		if s.Behind > 0 {
			behind++
		}
	}
	if behind > 0 {
		c.warn("log",
			"start the server that is missing, see that no firewall is between the servers, "+
				"or wait until it has caught up",
			"%d of %d streams are not on all servers: until they are, no other server may fail", behind, len(states))
	}
}

// checkOrder checks that everybody gets the heads of each member.
func (c *checker) checkOrder(ctx context.Context, connection *jet.Conn, log jet.LogConfig) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	switch err := jet.Settle(ctx, connection, log); {
	case errors.Is(err, jet.ErrIncomplete):
		c.fail("log", "run riskprop log check, which says what is lost", "%v", err)
	case err != nil:
		c.fail("log", "run riskprop log watch, which fixes that within half a minute; with a single server, restart it",
			"the common stream does not take the heads of all members: %v", err)
	default:
		c.ok("log", "the common stream has the heads of all members")
	}
}
