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
	"riskprop/schema"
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

// FindLog returns the name of the log that has a wanted session, or "" if no member has begun one.
// It also returns handles on the logs that it has asked and that answered, by name. expected is the
// handle of p.Log, and logs are the candidates, oldest first.
//
// It tries p.Log and then the others, newest first, until a majority of a log's members have begun
// the session there. Failing that, the log with the most senders wins. It is exported for
// riskprop's own commands.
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
			open[p.Log] = expected // which may have cached the heads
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

// searchOrder puts p.Log in a group of its own, since asking a missing log can take seconds. If the
// party has saved the heads of p.Log, it also skips the other logs whose heads it has saved.
func searchOrder(p *config.Party, logs []config.Log) [][]config.Log {
	isRetired := func(name string) bool {
		saved, _ := p.HasHeads(name) // after an error, the log is asked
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

// countSenders returns how many members have a first head in a wanted session. It goes by the
// subjects, since whoever then reads the session verifies the heads.
func countSenders(ctx context.Context, log bus.Log, wanted func(session string) bool) (int, error) {
	senders := make(map[string]bool)
	err := bus.ReadAll(ctx, log, 0, schema.FirstHeads, func(r bus.Record) error {
		if slot, err := schema.ParseSubject(r.Subject); err == nil && wanted(slot.Session) {
			senders[slot.From] = true
		}
		return nil
	})
	return len(senders), err
}
