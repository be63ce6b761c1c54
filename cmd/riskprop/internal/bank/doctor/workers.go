package doctor

import (
	"context"
	"strings"

	"riskprop/party/riskprop"
)

// checkWorkers checks the way to the workers, if the party has any.
func (c *checker) checkWorkers(ctx context.Context) {
	if c.party.Workers == nil {
		return
	}
	names, err := riskprop.FindWorkers(ctx, *c.party.Workers, riskprop.Hooks{Logger: c.logger})
	switch {
	case err != nil:
		c.fail("workers", "correct the section workers or its server: until then the party computes everything itself",
			"%v", err)
	case len(names) == 0:
		c.warn("workers", "start riskprop worker: until one joins, the party computes everything itself",
			"the workers' server admits the party, and no worker is running")
	default:
		c.ok("workers", "%d running, and a test job was right: %s", len(names), strings.Join(names, ", "))
	}
}
