package riskprop

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/schema"
)

// minQuota is the smallest quota in bytes, matching "riskprop log create".
const minQuota = 10_000_000

// CreateLog creates the streams and consumers of a consortium's log in nc's NATS account. One party
// calls it once, and the log then serves any number of sessions. On a cluster, the log has three
// replicas. If name is empty, the log is named "RISK". The quota is the number of bytes that each
// member may store, which the servers reserve; 0 means no limit. As with [Party.Conn], nc is left
// open and unchanged.
//
// If the consortium already has this log, CreateLog leaves it unchanged, including its quota.
// CreateLog fails if the log belongs to another consortium. To change or repair a log that has
// records, or to create an invitation's logs, use "riskprop log create".
func CreateLog(ctx context.Context, nc *nats.Conn, c *config.Consortium, name string, quota int64) error {
	name = cmp.Or(name, config.DefaultLog)
	switch {
	case nc == nil || c == nil || c.Roster() == nil:
		return errors.New("a log needs a connection, and a consortium from config.NewConsortium")
	case c.Invitation != nil:
		return errors.New("an invitation names its own logs: create them with riskprop log create")
	case len(name) > schema.MaxName || schema.ValidateSession(name) != nil:
		return fmt.Errorf("invalid log name %.40q: use up to %d letters, digits, - or _", name, schema.MaxName)
	case quota != 0 && quota < minQuota:
		return fmt.Errorf("the quota must be 0 or at least %d bytes, got %d", minQuota, quota)
	}
	log := jet.LogConfig{
		Name: name, Members: c.Roster().Names(), NewQuota: quota, Owner: client.Owner(c), Borrowed: true,
	}
	if c.Auditor != nil {
		log.Auditors = []string{c.Auditor.Name}
	}
	return withCause(ctx, createLog(ctx, nc, log))
}

func createLog(ctx context.Context, nc *nats.Conn, log jet.LogConfig) error {
	handle, err := jet.New(ctx, nc, jet.Config{
		Stream: log.Name, Party: "operator", Operator: true, Owner: log.Owner, Borrowed: true,
	})
	if err != nil {
		return err
	}
	if err := handle.CheckOwner(ctx); err != nil {
		return err
	}
	streams, err := jet.Check(ctx, nc, log)
	if !errors.Is(err, bus.ErrNone) {
		return err
	}
	// Recreating a lost stream would hide the loss of its records.
	if slices.ContainsFunc(streams, func(s jet.StreamState) bool { return s.Messages > 0 }) {
		return fmt.Errorf("the log %s has records, but a stream or consumer is missing: "+
			"run riskprop log create, or choose another name", log.Name)
	}
	log.Quota = log.NewQuota // also apply the quota to streams left by a failed call
	return jet.Prepare(ctx, nc, log)
}
