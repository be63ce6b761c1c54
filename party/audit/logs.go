package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"riskprop/bus"
	"riskprop/bus/jet"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/schema"
)

func liveSource(p *config.Party, known *config.Consortium, log *jet.Log, name string) *source {
	return &source{name: "the log " + name, logName: name, reader: p.Name, consortium: known, known: known,
		compared: true, live: log, log: client.Reader(log), outage: log.Outage}
}

// readableLogs returns the logs of the invitation, but for a bank only those that it is a member of.
func readableLogs(p *config.Party, now time.Time) []config.Log {
	logs := p.Logs(now)
	own := slices.DeleteFunc(slices.Clone(logs), func(l config.Log) bool { return !slices.Contains(l.Members, p.Name) })
	if len(own) == 0 {
		return logs
	}
	return own
}

// openLogs returns those of some logs that answer, in the same order.
func openLogs(ctx context.Context, p *config.Party, connected *source, logs []config.Log) ([]*source, error) {
	open, err := client.OpenLogs(ctx, connected.live, logs)
	var sources []*source
	for _, log := range logs {
		if open[log.Name] == nil {
			continue
		}
		s := liveSource(p, connected.known, open[log.Name], log.Name)
		if log.Name == connected.logName { // its handle may have cached the heads
			s = connected
		}
		s.consortium = cmp.Or(s.known.Invited(log.Until), s.known) // later members have no streams there
		sources = append(sources, s)
	}
	return sources, err
}

func hasSavedHeads(p *config.Party, log string) bool {
	saved, _ := p.HasHeads(log) // in case of doubt, the log is looked for
	return saved
}

// monthOf returns the month in a session's id, or "".
func monthOf(id string) string { return config.Month(schema.PropagateManifest{Session: id}) }

// wantedMonth returns the month that the options name or imply, or "".
func (a *audit) wantedMonth() string {
	if a.Agreed != nil {
		manifest, _ := a.Agreed.Propagation() // a key generation has no month
		return config.Month(manifest)
	}
	return cmp.Or(a.Month, monthOf(a.Session))
}

// findLog returns the log that has a.Session or a.Month. It reads the others only if no majority has
// begun such a session on the month's own.
func (a *audit) findLog(ctx context.Context, p *config.Party, own *source) (*source, error) {
	logs := readableLogs(p, a.now())
	if len(p.Logs(a.now())) < 2 || a.Session+a.Month == "" || a.Follow && a.wantedMonth() != "" {
		return own, nil
	}
	var first, others []config.Log
	retired := hasSavedHeads(p, own.logName)
	for _, log := range slices.Backward(logs) {
		if log.Name == own.logName {
			first = append(first, log)
		} else if !retired || !hasSavedHeads(p, log.Name) {
			others = append(others, log)
		}
	}
	if invited := own.known.Invited(a.wantedMonth()); first == nil && invited != nil { // a future month
		if _, listed := invited.Find(p.Name); listed {
			first = append(first, config.Log{Name: own.logName, Members: invited.Roster().Names()})
		}
	}
	var best *source
	most, unread := 0, len(logs)
	for _, group := range [][]config.Log{first, others} {
		sources, err := openLogs(ctx, p, own, group)
		if err != nil {
			return nil, err
		}
		unread -= len(sources)
		for _, s := range sources {
			senders, err := a.countSenders(ctx, s)
			if err != nil || 2*senders > len(s.consortium.Members) {
				return s, err
			}
			if senders > most || s == own {
				best, most = s, senders
			}
		}
	}
	switch {
	case most == 0 && unread > 0 && a.wantedMonth() == "" && !a.Follow:
		return nil, fmt.Errorf("no live log has a session %q, and %d of the invitation's logs were retired or "+
			"do not answer: riskprop audit sessions also lists the sessions in saved heads", a.Session, unread)
	case best != nil:
		return best, nil
	case first == nil:
		return nil, fmt.Errorf("%s is not a member of %s: ask the auditor for an export", p.Name, own.name)
	case retired:
		return nil, fmt.Errorf("%s was retired: audit an exported file, or see its saved heads (%s) "+
			"with riskprop audit sessions", own.name, p.HeadsFile(own.logName))
	}
	return nil, fmt.Errorf("%s does not answer, so it was retired, lost or never created: "+
		"audit an exported file, or ask the operator", own.name)
}

// countSenders returns how many banks have begun a.Session or an attempt at a.Month. It goes by
// subjects, since the audit that follows verifies the heads.
func (a *audit) countSenders(ctx context.Context, s *source) (int, error) {
	senders := make(map[string]bool)
	err := bus.ReadAll(ctx, s.log, 0, schema.FirstHeads, func(r bus.Record) error {
		slot, err := schema.ParseSubject(r.Subject)
		ofMonth := a.Month != "" && strings.Contains(slot.Session, a.Month)
		if err == nil && (slot.Session == a.Session || ofMonth && len(client.TermsOf(s.known, slot.Session)) > 0) {
			senders[slot.From] = true
		}
		return nil
	})
	return len(senders), err
}
