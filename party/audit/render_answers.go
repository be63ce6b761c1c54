package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/human"
	"riskprop/party/session"
	"riskprop/schema"
)

// Values of Answer.From, which names the evidence behind an answer.
const (
	fromLog  = "from the log"
	withBank = "with the bank"
)

// texts is a list of sentences or phrases for a report.
type texts []string

func (t *texts) addf(format string, args ...any) { *t = append(*t, fmt.Sprintf(format, args...)) }

// answers returns the standard audit questions with their answers.
func (r *Report) answers() []Answer {
	bank := r.replayed()
	return []Answer{
		{"What was this session, and how did it end?", fromLog, r.each((*Session).overview)},
		{"Is this scores.csv what the session produced, and from which data?", withBank, bank.scoresAnswer()},
		{"Is the log complete and unchanged?", fromLog, append(r.each((*Session).integrity), r.verifiedWith())},
		{"Did everybody take part to the end, and who was waited for?", fromLog,
			append(r.each((*Session).absence), r.each((*Session).attendance)...)},
		{"What was excluded?", withBank, bank.exclusions()},
		{"How many scores were released to whom, and who could have decrypted?", fromLog,
			r.each((*Session).disclosure)},
		{"What can this audit not show?", "", r.limits(bank)},
	}
}

// each calls describe on every session and concatenates the results.
func (r *Report) each(describe func(*Session) []string) []string {
	var text []string
	for _, s := range r.Sessions {
		text = append(text, describe(s)...)
	}
	return text
}

// overview describes the session's members, times, outcome, parameters, software and key.
func (s *Session) overview() []string {
	if s.Began.IsZero() {
		return []string{fmt.Sprintf("The %s: %s.", s.title(), displayOutcome(s.Outcome))}
	}
	text := fmt.Sprintf("The %s of %s took place from %s to %s. Outcome: %s.", s.title(),
		human.List(s.members), human.Timestamp(s.Began), s.Ended.UTC().Format(human.Time), displayOutcome(s.Outcome))
	var programs, parameters texts
	for _, p := range s.Software {
		programs.addf("%s %q", p.Party, p.Version)
	}
	for _, p := range s.Parameters {
		if p.Name == "max_accounts" && s.manifest.MaxAccounts == 0 && len(s.Ceilings) > 0 {
			p.Value = "by bank"
		}
		if !slices.Contains([]string{"version", "session", "roster", "key"}, p.Name) {
			parameters = append(parameters, p.Name+" "+cmp.Or(p.Value, "none"))
		}
	}
	signers := "those who took part"
	if s.status.Round == 0 { // the members had not yet agreed on the manifest
		signers = "at least one member"
	}
	list := texts{text, fmt.Sprintf("Parameters, signed by %s: %s.", signers, strings.Join(parameters, ", ")),
		"Software versions, self-reported: " + strings.Join(programs, ", ") + "."}
	if s.settings != "" {
		list = slices.Insert(list, 1, s.settings)
	}
	if s.Key != "" {
		list.addf("Key: %d bits, id %s.", s.KeyBits, s.Key)
	}
	return append(list, s.describeKey()...)
}

// integrity describes whether the session's log is complete and unchanged, and lists problems found
// in individual records.
func (s *Session) integrity() []string {
	text := fmt.Sprintf("%s: yes. %d records (%s) were read. Every signature, address, size, "+
		"hash and transcript hash on which the result depends was verified.",
		s.Session, s.Contents.Records, human.Size(s.Contents.Bytes))
	if s.breach != "" && s.Problem == s.breach {
		text = fmt.Sprintf("%s: no record was found changed, but the terms are not met: %s.", s.Session, s.breach)
	} else if !s.Holds {
		text = fmt.Sprintf("%s: no. %s.", s.Session, human.Capitalize(s.Problem))
	}
	if s.Contents.Sealed > 0 {
		text += fmt.Sprintf(" Only the signed hashes are known for %d sealed parts (%s), "+
			"which their recipients alone can read.", s.Contents.Sealed, human.Size(s.Contents.SealedBytes))
	}
	list := append([]string{text}, s.findings()...)
	if s.History != "" {
		list = append(list, "Transcript hash of "+s.Session+", to be compared with other copies: "+s.History+".")
	}
	return list
}

