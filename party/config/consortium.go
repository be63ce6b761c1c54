package config

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"riskprop/schema"
)

// Consortium holds the parties and the threshold, which are agreed before the first session. It is
// created by [NewConsortium] or [ParseConsortium] and must not be modified.
type Consortium struct {
	Threshold int      // decryption requires Threshold+1 members
	Members   []Public // sorted by name
	Operator  Public
	Auditor   *Public // nil if the consortium has no auditor
	roster    *schema.Roster

	// Former holds the other consortia that appear in the invitation, one per distinct roster,
	// newest first.
	Former []*Consortium

	// Invitation is the invitation that [ParseConsortium] read this consortium from, or nil.
	Invitation *Invitation

	// Absent names the banks that [Terms.Without] or [Terms.Subset] removed from Members.
	Absent []string
}

// NewConsortium builds a consortium from the parties' public files, in any order: 3 to 31 members,
// one operator and at most one auditor. Names and keys must be unique. A threshold of 0 selects the
// maximum, floor((n-1)/2) for n members.
func NewConsortium(publics []Public, threshold int) (*Consortium, error) {
	c := &Consortium{Threshold: threshold}
	operators, auditors := []string{}, []string{}
	for _, p := range publics {
		switch p.Role {
		case Member:
			c.Members = append(c.Members, p)
		case Operator:
			c.Operator = p
			operators = append(operators, p.Name)
		case Auditor:
			c.Auditor = &p
			auditors = append(auditors, p.Name)
		default:
			return nil, fmt.Errorf("party %.40q has no role", p.Name)
		}
	}
	switch {
	case len(operators) == 0:
		return nil, errors.New("the operator's public file is missing: add it, " +
			"such as operator/operator.pub.yaml (from riskprop init operator --role operator)")
	case len(operators) > 1:
		return nil, fmt.Errorf("there are %d operators (%s): only one is allowed",
			len(operators), strings.Join(operators, ", "))
	case len(auditors) > 1:
		return nil, fmt.Errorf("there are %d auditors (%s): only one is allowed",
			len(auditors), strings.Join(auditors, ", "))
	}
	if threshold == 0 {
		c.Threshold = (len(c.Members) - 1) / 2
	}
	if err := c.complete(); err != nil {
		if len(c.Members) < schema.MinMembers {
			err = fmt.Errorf("%w: add another bank's public file (the operator and the auditor are not members)", err)
		}
		return nil, err
	}
	return c, nil
}

// complete sorts the members, builds the roster, and validates the threshold, names and keys.
func (c *Consortium) complete() error {
	slices.SortFunc(c.Members, func(a, b Public) int { return cmp.Compare(a.Name, b.Name) })
	members := make([]schema.Member, len(c.Members))
	for i, p := range c.Members {
		members[i] = schema.Member{Name: p.Name, Sign: p.Sign, Seal: p.Seal}
	}
	roster, err := schema.NewRoster(members)
	if err != nil {
		return err
	}
	c.roster = roster
	if err := schema.ValidateThreshold(c.Threshold, len(members)); err != nil {
		return err
	}
	names, nkeys := map[string]bool{}, map[string]string{}
	for _, p := range c.Parties() {
		if err := schema.ValidateName(p.Name); err != nil {
			return err
		}
		if names[p.Name] {
			return fmt.Errorf("two parties have the name %s: names must be unique across all roles", p.Name)
		}
		names[p.Name] = true
		if err := checkNKey(p.NKey); err != nil {
			return fmt.Errorf("nkey of %s: %w", p.Name, err)
		}
		if owner, twice := nkeys[p.NKey]; twice {
			return fmt.Errorf("%s and %s have the same nkey: every party needs its own identity", owner, p.Name)
		}
		nkeys[p.NKey] = p.Name
	}
	return nil
}

// Parties returns the members, the operator, and the auditor if there is one.
func (c *Consortium) Parties() []Public {
	all := append(slices.Clone(c.Members), c.Operator)
	if c.Auditor != nil {
		all = append(all, *c.Auditor)
	}
	return all
}

// Find returns the public details of the named party, whatever its role.
func (c *Consortium) Find(name string) (Public, bool) {
	for _, p := range c.Parties() {
		if p.Name == name {
			return p, true
		}
	}
	return Public{}, false
}

// All returns c followed by c.Former.
func (c *Consortium) All() []*Consortium { return append([]*Consortium{c}, c.Former...) }

