package audit

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/schema"
)

// Subset describes a monthly session that ran without some members. Its contents are verified only
// if Session.Holds is true.
type Subset struct {
	Members   []string             `json:"members"` // all members named in the terms
	Absent    []string             `json:"absent"`
	Threshold int                  `json:"threshold"`         // agreed decryption threshold
	Quorum    int                  `json:"quorum"`            // minimum number of members for a run
	Earliest  time.Time            `json:"earliest,omitzero"` // earliest permitted start: start_by plus grace
	Signed    map[string]time.Time `json:"signed"`            // when each member agreed to begin, by its own clock

	consortium *config.Consortium // full consortium, including absent members
}

func (g *agreement) subset() *Subset {
	members := g.Consortium.Roster().Names()
	s := &Subset{Members: members, Absent: g.absentNames(), Threshold: g.Threshold(),
		Quorum: len(members) - g.Spare(), Signed: make(map[string]time.Time), consortium: g.Consortium}
	if earliest := g.earliest(); g.Spare() > 0 && earliest.Year() <= 9999 { // later years cannot be marshalled to JSON
		s.Earliest = earliest
	}
	for name, start := range g.starts {
		s.Signed[name] = start.at
	}
	return s
}

// absence returns report lines that name the absent members and say what was verified about their
// exclusion.
func (s *Session) absence() []string {
	sub := s.Subset
	if sub == nil {
		return nil
	}
	var list texts
	list.addf("%s ran without %s. The agreed members are %s.",
		s.Session, human.List(sub.Absent), human.List(sub.Members))
	if s.breach != "" {
		return list
	}
	var times texts
	for _, name := range s.members {
		times.addf("%s %s", name, human.Timestamp(sub.Signed[name]))
	}
	list.addf("The terms allow that: %d of %d members remain, and the agreed threshold %d needs %d "+
		"(s ≥ 2t+1 and 2s − n > t).", len(s.members), len(sub.Members), sub.Threshold, sub.Quorum)
	list.addf("Each signed this list of members and these terms, "+
		"not before start_by plus grace (%s) by its own clock: %s.",
		human.Timestamp(sub.Earliest), strings.Join(times, ", "))
	if s.status.Round > 0 {
		list.addf("The threshold and all other parameters of %s are those of the terms.", s.Session)
	}
	list.addf("No evidence can show whether an absent bank was really not ready.")
	return list
}

// setCeilings sets each member's ceiling from perMember, defaulting to the manifest's MaxAccounts.
func (s *Session) setCeilings(perMember map[string]int) {
	if s.Ceilings == nil {
		s.Ceilings = make(map[string]int)
	}
	for _, name := range s.members {
		if ceiling := cmp.Or(perMember[name], int(s.manifest.MaxAccounts)); ceiling > 0 {
			s.Ceilings[name] = ceiling
		}
	}
}

// announced returns one report line per bank, showing its announced accounts, ceiling and released
// scores. A bank without a ceiling is skipped unless the session has alerts. The replay has already
// derived the alerts from the comparisons, and checked that the members released their masks for no
// other positions.
func (s *Session) announced() (list texts) {
	for _, name := range s.members {
		count, announced := s.Accounts[name]
		if !announced || (s.Ceilings[name] == 0 && s.Alerts == nil) {
			continue
		}
		line := fmt.Sprintf("%s: %s announced", name, human.Count(count, "account"))
		if s.Ceilings[name] > 0 {
			line += fmt.Sprintf(", %d agreed", s.Ceilings[name])
		}
		for _, a := range s.Alerts {
			if a.Bank != name {
				continue
			}
			line += fmt.Sprintf("; %s released, of at most %d", human.Count(a.Released, "score"), a.Budget)
			if schema.VersionFeatures(s.manifest.Version).Ranks {
				line += "; any that are 0, reported or withheld give it no alert"
			} else {
				line += fmt.Sprintf("; %d near the cut-off, whose rough value it knows", a.Crowded)
			}
		}
		list = append(list, line+".")
	}
	return list
}

// released describes what the audit could verify about alert_share, the limit on released scores.
func (s *Session) released() string {
	bound := "No bank announced more accounts than its agreed ceiling."
	for _, a := range s.Alerts {
		switch ceiling, known := s.Ceilings[a.Bank]; {
		case !known:
			bound = "The announcements are not verified, since this audit knows no agreed ceilings (max_accounts): " +
				"made-up accounts would have raised a bank's budget."
		case a.Accounts > ceiling:
			bound = "The agreed limit is not guaranteed, since " + a.Bank + " announced more accounts than agreed."
		}
	}
	return "The scores released to each bank are within alert_share of the accounts that it announced. " + bound
}

// unverifiable lists the questions about the terms that no evidence can answer.
func (s *Session) unverifiable() (list texts) {
	if s.Subset != nil {
		list.addf("Whether %s really missed the start of %s, since the servers can make a bank look absent, "+
			"and whether the members' clocks were right.", human.List(s.Subset.Absent), s.Session)
	}
	if s.Alerts != nil {
		list.addf("Whether the accounts announced in %s are real. Only a ceiling limits made-up ones.", s.Session)
	}
	return list
}