// findings formats the first ten entries of s.Findings, followed by a count of the rest.
func (s *Session) findings() []string {
	const limit = 10
	var list texts
	for i, f := range s.Findings {
		if i == limit {
			return append(list, fmt.Sprintf("Further records not listed: %d.", len(s.Findings)-limit+s.MoreFindings))
		}
		list.addf("%s %s.", human.Capitalize(f.where()), f.Text)
	}
	return list
}

// verifiedWith describes the keys used to verify the signatures.
func (r *Report) verifiedWith() string {
	if r.OtherConsortia != nil {
		return "The signatures of each session were verified with the keys that your own file lists for its members."
	}
	text := "The signatures were verified with the keys that have the consortium fingerprint " +
		r.Consortium.Fingerprint + ". "
	if r.Consortium.Compared {
		return text + "It matches your own file."
	}
	return text + "These keys come from the evidence itself: compare the fingerprint with one that you trust."
}

// attendance describes which members took part and which kept the others waiting.
func (s *Session) attendance() []string { return s.attendanceWith(displayOutcome(s.Outcome)) }

func (s *Session) attendanceWith(outcome string) []string {
	text := s.Session + ": everybody took part to the end."
	if s.Subset != nil {
		text = s.Session + ": all others took part to the end."
	}
	if s.State != session.Ended || len(s.Without)+len(s.Left) > 0 {
		text = fmt.Sprintf("%s: %s.", s.Session, outcome)
	}
	for _, reason := range s.Left {
		text += " " + human.Capitalize(reason) + "."
	}
	for _, r := range s.Rounds {
		if strings.HasPrefix(r.Name, "stand-in") {
			var names []string
			for _, head := range r.Heads {
				if head.Parts > 0 && !head.Abort {
					names = append(names, head.Member)
				}
			}
			text += fmt.Sprintf(" In %s, %s stood in.", r.Name, human.List(names))
		}
	}
	var waits texts
	for _, w := range s.Waits {
		if w.Seconds >= 1 {
			waits.addf("%s %s (longest in %s: %s)",
				w.Party, human.Duration(w.Seconds), w.Round, human.Duration(w.Longest))
		}
	}
	if len(waits) > 0 {
		text += " All others waited for " + strings.Join(waits, ", ") + "."
	}
	if s.Protocol == schema.Propagate && s.State == session.Ended {
		text += " Every partial decryption that counted was proved right."
	}
	return []string{text}
}

// disclosure describes how many scores were released to each member, and who could have decrypted
// them.
func (s *Session) disclosure() []string {
	if s.KeyBits == 0 && !s.Holds {
		return []string{s.Session + ": unknown, since no key can be derived from the log."}
	}
	if s.KeyBits == 0 {
		return []string{s.Session + ": there is no key, so nobody can decrypt anything."}
	}
	who := fmt.Sprintf("Any %d of %s together could have decrypted with the key. ",
		s.Threshold+1, human.List(s.members))
	switch {
	case s.hasUnusedKey():
		who = "The log does not show that a key was accepted, and an honest bank encrypts nothing before that."
	case s.hasSoundKey():
		who += "Fewer could not, since the key was verified. Each grant counts as a bank."
	default:
		who += "Fewer could not, provided that the key was generated honestly."
	}
	if s.Protocol == schema.Keygen {
		return []string{s.Session + ": " + who}
	}
	var accounts texts
	for _, name := range s.members {
		if count, announced := s.Accounts[name]; announced {
			accounts.addf("%s %d", name, count)
		}
	}
	counts := strings.Join(accounts, ", ") + "."
	text := "At most this many scores were released, as announced in the first round: " + counts
	switch {
	case s.Alerts != nil:
		text = s.released()
	case s.State == session.Ended && s.manifest.OpenShare > 0:
		text = s.describeOpenShare()
	case s.State == session.Ended:
	case s.opening && s.manifest.AlertShare > 0:
		text = "The selection of the alerts had begun, so each bank may know which of its accounts rank highest. " +
			"Scores are released only in the release round, within alert_share. Accounts announced: " + counts
	case s.opening:
		text = "Decryption had begun, so members may have received scores. Accounts announced: " + counts
	case s.Holds && (s.State == session.Aborted || s.State == session.Failed):
		text = "No scores were released. Accounts announced: " + counts
	default:
		text = "The log does not show that scores were released. Accounts announced: " + counts
	}
	switch {
	case s.Bank == nil || !s.Bank.opened:
	case s.manifest.OpenShare > 0:
		text += fmt.Sprintf(" The replay shows that the ciphertexts of %s held only the scores of its top %d "+
			"accounts by score alone.",
			s.Bank.Party, s.Bank.Scores.Accounts-s.Bank.NotOpened)
	default:
		text += fmt.Sprintf(" The scores released to %s were those of its own accounts.", s.Bank.Party)
	}
	if s.Bank != nil && s.Bank.HubLimit > 0 {
		text += fmt.Sprintf(" It ranked them with hub_limit %d.", s.Bank.HubLimit)
	}
	return append(texts{s.Session + ": " + text + " " + who}, s.announced()...)
}

