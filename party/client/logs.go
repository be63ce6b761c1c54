package client

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/config"
	"riskprop/party/session"
)

// OpenLogs probes logs and returns handles for those that respond, keyed by name. It reuses the
// given handle's connection. Probing a missing log can take seconds, and on a cluster may fail if
// no other log responds; see [jet.Log.Answers].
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

// FindLog returns the name of the log containing a session that satisfies wanted, or "" if no
// member has started one. It also returns handles for the probed logs that responded, keyed by
// name. expected is the handle for p.Log, and logs lists the candidates, oldest first.
//
// It tries p.Log and then the others, newest first, stopping at a log where a majority of the
// members have started the session. Failing that, it picks the log with the most senders.
func FindLog(ctx context.Context, p *config.Party, known *config.Consortium, expected *jet.Log,
	logs []config.Log, wanted func(session string) bool,
) (name string, answered map[string]*jet.Log, err error) {
	answered = make(map[string]*jet.Log)
	most := 0
	for _, group := range searchOrder(p, logs) {
		open, err := OpenLogs(ctx, expected, group)
		if err != nil {
			return "", nil, err
		}
		if open[p.Log] != nil {
			open[p.Log] = expected // reuse this handle, which may have cached the heads
		}
		maps.Copy(answered, open)
		for _, log := range group {
			if open[log.Name] == nil {
				continue
			}
			senders, err := countSenders(ctx, open[log.Name], wanted)
			if err != nil {
				return "", nil, err
			}
			if 2*senders > len(cmp.Or(known.Invited(log.Until), known).Members) {
				return log.Name, answered, nil
			}
			if senders > most {
				name, most = log.Name, senders
			}
		}
	}
	return name, answered, nil
}

// searchOrder splits logs into two batches. The first holds p.Log, and the second holds the rest,
// newest first. Probing a missing log can take seconds, so the caller skips the second batch if it
// can. If p.Log is retired (its heads are saved locally), other retired logs are omitted.
func searchOrder(p *config.Party, logs []config.Log) [][]config.Log {
	isRetired := func(name string) bool {
		saved, _ := p.HasHeads(name) // on error, treat the log as still in use
		return saved
	}
	var first, others []config.Log
	skipRetired := isRetired(p.Log)
	for _, log := range slices.Backward(logs) {
		if log.Name == p.Log {
			first = append(first, log)
		} else if !skipRetired || !isRetired(log.Name) {
			others = append(others, log)
		}
	}
	return [][]config.Log{first, others}
}

// countSenders returns the number of members with a first-round head in a session that satisfies
// wanted. It checks only subjects; signatures are verified later, when the session is read.
func countSenders(ctx context.Context, log bus.Log, wanted func(session string) bool) (int, error) {
	senders := make(map[string]bool)
	err := session.Catalogue{Log: log}.Each(ctx, func(e session.Entry) error {
		if wanted(e.Slot.Session) {
			senders[e.Slot.From] = true
		}
		return nil
	})
	return len(senders), err
}
