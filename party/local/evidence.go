package local

import (
	"context"
	"crypto/rand"

	"riskprop/party/config"
	"riskprop/party/internal/evidence"
)

// auditorName is the name under which WriteEvidence reads the log. This auditor cannot decrypt the
// members' private messages.
const auditorName = "demo-auditor"

// WriteEvidence writes the successfully completed propagations to a new file at path, as an
// auditor would export them.
func (c *Consortium) WriteEvidence(ctx context.Context, path string) error {
	operator, err := config.NewIdentity("demo-operator", config.Operator, rand.Reader)
	if err != nil {
		return err
	}
	consortium, err := config.NewConsortium(append(c.publics, operator.Public()), 0)
	if err != nil {
		return err
	}
	log, err := c.open(ctx, auditorName)
	if err != nil {
		return err
	}
	reader := evidence.Reader{Log: log, Name: auditorName}
	return evidence.Write(ctx, path, consortium, reader, c.sessions, func(int64) {})
}
