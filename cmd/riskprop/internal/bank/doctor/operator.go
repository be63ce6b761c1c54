package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/human"
	"riskprop/party/logspec"
)

// checkStreams checks the logs' streams and consumers, which only the operator can inspect.
func (c *checker) checkStreams(ctx context.Context, connection *jet.Conn) {
	p := c.party
	var plan []logspec.Log
	owner := client.Owner(c.consortium)
	handle, err := jet.New(ctx, connection,
		jet.Config{Stream: p.Log, Party: p.Name, Operator: true, Owner: owner, RetryFor: c.timeout})
	if err == nil {
		plan, err = logspec.NewPlanner(handle).Plan(ctx, p, c.consortium, time.Now())
	}
	if err != nil {
		c.report("log", readServerLog, err)
		return
	}
	for i := range plan {
		plan[i].RetryFor = c.timeout
		plan[i].Owner = owner
	}
	c.checkLimits(ctx, connection, plan)
	var skipped []string
	for _, log := range plan {
		switch {
		case log.State == logspec.Skipped:
			skipped = append(skipped, log.Name)
		case log.State == logspec.Retired && log.Name == p.Log:
			c.fail("log", "use another log", "the log %s was retired, according to %s",
				log.Name, p.Store().HeadsFile(log.Name))
		case log.Live() && log.Clash != nil:
			c.report("log", readServerLog, log.Clash)
		case log.Live() && !c.checkOwner(ctx, handle.Sibling(log.Name)):
		case log.State == logspec.Due && log.Ahead && log.Stored == nil:
			c.warn("log", createOrWatch, "the log %s will be needed but does not exist yet", log.Name)
		case log.Live():
			c.checkLive(ctx, connection, log)
		}
	}
	if skipped != nil {
		c.warn("log", logspec.RestoreSkipped,
			"logs that are neither on the servers nor retired: %s", human.List(skipped))
	}
}

const createOrWatch = "run riskprop log create, or keep riskprop log watch running"

// checkLimits checks that the NATS account's limits suffice for each currently required log.
func (c *checker) checkLimits(ctx context.Context, connection *jet.Conn, plan []logspec.Log) {
	var err error
	for _, log := range plan {
		if log.State == logspec.Due && err == nil {
			err = jet.CheckAccount(ctx, connection, log.LogConfig)
		}
	}
	switch {
	case errors.Is(err, jet.ErrLimit):
		c.report("limits", readServerLog, err)
	case err != nil:
		c.unknown("limits", "%v", err)
	default:
		c.ok("limits", "the limits of the NATS account are sufficient")
	}
}

// checkLive checks the streams of a log that exists or should exist. If the log expects no more
// runs ([logspec.Finished]), checkLive does not verify the stored records; riskprop log check does
// that.
func (c *checker) checkLive(ctx context.Context, connection *jet.Conn, planned logspec.Log) {
	log := planned.LogConfig
	states, err := jet.Check(ctx, connection, log)
	var wrong *jet.ConfigError
	switch {
	case errors.Is(err, bus.ErrNone) && len(states) == 0:
		c.fail("log", "if a store was lost, run riskprop log restore; otherwise "+
			"create it with riskprop log create, or correct its name in the configuration",
			"there is no log %s on these servers", log.Name)
		return
	case errors.Is(err, bus.ErrNone), errors.As(err, &wrong):
		c.fail("log", "run riskprop log create: it creates what is missing, and corrects the rest",
			"%s", human.OneLine(err))
		return
	case errors.Is(err, jet.ErrOld):
		c.fail("log", "set log to a new name in every party's configuration", "%v", err)
		return
	case err != nil:
		c.report("log", readServerLog, err)
		return
	}
	if planned.State == logspec.Finished {
		c.checkFinished(planned, states)
		return
	}
	if planned.Shrunk() {
		c.fail("log", createOrWatch, "the log %s has an open month again, but its quota has not been restored",
			log.Name)
	}
	for _, s := range states {
		c.checkQuota(s)
	}
	c.checkReplicas(states)
	c.checkStores(ctx, connection, log, states)
	c.checkCommonStream(ctx, connection, log)
}

func (c *checker) checkFinished(log logspec.Log, states []jet.StreamState) {
	if slices.ContainsFunc(states, jet.StreamState.Reserves) {
		c.warn("log", createOrWatch, "the log %s is finished but still reserves its whole quota", log.Name)
	} else {
		c.ok("log", "the log %s is finished and configured correctly (%s)", log.Name, human.Size(log.Stored.Bytes))
	}
	c.checkReplicas(states)
}

// checkStores looks for damaged replicas. It stops after three times c.timeout.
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
		c.unknown("store", "no damage was found in %v, newest records first; riskprop log check verifies all records",
			3*c.timeout)
	default:
		c.unknown("store", "not every replica was verified: %v", err)
	}
}

// checkQuota reports a stream's usage and warns if it is almost full.
func (c *checker) checkQuota(s jet.StreamState) {
	if s.AlmostFull() && s.Member == "" {
		c.warn("log", logspec.EnlargeCommon, "%s has used %s of %s: when it is full, all members are blocked",
			s.Name, human.Size(int64(s.Bytes)), human.Size(s.Quota))
		return
	}
	if s.AlmostFull() {
		c.warn("log", "raise the quota with riskprop log create --quota, or start a new log",
			"%s has used %.0f %% of its quota of %s: when it is full, %s cannot write",
			s.Name, 100*float64(s.Bytes)/float64(s.Quota), human.Size(s.Quota), s.Member)
		return
	}
	c.ok("log", "%s is configured correctly (records: %d, %s, replicas: %d)",
		s.Name, s.Messages, human.Size(int64(s.Bytes)), s.Replicas)
}

// checkReplicas warns if any replica is behind, which makes it unsafe to lose or restart another
// server.
func (c *checker) checkReplicas(states []jet.StreamState) {
	behind := 0
	for _, s := range states {
		if s.Behind > 0 {
			behind++
		}
	}
	if behind > 0 {
		c.warn("log",
			"start the missing server, check for firewalls between the servers, or wait for it to catch up",
			"%d of %d streams are not fully replicated: keep all other servers running until they are",
			behind, len(states))
	}
}

// checkCommonStream checks that every member's heads reach the common stream, which all parties
// read.
func (c *checker) checkCommonStream(ctx context.Context, connection *jet.Conn, log jet.LogConfig) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	switch err := jet.Settle(ctx, connection, log); {
	case errors.Is(err, jet.ErrIncomplete):
		c.fail("log", "run riskprop log check, which reports what was lost", "%v", err)
	case err != nil:
		c.fail("log", "run riskprop log watch, which fixes that within half a minute; with a single server, restart it",
			"the common stream is not receiving the heads of all members: %v", err)
	default:
		c.ok("log", "the common stream has the heads of all members")
	}
}
