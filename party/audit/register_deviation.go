package audit

import (
	"cmp"
	"context"
	"slices"

	"riskprop/party/audit/internal/register"
	"riskprop/party/bank/store"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// addDeviations compares the audited sessions with the invitation and with other sessions of the
// same months. It records any deviations. The other sessions are not replayed, because the log's
// votes and month events show whether a session counts towards max_runs.
func (a *audit) addDeviations(ctx context.Context, audited []*Session) error {
	known := a.sources.first().known
	if known == nil || known.Invitation == nil {
		return nil
	}
	v := register.NewSurvey(known)
	others, err := a.otherLogs(ctx, v.History(store.SessionMonth(audited[len(audited)-1].manifest)))
	for _, s := range slices.Concat(a.sources.list, others) {
		err = cmp.Or(err, v.Add(ctx, s.forRegister()))
	}
	for _, s := range audited {
		if err == nil && s.Protocol == schema.Propagate {
			err = s.annotate(ctx, v)
		}
	}
	return err
}

// otherLogs opens the logs named in history, which holds one month's terms from each edition of the
// invitation. It skips the audited log, logs that the party may not read, and logs already archived
// by [SaveHeads]. It returns nil when auditing files.
func (a *audit) otherLogs(ctx context.Context, history []config.Terms) ([]*source, error) {
	own := a.sources.first()
	if own.live == nil {
		return nil, nil
	}
	logs := slices.DeleteFunc(register.ReadableLogs(a.client.Config, a.now()), func(l config.Log) bool {
		usesLog := func(t config.Terms) bool { return t.Excerpt().Log == l.Name }
		return l.Name == own.logName || !slices.ContainsFunc(history, usesLog) || hasSavedHeads(a.client.Config, l.Name)
	})
	return openLogs(ctx, a.client.Config, own, logs)
}

// annotate compares s, which must be a propagation, with the invitation and with the other sessions
// of its month. It sets s.Deviations and s.OtherRuns.
func (s *Session) annotate(ctx context.Context, v *register.Survey) error {
	c, err := v.Compare(ctx, s.summary(), store.SessionMonth(s.manifest))
	if err != nil {
		return err
	}
	s.Deviations, s.OtherRuns = c.Deviations, c.OtherRuns
	if c.Notes != nil && s.doubts == nil {
		s.doubts.addf("%s: %s.", s.Session, c.Notes[0])
	}
	return nil
}

// deviations returns the messages about deviations and additional runs that are shown with the
// verdict.
func (r *Report) deviations() (list texts) {
	for _, s := range r.Sessions {
		for _, text := range s.Deviations {
			list.addf("Deviation in %s: %s.", s.Session, text)
		}
		if s.OtherRuns != nil {
			list.addf("Further runs of %s besides %s: %s. Each can release scores of its own.",
				store.SessionMonth(s.manifest), s.Session, human.Shorten(s.OtherRuns))
		}
	}
	return list
}
