package config

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"riskprop/party/dates"
	"riskprop/party/human"
	"riskprop/schema"
)

// safeguard says whether a change of a session parameter protects a bank less, and in which way.
type safeguard struct {
	weaker bool
	effect string
}

// safeguards classifies the change of each parameter from a to b, by its name in Fields.
func safeguards(a, b schema.PropagateManifest) map[string]safeguard {
	return map[string]safeguard{
		"threshold": {b.Threshold < a.Threshold,
			fmt.Sprintf("any %d members can decrypt together", b.Threshold+1)},
		"key_bits":    {b.KeyBits < a.KeyBits, "the key is easier to break"},
		"randomizer":  {a.FullRandomizer && !b.FullRandomizer, "encryption rests on a further assumption"},
		"alert_share": {raised(a.AlertShare, b.AlertShare), "each bank gets more joint scores"},
		"open_share":  {raised(a.OpenShare, b.OpenShare), "more accounts can get a joint score"},
		"max_runs":    {raised(a.MaxRuns, b.MaxRuns), "a month can run more often, and each run discloses more"},
		"max_edges":   {b.MaxEdges > a.MaxEdges, "a bank can make another hold more data"},
		"noise":       {b.Noise < a.Noise, "the scores that leave a bank are more exact"},
		"min_amount":  {b.MinAmount < a.MinAmount, "smaller payments carry a score"},
		"min_sources": {max(b.MinSources, 1) < a.MinSources, "scores with fewer foreign sources are opened"},
		"disclosure.max_single_source": {
			a.LimitDisclosure && (!b.LimitDisclosure || b.MaxSingleSource > a.MaxSingleSource),
			"more scores may reveal that of a single foreign account"},
		"mismatch": {a.FailOnMismatch && !b.FailOnMismatch, "a false amount no longer stops the session"},
		"max_unmatched": {a.LimitUnmatched && (!b.LimitUnmatched || b.MaxUnmatched > a.MaxUnmatched),
			"scores are sent to a bank whose data fit less well"},
		"leave_out": {len(without(a.LeaveOut, b.LeaveOut)) > 0, "further kinds of payment carry a score"},
		"method":    {b.Neighbourhood && !a.Neighbourhood, "the scores of payees leave the bank too"},
		"grace":     {b.Grace < a.Grace, "the others go on sooner without a slow bank"},

		// These have their own checks, in the methods repetition, parties and ceilings.
		"session": {}, "deadline": {}, "roster": {}, "max_accounts": {},
		// checkTemplate allows one value.
		"version": {}, "covers": {},
		// These define the score, and limit nothing.
		"periods": {}, "delta": {}, "rules": {}, "outside": {}, "score_bits": {}, "weight_bits": {},
	}
}

// raised reports whether limit b is above limit a. Zero means no limit.
func raised[T uint32 | uint64](a, b T) bool {
	return cmp.Or(uint64(b), math.MaxUint64) > cmp.Or(uint64(a), math.MaxUint64)
}

// without returns the items of a list that are not in another.
func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(item string) bool { return slices.Contains(other, item) })
}

// comparison finds what gets weaker in some months.
type comparison struct {
	Review
	offered       *Invitation
	span          Months
	before, after terms
	warnings      []TermWarning
}

func (c *comparison) warn(term, format string, args ...any) {
	c.warnings = append(c.warnings, TermWarning{c.span, term, fmt.Sprintf(format, args...)})
}

func (c *comparison) run() []TermWarning {
	_, was := c.before.find(c.Self.Name)
	_, is := c.after.find(c.Self.Name)
	if !is {
		if was {
			c.warn("members", "%s is no longer a party", c.Self.Name)
		}
		return c.warnings
	}
	a, b := c.before.manifest(), c.after.manifest()
	c.ownKeys()
	c.parameters(a, b)
	c.ceilings()
	c.absence()
	c.scale()
	c.weakKey(a, b, c.Accepted == nil || !was)
	c.repetition(a, b)
	c.repeated()
	c.parties(int(b.Threshold))
	c.codes()
	c.authorities()
	c.servers()
	return c.warnings
}

func (c *comparison) parameters(a, b schema.PropagateManifest) {
	changes := safeguards(a, b)
	old := a.Fields() // in the same order, since all templates have one version
	for i, f := range b.Fields() {
		if change := changes[f.Name]; change.weaker {
			c.warn(f.Name, "%s changes from %s to %s: %s", f.Name, old[i].Value, valueText(f), change.effect)
		}
	}
}

// valueText spells out a zero that stands for no limit.
func valueText(f schema.Field) string {
	if f.Value == "0" && f.Name == "max_runs" {
		return "no limit"
	}
	return f.Value
}

// weakKey warns of a key or a threshold below the default, if that is new to the party.
func (c *comparison) weakKey(a, b schema.PropagateManifest, first bool) {
	if b.KeyBits < SecureKeyBits && (first || b.KeyBits != a.KeyBits) {
		c.warn("key_bits", "key_bits is %d, which is only for tests: real data need at least %d",
			b.KeyBits, SecureKeyBits)
	}
	members := len(c.after.consortium().Members)
	grown := members > len(c.before.consortium().Members)
	if most := (members - 1) / 2; int(b.Threshold) < most && b.Threshold >= a.Threshold && (first || grown) {
		c.warn("threshold", "threshold is %d, and could be %d: any %d of the %d members can decrypt together",
			b.Threshold, most, b.Threshold+1, members)
	}
}

