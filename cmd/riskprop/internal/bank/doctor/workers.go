package doctor

import (
	"context"
	"strings"

	"riskprop/party/riskprop"
)

// checkWorkers checks that the party's workers, if configured, are reachable.
func (c *checker) checkWorkers(ctx context.Context) {
	if c.party.Workers == nil {
		return
	}
	names, err := riskprop.FindWorkers(ctx, *c.party.Workers, riskprop.Hooks{Logger: c.logger})
	switch {
	case err != nil:
		c.fail("workers", "check the workers setting and its server; until then the party computes locally",
			"%v", err)
	case len(names) == 0:
		c.warn("workers", "start riskprop worker; until then the party computes locally",
			"connected to the workers' server, but no worker is running")
	default:
		c.ok("workers", "%d running, test job passed: %s", len(names), strings.Join(names, ", "))
	}
}
