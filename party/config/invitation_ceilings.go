package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"riskprop/party/human"
	"riskprop/schema"
)

// A bank is warned when its number of accounts reaches nearCeilingPercent percent of its ceiling.
const nearCeilingPercent = 90

// ceilings reads the per-member form of max_accounts into s.Ceilings.
func (m *yamlMap) ceilings(s *Session) {
	s.Ceilings = make(map[string]int)
	for _, entry := range entries(m.fields["max_accounts"]) {
		name, _ := scalarText(entry.Key)
		text, _ := scalarText(entry.Value)
		number, _ := strconv.Atoi(text)
		at := entry.Key.GetToken()
		switch err := schema.ValidateName(name); {
		case number < 1 || number > schema.MaxAccounts || strconv.Itoa(number) != text:
			m.doc.fail(at, fmt.Sprintf("max_accounts: give each member a whole number from 1 to %d, "+
				"in digits only and without separators or leading zeros, as in alice: 50000", schema.MaxAccounts))
		case err != nil:
			m.doc.fail(at, "max_accounts: "+err.Error())
		case s.Ceilings[name] > 0:
			m.doc.fail(at, "max_accounts."+name+" appears twice: remove one")
		}
		s.Ceilings[name] = number
		s.ceilingKeys = append(s.ceilingKeys, at)
	}
}

// CheckCeilings returns an error if the session has ceilings and they omit a member of c or name a
// non-member. Absent banks count as members.
func (s *Session) CheckCeilings(c *Consortium) error {
	const hint = "; when the members change, run invite with both their public files and --session"
	members := slices.Concat(c.roster.Names(), c.Absent)
	for _, key := range s.ceilingKeys {
		if !slices.Contains(members, key.Value) {
			return errorAt(s.file, key, fmt.Sprintf("max_accounts: %s is not among the members %s: "+
				"correct or remove the name%s", key.Value, human.List(members), hint))
		}
	}
	missing := slices.DeleteFunc(members, func(name string) bool { return s.Ceilings[name] > 0 })
	switch {
	case s.Ceilings == nil || len(missing) == 0:
		return nil
	case len(s.ceilingKeys) == 0: // Ceilings was set in code, so there is no line to cite
		return fmt.Errorf("the session's Ceilings omit %s: add a number for every member", human.List(missing))
	}
	return errorAt(s.file, s.ceilingKeys[0],
		fmt.Sprintf("max_accounts is missing %s: add a number for every member%s", human.List(missing), hint))
}

// ceiling returns the maximum number of accounts that bank may announce.
func (s *Session) ceiling(bank string) int {
	return cmp.Or(s.Ceilings[bank], int(s.propagate.MaxAccounts), schema.MaxAccounts)
}

// CheckAccounts returns an error if accounts exceeds the bank's max_accounts limit, and a warning
// if accounts is near that limit.
func (s *Session) CheckAccounts(bank string, accounts int) (warnings []string, err error) {
	limit := s.ceiling(bank)
	text := fmt.Sprintf("%s has %d accounts, and the session's max_accounts is %d", bank, accounts, limit)
	if s.Ceilings != nil {
		text = fmt.Sprintf("%s has %d accounts, and its agreed ceiling in max_accounts is %d", bank, accounts, limit)
	}
	switch {
	case s.Ceilings != nil && s.Ceilings[bank] == 0:
		return nil, fmt.Errorf("%s: max_accounts is missing %s: add a number for every member", s.file, bank)
	case accounts > limit:
		return nil, fmt.Errorf("%s: correct the data, or agree on a higher limit", text)
	case 100*accounts >= nearCeilingPercent*limit:
		return []string{text + ": agree on a higher limit soon, since a bank above its ceiling cannot take part"}, nil
	}
	return nil, nil
}

// MonthlyCeilings lists the banks' ceilings for a range of months.
type MonthlyCeilings struct {
	Months
	Banks []Ceiling `json:"banks"` // each bank's ceiling; empty if none were agreed
}

// Ceiling limits how many accounts a bank may announce and how many scores are released to it.
type Ceiling struct {
	Name     string `json:"name"`
	Accounts int    `json:"accounts"`
	Scores   int    `json:"scores"` // maximum scores released per run
}

// Ceilings returns the per-member ceilings for each range of months, in order. A range without
// ceilings is included only if it sets alert_share or open_share.
func (v *Invitation) Ceilings() []MonthlyCeilings {
	all := []MonthlyCeilings{}
	spans, banks := bySpan(v, terms.ceilings)
	for i, span := range spans {
		if banks[i] != nil {
			all = append(all, MonthlyCeilings{span, banks[i]})
		}
	}
	return all
}

// ceilings returns the per-bank ceilings, sorted by name. The result is non-nil, though possibly
// empty, if and only if the terms set ceilings, alert_share or open_share.
func (t terms) ceilings() []Ceiling {
	s := t.sample()
	scores := s.propagate.Opened
	if s.propagate.AlertShare > 0 {
		scores = s.propagate.Budget
	} else if s.propagate.OpenShare == 0 && s.Ceilings == nil {
		return nil
	}
	banks := []Ceiling{}
	for _, name := range slices.Sorted(maps.Keys(s.Ceilings)) {
		banks = append(banks, Ceiling{name, s.Ceilings[name], scores(s.Ceilings[name])})
	}
	return banks
}

// ceilings warns if any member's account ceiling is raised.
func (c *monthComparison) ceilings() {
	var changes []string
	for _, name := range c.after.consortium().roster.Names() {
		switch old, limit := c.old.ceiling(name), c.next.ceiling(name); {
		case limit <= old:
		case limit == schema.MaxAccounts:
			changes = append(changes, fmt.Sprintf("for %s from %d to no limit", name, old))
		default:
			changes = append(changes, fmt.Sprintf("for %s from %d to %d", name, old, limit))
		}
	}
	if changes != nil {
		c.warn("max_accounts", "max_accounts changes %s: a bank that announces more accounts gets more scores",
			human.List(changes))
	}
}
