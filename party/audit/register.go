package audit

import (
	"fmt"
	"slices"
	"time"

	"riskprop/party/audit/internal/heads"
	"riskprop/party/audit/internal/register"
	"riskprop/party/human"
)

// Register compares each month of an invitation with the sessions that took place. Its JSON format
// is described in docs/outputs.md.
type Register struct {
	Version    int       `json:"version"`
	Software   string    `json:"software"`
	Now        time.Time `json:"now"`
	Invitation string    `json:"invitation"` // fingerprint of the invitation
	From       string    `json:"from,omitempty"`
	Until      string    `json:"until,omitempty"`
	Omitted    []string  `json:"omitted,omitempty"` // months between From and Until that --since excludes
	Sources    []string  `json:"sources"`
	Deviations texts     `json:"deviations"` // all deviations found in files, months and sessions
	Notes      texts     `json:"notes"`
	Months     []*row    `json:"months"`
	Total      total     `json:"total"`
	Outside    []*entry  `json:"outside"` // sessions that belong to no row of Months

	// UncheckedUntil is the last month assigned to the invitation's first log. It is set if that
	// log is unavailable and nothing shows that it was ever created.
	UncheckedUntil string `json:"unchecked_until,omitempty"`
}

// Err returns an error that wraps [ErrRefuted] if there is a deviation.
func (r *Register) Err() error {
	if len(r.Deviations) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the register has %s", ErrRefuted, human.Count(len(r.Deviations), "deviation"))
}

// complete copies the result of [register.Build] into r. It keeps the deviations and notes that r
// already has about the evidence files.
func (r *Register) complete(built *register.Result) {
	r.From, r.Until = built.From, built.Until
	r.Omitted = built.Omitted
	r.UncheckedUntil = built.UncheckedUntil
	r.Deviations = append(r.Deviations, built.Deviations...)
	r.Notes = append(r.Notes, built.Notes...)
	r.Months = built.Months
	r.Total = totalOf(r.Months)
	r.Outside = built.Outside
}

// A row describes one month of the register, and an entry one session.
type (
	row   = register.Row
	entry = register.Entry
)

// isIncomplete reports whether the month may have released more scores than r.Released shows.
func isIncomplete(r *row) bool {
	return r.Incomplete || r.State == register.StateUnknown || slices.ContainsFunc(r.Sessions, func(e *entry) bool {
		return e.Released == nil && e.Deviations != nil &&
			(e.Status == heads.StatusLost || e.Status == heads.StatusUnverified)
	})
}

// total holds the number of scores released to each bank over all months of the register.
type total struct {
	Released   map[string]int `json:"released"`
	AtMost     bool           `json:"at_most,omitempty"`
	Incomplete bool           `json:"incomplete,omitempty"`
}

func totalOf(months []*row) total {
	t := total{Released: make(map[string]int)}
	for _, m := range months {
		t.AtMost = t.AtMost || m.AtMost
		t.Incomplete = t.Incomplete || isIncomplete(m)
		for bank, count := range m.Released {
			t.Released[bank] += count
		}
	}
	return t
}
