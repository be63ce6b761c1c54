package config

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"golang.org/x/tools/txtar"

	"riskprop/party/dates"
)

// WithKeys returns a copy of v in which p replaces the public file of the party with the same name
// and role. Other terms are unchanged. The parameter from is the first month affected, and defaults
// to the current month.
func (v *Invitation) WithKeys(p Public, from string) (*Invitation, error) {
	from = cmp.Or(from, dates.Month(time.Now()))
	if !dates.IsMonth(from) {
		return nil, fmt.Errorf("invalid --from %.40q: expected YYYY-MM", from)
	}
	if p != v.latest(p.Name) && slices.Contains(v.listed(), p) {
		return nil, fmt.Errorf("this public file of %s was replaced, and its identity may be compromised: "+
			"use the new one, or pass the public files of all parties to revert to it", p.Name)
	}
	var editions []txtar.File
	var previous *Consortium
	listed := false
	for _, span := range v.spans() {
		month := max(span.From, from)
		c := v.terms(month).consortium()
		if !span.Contains(month) || c == previous {
			continue
		}
		previous = c
		parties := c.Parties()
		at := slices.IndexFunc(parties, func(q Public) bool { return q.Name == p.Name && q.Role == p.Role })
		if at >= 0 {
			listed = true
			parties[at] = p
		}
		// An edition overrides all later months, so once one roster changes, every later one must
		// be restated.
		if editions == nil && slices.Equal(parties, c.Parties()) {
			continue
		}
		changed, err := NewConsortium(parties, c.Threshold)
		if err != nil {
			return nil, err
		}
		editions = append(editions, txtar.File{Name: fromPrefix + month},
			txtar.File{Name: consortiumSection, Data: changed.Marshal()})
	}
	if !listed {
		return nil, fmt.Errorf("a single public file replaces a party's keys, but there is no %s %s from %s on: name "+
			"an earlier month with --from, or give the public files of all parties to add one", p.Role, p.Name, from)
	}
	return ParseInvitation("the invitation", txtar.Format(&txtar.Archive{Comment: v.Marshal(), Files: editions}))
}

// withLatestKeys returns a month's consortium with the newest identity of each member, or nil if no
// member has replaced its keys.
func (v *Invitation) withLatestKeys(month string) (*Consortium, error) {
	c := v.terms(month).consortium()
	parties := c.Parties()
	for i, p := range parties {
		if latest := v.latest(p.Name); latest.Role == p.Role && !latest.SameKeys(p) {
			parties[i] = latest
		}
	}
	if slices.Equal(parties, c.Parties()) {
		return nil, nil
	}
	return NewConsortium(parties, c.Threshold)
}