// describeOpenShare states how many scores the open_share parameter allows each member to receive,
// and to what extent the log proves that this limit was respected.
func (s *Session) describeOpenShare() string {
	var allowed texts
	for _, name := range s.members {
		allowed.addf("%s %d of %d", name, s.manifest.Opened(s.Accounts[name]), s.Accounts[name])
	}
	return "Of the accounts announced in the first round, open_share allows releasing: " +
		strings.Join(allowed, ", ") + ". The number of decrypted ciphertexts is consistent with that. " +
		"Only a replay of a bank checks their contents."
}

// scoresAnswer describes whether the bank's scores file matches the session's result. s may be nil.
func (s *Session) scoresAnswer() []string {
	switch {
	case s == nil:
		return []string{"Only the bank can tell, or a supervisor with a grant from it."}
	case s.Bank.finding() != "":
		return []string{"No: " + s.Bank.finding() + "."}
	case s.Bank.Scores == nil:
		return []string{s.replaySummary() + " It produced no scores."}
	case s.Bank.Scores.File == "":
		return []string{s.replaySummary() + fmt.Sprintf(" It produced scores for %s; no file was compared with them.",
			human.Count(s.Bank.Scores.Accounts, "account"))}
	}
	others := "The other columns of that file follow from these scores and from the data, up to rounding."
	if names := s.Bank.Scores.NotChecked; names != nil {
		others = strings.TrimSuffix(others, ".") + ", except those that riskprop does not write: " +
			human.Shorten(names) + "."
	}
	return []string{fmt.Sprintf("Yes. %s has the scores that %s gave for all %d accounts, digit by digit.",
		s.Bank.Scores.File, s.Session, s.Bank.Scores.Accounts),
		others, s.replaySummary()}
}

// replaySummary describes the records reproduced by replaying the bank's side of the session.
func (s *Session) replaySummary() string {
	text := fmt.Sprintf("the replay of %s in %s reproduced the %d records (%s) that it sent.",
		s.Bank.Party, s.Session, s.Bank.Records, human.Size(s.Bank.Bytes))
	if s.Bank.Data != "" {
		text = fmt.Sprintf("With accounts.csv and transactions.csv from %s, %s", s.Bank.Data, text)
	}
	return human.Capitalize(text)
}

// exclusions describes the bank's transactions and accounts that the session excluded. s may be
// nil.
func (s *Session) exclusions() []string {
	if s == nil || !s.Bank.opened {
		return []string{"Only the bank can tell, for a session that produced scores."}
	}
	var list texts
	excluded := "Of kinds that the session excludes"
	if s.manifest.MinAmount > 0 {
		excluded = "Excluded by either bank, for their kind or amount"
	}
	for _, p := range s.Bank.Peers {
		if s.Bank.reconciled {
			list.addf("Edges with %s: %d matched, of which %d with different amounts and %d through the margin. "+
				"Unmatched: %d listed only by %s, %d listed only by %s. %s: %d.", p.Peer,
				p.Agreed+p.AmountsDiffer+p.InMargin, p.AmountsDiffer, p.InMargin,
				p.OnlyHere, s.Bank.Party, p.OnlyThere, p.Peer,
				excluded, p.LeftOut)
			continue
		}
		list.addf("Transactions with %s: %d counted. Not counted: %d listed only by %s, %d listed only by %s, "+
			"%d listed with different amounts, %d of kinds that the session excludes.",
			p.Peer, p.Agreed, p.OnlyHere, s.Bank.Party, p.OnlyThere, p.Peer, p.AmountsDiffer, p.LeftOut)
	}
	list.addf("Accounts of %s that pay others and have no score: %d. Accounts with a single foreign source, "+
		"whose score could be inferred if theirs is released: %d.",
		s.Bank.Party, s.Bank.Unscored, s.Bank.SingleSource)
	if s.manifest.MinAmount > 0 {
		list.addf("Edges of %s below min_amount, also within the bank: %d.", s.Bank.Party, s.Bank.Small)
	}
	if s.Bank.NotOpened > 0 {
		limit := "open_share"
		if s.Alerts != nil {
			limit = "alert_share"
		}
		list.addf("Accounts with only a score alone, because %s did not release their joint score: %d.",
			limit, s.Bank.NotOpened)
	}
	if s.Bank.Withheld > 0 {
		list.addf("Accounts whose scores were withheld, since they have fewer foreign sources than min_sources: %d.",
			s.Bank.Withheld)
	}
	return append(list, "Limits that the members had agreed on: "+s.agreedLimits()+".")
}

