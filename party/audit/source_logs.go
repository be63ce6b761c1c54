package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"riskprop/bus/jet"
	"riskprop/party/audit/internal/register"
	"riskprop/party/bank/store"
	"riskprop/party/client"
	"riskprop/party/config"
)

func liveSource(p *config.Party, known *config.Consortium, log *jet.Log, name string) *source {
	return &source{name: "the log " + name, logName: name, reader: p.Name, consortium: known, known: known,
		compared: true, live: log, log: client.Reader(log), outage: log.Outage}
}

// openLogs returns a source for each log that responds, preserving their order.
func openLogs(ctx context.Context, p *config.Party, connected *source, logs []config.Log) ([]*source, error) {
	open, err := client.OpenLogs(ctx, connected.live, logs)
	return liveSources(p, connected, logs, open), err
}

// liveSources returns a source for each log whose name is a key in open.
func liveSources(p *config.Party, connected *source, logs []config.Log, open map[string]*jet.Log) []*source {
	var sources []*source
	for _, log := range logs {
		if open[log.Name] == nil {
			continue
		}
		s := liveSource(p, connected.known, open[log.Name], log.Name)
		if log.Name == connected.logName { // reuse the existing handle, which may have cached the heads
			s = connected
		}
		// Use the consortium of the log's last month. Members that joined later have no streams on
		// this log.
		s.consortium = cmp.Or(s.known.Invited(log.Until), s.known)
		sources = append(sources, s)
	}
	return sources
}

func hasSavedHeads(p *config.Party, log string) bool {
	saved, _ := p.HasHeads(log) // on error, assume that the log has not been retired
	return saved
}

// wantedMonth returns the month that the options name or imply, or "".
func (a *audit) wantedMonth(p *config.Party) string {
	if a.Agreed != nil {
		manifest, _ := a.Agreed.Propagation() // a key generation has no month
		return store.SessionMonth(manifest)
	}
	return cmp.Or(a.Month, p.Invitation.MonthOf(a.Session))
}

// findLog returns the log that contains the session selected by a.Session or a.Month. It defaults
// to expected, the log on which the invitation schedules that session.
func (a *audit) findLog(ctx context.Context, p *config.Party, expected *source) (*source, error) {
	if len(p.Logs(a.now())) < 2 || a.Session+a.Month == "" || (a.Follow && a.wantedMonth(p) != "") {
		return expected, nil
	}
	logs := register.ReadableLogs(p, a.now())
	candidates := logs
	isMember := slices.ContainsFunc(logs, func(l config.Log) bool { return l.Name == expected.logName })
	// The party may be invited for a future month, whose log ReadableLogs does not return yet.
	if invited := expected.known.Invited(a.wantedMonth(p)); !isMember && invited != nil {
		_, isMember = invited.Find(p.Name)
		if isMember {
			candidates = append(candidates, config.Log{Name: expected.logName, Members: invited.Roster().Names()})
		}
	}
	wanted := func(id string) bool {
		ofMonth := a.Month != "" && strings.Contains(id, a.Month)
		return id == a.Session || (ofMonth && len(client.TermsOf(expected.known, id)) > 0)
	}
	name, answered, err := client.FindLog(ctx, p, expected.known, expected.live, candidates, wanted)
	if err != nil {
		return nil, err
	}
	sources := liveSources(p, expected, candidates, answered)
	found := slices.IndexFunc(sources, func(s *source) bool { return s.logName == cmp.Or(name, expected.logName) })
	unread := len(logs) - len(answered)
	switch {
	case name == "" && unread > 0 && a.wantedMonth(p) == "" && !a.Follow:
		return nil, fmt.Errorf("no live log has a session %q, and %d of the invitation's logs were retired or do not "+
			"respond: riskprop audit sessions also lists the sessions in saved heads", a.Session, unread)
	case found >= 0:
		return sources[found], nil
	case !isMember:
		return nil, fmt.Errorf("%s is not a member of %s: ask the auditor for an export", p.Name, expected.name)
	case hasSavedHeads(p, expected.logName):
		return nil, fmt.Errorf("%s was retired: audit an exported file, or see its saved heads (%s) "+
			"with riskprop audit sessions", expected.name, p.Store().HeadsFile(expected.logName))
	}
	return nil, fmt.Errorf("%s does not respond (it was retired, lost or never created): audit an exported file, "+
		"or ask the operator", expected.name)
}

// liveLogs returns the logs that respond, after checking that none is lagging. readable names all
// the logs that the party may read.
func (a *audit) liveLogs(ctx context.Context) (sources []*source, readable []string, err error) {
	if a.client == nil {
		return a.sources.list, nil, nil
	}
	p := a.client.Config
	logs := register.ReadableLogs(p, a.now())
	readable = []string{p.Log}
	sources = a.sources.list
	if len(p.Logs(a.now())) > 1 || (logs != nil && a.Evidence != nil) {
		readable = nil
		sources, err = openLogs(ctx, p, a.sources.first(), logs)
		if err != nil {
			return nil, nil, err
		}
	}
	for _, log := range logs {
		readable = append(readable, log.Name)
	}
	for _, s := range sources {
		a.client.Consortium = s.consortium
		if err := a.client.CheckLag(ctx, s.live, a.IgnoreLag, client.AnySession); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return sources, readable, nil
}
