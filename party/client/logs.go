package client

import (
	"context"
	"sync"

	"riskprop/bus/jet"
	"riskprop/party/config"
)

// OpenLogs returns handles on the logs that answer, by name. They share the connection of any other
// handle. A missing log can take seconds, and is an error on a cluster if no other answers: see
// [jet.Log.Answers].
func OpenLogs(ctx context.Context, connected *jet.Log, logs []config.Log) (map[string]*jet.Log, error) {
	answers, errs := make([]bool, len(logs)), make([]error, len(logs))
	var running sync.WaitGroup
	for i, log := range logs {
		running.Go(func() { answers[i], errs[i] = connected.Sibling(log.Name).Answers(ctx, log.Members) })
	}
	running.Wait()
	open := make(map[string]*jet.Log)
	for i, log := range logs {
		if errs[i] != nil {
			return nil, errs[i]
		}
		if answers[i] {
			open[log.Name] = connected.Sibling(log.Name)
		}
	}
	return open, nil
}
