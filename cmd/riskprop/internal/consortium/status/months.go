package status

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"riskprop/cmd/riskprop/internal/engine/monitor"
	"riskprop/party/client"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/logspec"
	"riskprop/party/month"
	"riskprop/party/session"
)

// pollInterval is how often --watch refreshes the status of the monthly runs.
const pollInterval = 3 * time.Second

// showMonths shows the status of the previous month and of any month whose run is still pending.
// With --watch, it keeps updating until ctx is done.
func (r *run) showMonths(ctx context.Context) error {
	boards := monitor.NewBoards(r.live.Load(), r.client.Config.Log)
	defer boards.Close()
	all, err := r.readBoards(ctx, boards)
	if err != nil {
		return err
	}
	incomplete := r.checkLogs(ctx, boards, all)
	err = r.showBoards(ctx, boards) // reads the logs again, since records may have arrived during checkLogs
	if err != nil || !r.Watch {
		return cmp.Or(err, incomplete)
	}
	for r.pause(ctx) == nil {
		if err := r.showBoards(ctx, boards); err != nil && ctx.Err() == nil {
			r.screen.Update("Cannot read the months: " + human.OneLine(err) + "\n")
		}
	}
	return nil
}

// reloadInvitation rereads the configuration into r.party and returns its invitation.
func (r *run) reloadInvitation() (*config.Invitation, error) {
	p, invitation, err := monitor.Invitation(r.Config)
	if err != nil {
		return nil, err
	}
	if p.Log != r.party.Log && !logspec.Several(p, r.screen.Now()) {
		return nil, fmt.Errorf("%s now uses the log %s: restart this command", r.Config, p.Log)
	}
	r.party = p
	return invitation, nil
}

func (r *run) readBoards(ctx context.Context, boards *monitor.Boards) (monitor.Overview, error) {
	invitation, err := r.reloadInvitation()
	if err != nil {
		return monitor.Overview{}, err
	}
	r.useLog(boards.Log(r.party.Log)) // make r.outage report on the current log
	return boards.Read(ctx, r.party, invitation, r.screen.Now())
}

func (r *run) showBoards(ctx context.Context, boards *monitor.Boards) error {
	all, err := r.readBoards(ctx, boards)
	if err != nil {
		return err
	}
	cache := make(map[string]session.Consents)
	for i, m := range all.Months {
		log := client.Reader(boards.Log(r.party.LogOf(m.Month)))
		if all.Months[i].View, err = r.withForgotten(ctx, log, m.View, cache); err != nil {
			return err
		}
	}
	switch {
	case r.JSON:
		err = r.screen.UI.JSON(all)
	case r.Watch:
		r.screen.Update(overview(all))
	default:
		r.screen.UI.Text(overview(all))
	}
	return cmp.Or(err, r.writeMetrics(all.Months))
}

// writeMetrics writes the months' metrics to the configured metrics folder if the party is the
// auditor. The other roles' services already export these series, and node_exporter rejects
// duplicates.
func (r *run) writeMetrics(months []monitor.Month) error {
	p := r.client.Config
	if p.MetricsFolder == "" || r.client.Identity.Role != config.Auditor {
		return nil
	}
	registry := prometheus.NewRegistry()
	registry.MustRegister(monitor.Months(p.Name, func() []month.View { return monitor.Views(months) }))
	path := filepath.Join(p.MetricsFolder, "riskprop-"+p.Name+"-months.prom")
	if err := prometheus.WriteToTextfile(path, registry); err != nil {
		return fmt.Errorf("cannot write metrics: %w: check metrics_folder in %s", err, r.Config)
	}
	return nil
}

// showMonth shows a month and its current attempt. With --watch, it follows successive attempts
// until the last one ends.
func (r *run) showMonth(ctx context.Context, terms config.Terms) error {
	if err := r.useMonth(ctx, terms.Month); err != nil {
		return err
	}
	reader := client.NewMonthReader(terms)
	for followed := ""; ; {
		if err := reader.Read(ctx, r.log); err != nil {
			return err
		}
		v, err := r.withForgotten(ctx, r.log, reader.View(r.screen.Now().Unix()), make(map[string]session.Consents))
		if err != nil {
			return err
		}
		r.month = &v
		pending := func(b month.Bank) bool {
			return b.Standing != month.Absent && reader.Seat(v.Session, b.Name).Heads == 0
		}
		switch {
		case !r.Watch:
			return r.showNamed(ctx, v.Session, terms.Session.Renamed(v.Session))
		case v.Session == followed:
			return nil
		case !slices.ContainsFunc(v.Banks, pending):
			if err := r.showNamed(ctx, v.Session, terms.Session.Renamed(v.Session)); err != nil {
				return err
			}
			followed = v.Session
			continue
		}
		r.screen.Update(monthText(v, true))
		if v.Phase != month.PhaseWaiting {
			return nil
		}
		if err := r.pause(ctx); err != nil {
			return err
		}
		latest, err := r.terms(terms.Month)
		if err != nil {
			return err
		}
		if latest != nil && latest.Month == terms.Month && latest.Edition != terms.Edition {
			return r.showMonth(ctx, *latest)
		}
	}
}

// terms reloads the invitation and returns its terms for the named month. If --session is set, that
// flag selects the terms instead. The result is then nil unless the flag has the form
// INVITATION@MONTH.
func (r *run) terms(name string) (*config.Terms, error) {
	if r.Session != "" {
		return r.Session.Terms(), nil
	}
	invitation, err := r.reloadInvitation()
	if err != nil {
		return nil, err
	}
	terms, err := invitation.Terms(name)
	if err == nil && terms.Consortium == nil {
		err = fmt.Errorf("the invitation begins after %s: choose a later month, or pass --session", terms.Month)
	}
	return &terms, err
}

// writeMonth prints r.month together with s, the status of the month's current attempt. The JSON
// output describes the session if --session is set, and the month otherwise.
//
// If the month must be repeated and --session is not set, writeMonth returns ErrNoResult. Otherwise
// the error reflects the session's outcome.
func (r *run) writeMonth(s session.Status) error {
	m := monitor.Combine(*r.month, s)
	var err error
	switch {
	case r.JSON && r.Session == "":
		err = r.screen.UI.JSON(m)
	case r.JSON:
		err = r.screen.UI.JSON(struct {
			session.Status
			Month month.View `json:"month"`
		}{s, m.View})
	case m.Progress == nil, m.Phase == month.PhaseDone && outcome(s) == nil && r.Session == "" && !r.All:
		r.screen.UI.Text(monthText(m.View, true))
	default:
		r.screen.UI.Text(monthText(m.View, true) + "\n" + s.Text(r.All))
	}
	if r.Session == "" && m.Phase.NeedsRepeat() {
		return cmp.Or(err, ErrNoResult)
	}
	return cmp.Or(err, outcome(s))
}

func (r *run) pause(ctx context.Context) error {
	select {
	case <-time.After(pollInterval):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