// agreedLimits describes the agreed limits on a bank's number of accounts, and on its number of
// accounts with exactly one foreign payer.
func (s *Session) agreedLimits() string {
	accounts, single := "no limit on", "no limit on"
	if s.manifest.MaxAccounts > 0 {
		accounts = fmt.Sprint("at most ", s.manifest.MaxAccounts)
	} else if len(s.Ceilings) > 0 {
		accounts = "a ceiling on the"
	}
	if s.manifest.LimitDisclosure {
		single = fmt.Sprint("at most ", s.manifest.MaxSingleSource)
	}
	return accounts + " accounts of a bank, " + single + " accounts with a single foreign source"
}

// privateDuties lists the steps that each bank must take to limit disclosure. An auditor cannot
// check these steps from the log, because their results are encrypted.
func (s *Session) privateDuties() (list []string) {
	if s.manifest.MinAmount > 0 {
		list = append(list, "excluded its small edges")
	}
	if s.manifest.Noise > 0 {
		list = append(list, "added its noise")
	}
	if s.manifest.OpenShare > 0 {
		list = append(list, "requested joint scores only for its top accounts by score alone")
	}
	if s.manifest.AlertShare > 0 {
		list = append(list, "brought only its own accounts to the comparison, and sent correct masks and shares")
	}
	return list
}

// limits lists the questions that the audit cannot answer. If a member's computation was replayed,
// the bank argument is the replayed session; otherwise it is nil.
func (r *Report) limits(bank *Session) []string {
	list := texts{"Whether a bank's data were true.",
		"Times, and the order within a round, come from the servers. They are not signed, " +
			"so anyone who handled an evidence file could have changed them."}
	if slices.ContainsFunc(r.Sessions, (*Session).reliesOnHonestKey) {
		list = append(list, "Whether the key was generated honestly, unless every bank's side of the key generation "+
			"is replayed. Unless the key is verified and has at least 2048 bits, one bank that lies in it "+
			"may learn the whole key without failing a public check.")
	}
	if slices.ContainsFunc(r.Sessions, func(s *Session) bool { return s.Protocol == schema.Propagate }) {
		list = append(list, "What a bank has learned. One that modifies its program or edits its books "+
			"may learn any score that is sent to it, however few are released.")
	}
	for _, s := range r.Sessions {
		switch {
		case s.State != session.Ended:
			list.addf("Whether records of the last round of %s are missing: "+
				"only the next round would have shown that.", s.Session)
		case s.Protocol == schema.Propagate:
			list.addf("Whether a member complained while the scores of %s were being decrypted: "+
				"no later signature covers such a complaint, so it could be missing here. "+
				"Another copy of the log may have it.", s.Session)
		}
	}
	for _, s := range r.Sessions {
		list = append(list, s.unverifiable()...)
		if duties := s.privateDuties(); duties != nil {
			list.addf("Whether a bank in %s %s, unless its side is replayed.", s.Session, human.List(duties))
		}
	}
	if bank == nil {
		return append(list, "What a bank computed in private. "+
			"A replay on its premises shows that, or one with a grant for this session.")
	}
	var others []string
	for _, name := range bank.members {
		if name != bank.Bank.Party {
			others = append(others, name)
		}
	}
	list.addf("What %s computed in private: each needs a replay of its own.", human.List(others))
	if bank.Bank.Granted && !bank.manifest.OwnKey() {
		list = append(list, "The partial decryptions of "+bank.Bank.Party+" were not recomputed, since a grant has "+
			"no share of the key. Their proofs were verified.")
	}
	return list
}