// Rosters returns the rosters of [Consortium.All].
func (c *Consortium) Rosters() (rosters []*schema.Roster) {
	for _, one := range c.All() {
		rosters = append(rosters, one.Roster())
	}
	return rosters
}

// WithRoster returns the consortium in [Consortium.All] that has the given roster, or nil.
func (c *Consortium) WithRoster(roster *schema.Roster) *Consortium {
	for _, one := range c.All() {
		if one.roster.Digest() == roster.Digest() {
			return one
		}
	}
	return nil
}

// ParseConsortium parses a consortium file or an invitation, and verifies the roster digest.
func ParseConsortium(file string, data []byte) (*Consortium, error) {
	if !isInvitation(data) {
		return parseConsortium(file, data)
	}
	v, err := ParseInvitation(file, data)
	if err != nil {
		return nil, err
	}
	c := v.Consortium()
	c.Invitation = v
	return c, nil
}

func parseConsortium(file string, data []byte) (*Consortium, error) {
	m := parse(file, data, "threshold", "roster", "members", "operator", "auditor")
	if m.has("stream") {
		m.doc.err = nil // replace the generic unknown-key error with a specific one
		m.refuse("stream", "no longer supported: recreate this file with riskprop consortium, and set log: "+
			"NAME in each party's configuration unless the log is "+DefaultLog)
	}
	c := &Consortium{Threshold: int(m.count("threshold", schema.MaxMembers))}
	digest := m.hex32("roster")
	for _, entry := range m.mappings("members", schema.MaxMembers, "name", "sign", "seal", "nkey") {
		p := Public{Version: fileVersion, Role: Member}
		entry.public(&p)
		c.Members = append(c.Members, p)
	}
	c.Operator = Public{Version: fileVersion, Role: Operator}
	m.mapping("operator", "name", "nkey").public(&c.Operator)
	if m.has("auditor") {
		c.Auditor = &Public{Version: fileVersion, Role: Auditor}
		m.mapping("auditor", "name", "nkey").public(c.Auditor)
	}
	if m.doc.err == nil {
		m.doc.err = m.verdict(c.complete())
	}
	if m.doc.err == nil && c.roster.Digest() != digest {
		m.refuse("roster", fmt.Sprintf("does not match the hash of the members below (%x): "+
			"a name or a key was changed", c.roster.Digest()))
	}
	if err := m.verdict(nil); err != nil {
		return nil, err
	}
	return c, nil
}

// Marshal returns the text of the consortium file.
func (c *Consortium) Marshal() []byte {
	text := fmt.Appendf(nil, "version: %d\nthreshold: %d\nroster: %x\nmembers:\n",
		fileVersion, c.Threshold, c.roster.Digest())
	for _, p := range c.Members {
		text = fmt.Appendf(text, "  - name: %s\n    sign: %s\n    seal: %s\n    nkey: %s\n",
			quoted(p.Name), p.Sign, p.Seal, p.NKey)
	}
	text = fmt.Appendf(text, "operator:\n  name: %s\n  nkey: %s\n", quoted(c.Operator.Name), c.Operator.NKey)
	if c.Auditor != nil {
		text = fmt.Appendf(text, "auditor:\n  name: %s\n  nkey: %s\n", quoted(c.Auditor.Name), c.Auditor.NKey)
	}
	return text
}

// Roster returns the member list in the form that sessions use.
func (c *Consortium) Roster() *schema.Roster { return c.roster }

// Fingerprint returns a digest of the threshold and the parties' roles, names and keys, for
// comparing by telephone: 128 bits as 8 groups of 4 hexadecimal digits.
func (c *Consortium) Fingerprint() string {
	parts := [][]byte{[]byte(strconv.Itoa(c.Threshold))}
	for _, p := range c.Parties() {
		parts = append(parts, []byte(p.Role), []byte(p.Name), p.Sign[:], p.Seal[:], []byte(p.NKey))
	}
	return fingerprint(schema.Digest("riskprop/v1 consortium", parts...))
}

// fingerprintSize is the number of bytes of a digest that a fingerprint shows.
const fingerprintSize = 16

func fingerprint(digest [32]byte) string { return hexGroups(digest[:fingerprintSize], 2) }

// hexGroups formats data in hexadecimal, in hyphen-separated groups of size bytes.
func hexGroups(data []byte, size int) string {
	var groups []string
	for group := range slices.Chunk(data, size) {
		groups = append(groups, hex.EncodeToString(group))
	}
	return strings.Join(groups, "-")
}
