package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// conclude derives the overall verdict, warnings and answers from r.Sessions.
func (r *Report) conclude() {
	r.Holds = r.logsHold() && !r.differs()
	r.Verdict = r.verdict()
	r.Warnings = r.warnings()
	r.Answers = r.answers()
}

// logsHold reports whether every session's log passed verification.
func (r *Report) logsHold() bool {
	return !slices.ContainsFunc(r.Sessions, func(s *Session) bool { return !s.Holds })
}

// broken reports whether any session failed verification for a reason other than being unfinished.
func (r *Report) broken() bool {
	return slices.ContainsFunc(r.Sessions, func(s *Session) bool { return !s.Holds && !s.Unfinished })
}

// differs reports whether replaying a member's side found a mismatch in its messages, data or
// scores.
func (r *Report) differs() bool { return r.finding() != "" }

// finding describes the first mismatch found by replaying a member's side, or returns "".
func (r *Report) finding() string {
	for _, s := range r.Sessions {
		if s.Bank != nil && s.Bank.finding() != "" {
			return s.Bank.finding()
		}
	}
	return ""
}

// finding describes the mismatch that the replay found, or returns "".
func (b *Bank) finding() string {
	switch {
	case b.Difference != "":
		return b.problem()
	case b.Scores != nil && b.Scores.Difference != "":
		return b.Scores.File + " is not what the session gave: " + b.Scores.Difference
	}
	return ""
}

// verdict returns a short summary of the audit's result.
func (r *Report) verdict() string {
	var without []string
	for _, s := range r.Sessions {
		if !s.Holds && !s.Unfinished {
			return fmt.Sprintf("The %s failed verification: %s", s.title(), s.Problem)
		}
		if s.State != session.Ended {
			without = append(without, s.Session+" gave "+s.Outcome)
		}
	}
	if r.differs() {
		return "The log is verified, but " + r.finding()
	}
	for _, s := range r.Sessions {
		if s.Unfinished {
			cut := ", or the file is missing later records"
			if r.live {
				cut = ""
			}
			return fmt.Sprintf("The %s has not ended%s: it waits for %s", s.title(), cut, s.awaited())
		}
	}
	if at := slices.IndexFunc(r.Sessions, (*Session).failedOpening); at >= 0 {
		return fmt.Sprintf("The opening of %s has failed, so do not use any scores of it. %s. "+
			"The records of %s are complete and unchanged",
			r.Sessions[at].Session, strings.Join(without, ". "), r.sessionTitles())
	}
	text := r.verified()
	if len(without) > 0 {
		text += ". " + strings.Join(without, ". ")
	}
	return text
}

// sessionTitles formats the session titles as an English list.
func (r *Report) sessionTitles() string {
	var titles []string
	for _, s := range r.Sessions {
		titles = append(titles, "the "+s.title())
	}
	return human.List(titles)
}

// verifiedPrefix starts the verdict of a successful audit.
const verifiedPrefix = "Verified: "

// verified returns the verdict of a successful audit.
func (r *Report) verified() string {
	verb := "is"
	if len(r.Sessions) > 1 {
		verb = "are"
	}
	return verifiedPrefix + fmt.Sprintf("%s %s complete and unchanged%s", r.sessionTitles(), verb, r.bankVerified())
}

// bankVerified returns the sentence to append to the verdict if a bank's side was replayed, or "".
func (r *Report) bankVerified() string {
	s := r.replayed()
	switch {
	case s == nil:
		return ""
	case s.Bank.compared():
		return fmt.Sprintf(". %s has exactly the scores that the session gave %s, from the data in %s",
			s.Bank.Scores.File, s.Bank.Party, cmp.Or(s.Bank.Data, "ReadData"))
	}
	return fmt.Sprintf(". A replay of the side of %s matches what it sent", s.Bank.Party)
}

// failedOpening reports whether the replay failed to reconstruct the alerts from the members'
// shares. A bank may still have stored scores computed from a subset of the shares.
func (s *Session) failedOpening() bool {
	return s.voting && s.State == session.Failed && s.manifest.AlertShare > 0
}

// awaited describes which members the session is waiting for, and in which round.
func (s *Session) awaited() string {
	return fmt.Sprintf("%s in round %d (%s)", human.List(s.status.Awaited), s.status.Round, s.status.Name)
}

// warnings returns the caveats that apply to the verdict.
func (r *Report) warnings() []string {
	list := texts{}
	if !r.Consortium.Compared {
		list.addf("The evidence supplies its own public keys. To confirm who signed it, " +
			"add --consortium with your copy of the invitation.")
	}
	for _, s := range r.Sessions {
		list = append(list, s.doubts...)
		if s.Holds && len(s.aborters) == 1 && !r.live {
			list.addf("Only %s has signed that %s ended without a result. "+
				"What followed may be missing in the file: compare it with that of another member (--compare).",
				s.aborters[0], s.Session)
		}
		if s.Holds && s.State == session.Running && !r.live {
			list.addf("No majority has signed the end of %s. Later records may be missing from the file, "+
				"and may have led to a different outcome: audit the log, or another member's copy.", s.Session)
		}
		if s.KeyBits > 0 && s.KeyBits < config.SecureKeyBits && (s.manifest.KeySession == "" || len(r.Sessions) == 1) {
			list.addf("The key of %s has %d bits, which is for tests: "+
				"whoever has the log may be able to read all scores.", s.Session, s.KeyBits)
		}
	}
	return list
}

// kind returns the human-readable name of proto.
func kind(proto string) string {
	return map[string]string{schema.Keygen: "key generation", schema.Propagate: "propagation"}[proto]
}

// title returns the session's kind and id. It omits an id that equals the protocol name, as in the
// demo.
func (s *Session) title() string {
	if s.Session == s.Protocol {
		return kind(s.Protocol)
	}
	return kind(s.Protocol) + " " + s.Session
}

// replayed returns a session that was replayed from a bank's point of view, or nil if there is
// none. It prefers a propagation to a key generation.
func (r *Report) replayed() (bank *Session) {
	for _, s := range r.Sessions {
		if s.Bank != nil && (bank == nil || s.Protocol == schema.Propagate) {
			bank = s
		}
	}
	return bank
}

// compared reports whether a file was compared with the bank's scores.
func (b *Bank) compared() bool { return b.Scores != nil && b.Scores.File != "" }
