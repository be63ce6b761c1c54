package workers

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/micro"

	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/internal/job"
)

// Find returns the names of the available workers, and checks that one of them can compute a test
// job.
func Find(ctx context.Context, c config.Workers, name string, hooks client.Hooks) ([]string, error) {
	nc, err := dial(c, name, hooks)
	if err != nil {
		return nil, err
	}
	defer nc.Close()
	names, err := nc.ping(ctx)
	if err == nil && len(names) > 0 {
		p := newPool(ctx, 1, hooks)
		defer p.Close()
		_, _, err = p.ask(nc, job.Probe())
	}
	if err := nc.denied(); err != nil {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("a test job for the workers failed: %w", err)
	}
	return names, nil
}

// ping returns the names of the workers that answer within half a second.
func (c *conn) ping(ctx context.Context) (names []string, err error) {
	replies, err := c.SubscribeSync(c.NewInbox())
	if err != nil {
		return nil, err
	}
	to, err := micro.ControlSubject(micro.PingVerb, service, "")
	if err != nil {
		return nil, err
	}
	if err := c.PublishRequest(to, replies.Subject, nil); err != nil {
		return nil, err
	}
	window, cancel := context.WithTimeout(ctx, 500*time.Millisecond)
	defer cancel()
	for {
		reply, err := replies.NextMsgWithContext(window)
		if err != nil {
			slices.Sort(names)
			return names, context.Cause(ctx)
		}
		var ping micro.Ping
		if json.Unmarshal(reply.Data, &ping) == nil {
			names = append(names, printable(ping.Metadata[nameHeader]))
		}
	}
}