// repetition warns of what lets a month run later, or again.
func (c *comparison) repetition(a, b schema.PropagateManifest) {
	if raised(c.firstSession(c.before).propagate.Deadline, c.firstSession(c.after).propagate.Deadline) {
		c.warn("deadline", "the deadline is later, or removed: a month's session stays open for longer")
	}
	if c.Accepted != nil && a.Session != b.Session && c.span.From < dates.Month(c.Now) {
		c.warn("session", "the session has another name: a month that has run can run again and disclose more, "+
			"or go back to an earlier result")
	}
	old, log := c.before.logName(), c.after.logName()
	if c.Accepted != nil && old != log && (c.span.From < dates.Month(c.Now) || c.after[logSection].log == "") {
		c.warn("log", "the log changes from %s to %s: max_runs counts the runs on the old one only by each bank's "+
			"own files, and under riskprop 0.3.0 not at all", old, log)
	}
}

// repeated warns of a month that is repeated, or no longer is.
func (c *comparison) repeated() {
	if c.span.From != c.span.Until {
		return
	}
	month := c.span.From
	switch before, after := c.Accepted.repeatedAs(month), c.offered.repeatedAs(month); {
	case after == before:
	case after == "":
		c.warn("repeat_undone", "the repeat %s is undone: if it is still needed, the operator runs "+
			"riskprop invite --repeat %s again", before, month)
	default:
		c.warn("repeat", "the month is repeated as %s: a further run can open other accounts, lets banks average "+
			"out noise, and shows them the effect of every change in the data or the members", after)
	}
}

// firstSession returns that of the span's first month, or of the current month if there is no first.
func (c *comparison) firstSession(t terms) *Session {
	s, err := t.session(cmp.Or(c.span.From, dates.Month(c.Now)))
	if err != nil { // out of range
		return new(Session)
	}
	return s
}

// parties warns of new holders of the key, and of new readers of the log. A bank that only joins is
// no reason, unless enough join to decrypt on their own.
func (c *comparison) parties(threshold int) {
	before, after := c.before.consortium(), c.after.consortium()
	for _, p := range after.parties() {
		old, found := before.Find(p.Name)
		switch {
		case p.Name == c.Self.Name:
		case p.Role != Member && p != old:
			c.warn(string(p.Role), "the %s %s has a new login, which can read the log: confirm it with %s",
				p.Role, p.Name, p.Name)
		case found && !p.sameKeys(old):
			c.warn("keys", "%s has other keys: confirm with %s, not through the operator, that it has replaced "+
				"its identity", p.Name, p.Name)
		}
	}
	added := without(after.roster.Names(), append(before.roster.Names(), c.Self.Name))
	gone := without(before.roster.Names(), after.roster.Names())
	if len(added) > threshold {
		c.warn("members", "the new members %s can decrypt without any other", human.List(added))
	} else if len(added) > 0 && len(gone) > 0 {
		c.warn("members", "the members include %s in place of %s", human.List(added), human.List(gone))
	}
}

// codes warns of another currency, and of bank codes that pass from one member to another.
func (c *comparison) codes() {
	was, is := c.before[codesSection].codes, c.after[codesSection].codes
	if was.currency != "" && is.currency != was.currency {
		c.warn("currency", "the currency changes from %s to %s, and with it what min_amount is worth",
			was.currency, cmp.Or(is.currency, "any"))
	}
	before, after := SplitCodes(was.banks), SplitCodes(is.banks)
	moved := make(map[string]bool)
	for code, name := range after {
		if old, found := before[code]; found && old != name {
			moved[old+" to "+name] = true
		}
	}
	for _, move := range slices.Sorted(maps.Keys(moved)) {
		c.warn("codes", "bank codes pass from %s, which can then get the scores that go with their payments", move)
	}
}

// authorities warns if further CAs can vouch for a server.
func (c *comparison) authorities() {
	before, after := c.before[caSection].summary, c.after[caSection].summary
	if len(before) > 0 && len(after) == 0 {
		c.warn("ca", "any CA that this system trusts can vouch for the servers")
	} else if len(without(after, before)) > 0 {
		c.warn("ca", "a new CA can vouch for the servers")
	}
}

// SharedAccountRisk says what a consortium gives up when its parties share one NATS account.
// It is exported for riskprop's own commands.
const SharedAccountRisk = "all parties share one NATS account: messages stay signed and sealed, but anyone with a " +
	"login to it can block a bank, make it look absent, delete or roll back the log, and copy every record"

// servers warns of a shared account and of connections without TLS, for as long as they last.
func (c *comparison) servers() {
	s := c.after[serversSection]
	if s.sharedAccount {
		c.warn("shared_account", "%s; for real data, give each party an account", SharedAccountRisk)
	}
	if s.allowNonTLS {
		c.warn("allow_non_tls", "connections need no TLS: anyone on the network can read a password or token, "+
			"copy the records, and act as the server")
	}
}
