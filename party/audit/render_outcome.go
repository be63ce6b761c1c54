package audit

import (
	"fmt"
	"regexp"
	"strings"

	"riskprop/party/session"
)

// outcomeWording lists the substitutions that reword a [Session.Outcome] for terminals and HTML
// pages. [SaveHeads] stores outcomes without these substitutions. The patterns are anchored so that
// they do not alter a member's quoted reason for aborting.
var outcomeWording = []struct {
	stored *regexp.Regexp
	shown  string
}{
	{regexp.MustCompile(`^the alerts were opened`), "the alerts' scores were released"},
	{regexp.MustCompile(`^the scores were opened`), "the scores were released"},
	{regexp.MustCompile(`^(no common end, but enough is on the log to) open`), "$1 decrypt"},
	{regexp.MustCompile(`^(no result: \S+) ended the session([^"]*), with the words "`),
		`$1 aborted the session$2 with the reason "`},
	{regexp.MustCompile(`This replay has not come to the error; one of the side of ([^\s"]+) can$`),
		"This replay did not reach the error; a replay with --as $1 can check the claim"},
}

// displayOutcome converts a stored outcome to its display wording.
func displayOutcome(outcome string) string {
	for _, w := range outcomeWording {
		outcome = w.stored.ReplaceAllString(outcome, w.shown)
	}
	return outcome
}

// failures returns the sessions whose verified records show that they failed or were aborted. If
// verification found a problem other than an unfinished session, failures returns nil, because the
// verdict reports that problem instead.
func (r *Report) failures() (failed []*Session) {
	if r.broken() {
		return nil
	}
	for _, s := range r.Sessions {
		if s.Holds && (s.State == session.Aborted || s.State == session.Failed) {
			failed = append(failed, s)
		}
	}
	return failed
}

// failure describes in one line who ended s, in which round, and why.
func (s *Session) failure() string {
	reason := strings.TrimPrefix(displayOutcome(s.Outcome), "no result: ")
	if s.State == session.Failed { // if s was aborted instead, reason already names the round
		where := fmt.Sprintf("round %d (%s): ", s.status.Round, s.status.Name)
		reason = "it failed in " + where + strings.TrimPrefix(reason, where)
	}
	if s.failedOpening() {
		reason += ". Do not use any scores from this session"
	}
	return fmt.Sprintf("No result from the %s: %s", s.title(), strings.ReplaceAll(reason, "\n", "; "))
}

// displayVerdict returns the verdict as lines for display. Sessions without a result come first, so
// that verified evidence of a failure is not mistaken for a success.
func (r *Report) displayVerdict() []string {
	var lines []string
	for _, s := range r.failures() {
		lines = append(lines, s.failure()+".")
	}
	verdict := r.Verdict
	if r.Holds {
		verdict = r.verified()
		if lines != nil {
			verdict = "The evidence itself is verified: the records are complete and unchanged" + r.bankVerified()
		}
		for _, s := range r.Sessions {
			if s.State == session.Running {
				verdict += ". " + s.Session + " has no common end, but enough is on the log to decrypt the scores"
			}
		}
	}
	return append(lines, strings.TrimSuffix(verdict, ".")+".")
}
