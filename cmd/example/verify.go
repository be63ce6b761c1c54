package main

import (
	"context"
	"log"

	"github.com/nats-io/nats.go"

	"riskprop/party/riskprop"
)

// verify replays the session from the log. It checks everyone's signatures and proofs, and that the
// named player's messages follow from its records.
func verify(ctx context.Context, nc *nats.Conn, name string, o options) error {
	session, err := parameters.Session(o.session, 1)
	if err != nil {
		return err
	}
	report, err := riskprop.Audit(ctx, riskprop.AuditOptions{
		Conn: nc, Party: configOf(name, o), Agreed: session,
		As: name, ReadData: records[name].Read, // omit these two to verify only the public records
	})
	if err != nil {
		return err // wraps riskprop.ErrRefuted if verification failed
	}
	for _, s := range report.Sessions {
		log.Printf("Verified the log of %s and the side of %s. State: %s.", s.Session, name, s.State)
	}
	return nil
}
