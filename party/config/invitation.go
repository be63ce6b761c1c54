package config

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/tools/txtar"

	"riskprop/schema"
)

// maxInvitation is the largest size of an invitation, in bytes.
const maxInvitation = 4 << 20

// An invitation is a txtar archive. Each edition begins with an empty section "from MONTH", and has
// the sections that differ from the edition before it.
const (
	invitationKind = "riskprop invitation"
	invitationHead = invitationKind + ", version 1\n"

	fromPrefix = "from "
	anyMonth   = "the start"

	consortiumSection = "consortium.yaml"
	earlierSection    = "earlier.yaml" // a consortium from before the first invitation; may be repeated
	serversSection    = "servers.yaml"
	caSection         = "ca.pem" // empty: the system's roots
	sessionSection    = "session.yaml"
	codesSection      = "codes.yaml"
)

// Invitation has everything that the parties of a consortium share, and has shared. It only grows:
// a change appends an edition, which applies from a month on. Servers, log and CA are always those
// of the last edition. The zero value has no edition yet, and serves only for [Invitation.Amend].
type Invitation struct {
	text     []byte
	editions []*edition
	rosters  []*Consortium // of all editions and earlier sections, the oldest first
}

// edition is the terms of a consortium after a change.
type edition struct {
	from       string              // the first month; empty: any
	sections   map[string][]byte   // including those inherited
	summary    map[string][]string // by section: what it says, for people
	consortium *Consortium
	servers    []string
	log        string
	codes      codes
}

func isInvitation(data []byte) bool {
	return bytes.HasPrefix(bytes.TrimLeft(data, "\ufeff \t\r\n"), []byte(invitationKind))
}

// ParseInvitation parses an invitation, and checks every edition.
func ParseInvitation(file string, data []byte) (*Invitation, error) {
	return parseInvitation(file, data, nil)
}

// parseInvitation names a section in errors by its path in sources, if it has one.
func parseInvitation(file string, data []byte, sources map[string]string) (*Invitation, error) {
	v := &Invitation{text: plainText(data)}
	archive := txtar.Parse(v.text)
	if string(archive.Comment) != invitationHead {
		return nil, fmt.Errorf("%s does not begin with the line %q: use the file as riskprop invite wrote it, "+
			"in UTF-8, and the same release as the operator", file, strings.TrimSpace(invitationHead))
	}
	if len(v.text) > maxInvitation {
		return nil, fmt.Errorf("%s would have more than %d bytes: list fewer bank codes", file, maxInvitation)
	}
	e := &edition{sections: map[string][]byte{}, summary: map[string][]string{}}
	for i, section := range archive.Files {
		from, begins := strings.CutPrefix(section.Name, fromPrefix)
		source, known := sources[section.Name]
		if !known {
			source = fmt.Sprintf("%s, section %.40q", file, section.Name)
		}
		switch {
		case !utf8.Valid(section.Data) || bytes.ContainsFunc(section.Data, isInvisible):
			return nil, fmt.Errorf("%s: this is not plain UTF-8 text: remove the invisible characters", source)
		case begins && len(section.Data) == 0 && (IsMonth(from) || from == anyMonth):
			next := *e
			next.from = strings.TrimPrefix(from, anyMonth)
			next.sections = maps.Clone(e.sections)
			next.summary = maps.Clone(e.summary)
			e = &next
			v.editions = append(v.editions, e)
		case i > 0:
			if err := v.read(e, section, source); err != nil {
				return nil, err
			}
		default:
			return nil, fmt.Errorf("%s: no edition begins here: use the file as riskprop invite wrote it", source)
		}
	}
	if len(v.editions) == 0 {
		return nil, fmt.Errorf("%s is cut off: get the file again", file)
	}
	for _, e := range v.editions {
		if err := e.check(); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	return v, nil
}

// plainText undoes what mail programs and editors do to a text.
func plainText(data []byte) []byte {
	text := strings.Trim(plainSpace.Replace(string(data)), "\ufeff \t\n")
	return []byte(text + "\n")
}

func isInvisible(r rune) bool { return !unicode.IsGraphic(r) && r != '\n' && r != '\t' }

// read adds a section to an edition.
func (v *Invitation) read(e *edition, section txtar.File, source string) (err error) {
	var summary []string
	switch section.Name {
	case consortiumSection, earlierSection:
		c, err := parseConsortium(source, section.Data)
		if err != nil {
			return err
		}
		v.rosters = append(v.rosters, c)
		summary = c.summary()
		if section.Name == consortiumSection {
			e.consortium = c
		} else {
			line := fmt.Sprintf("%s of %s", c.Fingerprint(), strings.Join(c.roster.Names(), ", "))
			summary = append(slices.Clone(e.summary[earlierSection]), line)
		}
	case serversSection:
		m := parse(source, section.Data, "servers", "log")
		e.servers = m.servers()
		e.log = m.text("log")
		m.check("log", checkLog(e.log))
		summary, err = append([]string{"log " + e.log}, e.servers...), m.verdict(nil)
	case caSection:
		summary, err = summarizeCA(source, section.Data)
	case sessionSection:
		summary, err = settingsOf(section.Data), checkTemplate(source, section.Data)
	case codesSection:
		e.codes, err = parseCodes(source, section.Data)
		summary = e.codes.summary()
	default:
		err = fmt.Errorf("%s is unknown: use the file as riskprop invite wrote it", source)
	}
	e.sections[section.Name] = section.Data
	e.summary[section.Name] = summary
	return err
}

// sampleMonth stands in for any month when a template is checked.
const sampleMonth = "2026-11"

// checkTemplate returns an error unless a session file serves for every month.
func checkTemplate(file string, data []byte) error {
	for _, month := range []string{sampleMonth, "2027-02"} { // a literal month fits at most one
		s, err := parseMonthly(file, data, month)
		if err != nil {
			return err
		}
		if !s.propagate.OwnKey() || s.propagate.Covers != month || !strings.Contains(s.ID, month) {
			return fmt.Errorf("%s: write version: 3, covers: MONTH, and a session such as run-MONTH", file)
		}
	}
	return nil
}

// check returns an error if an edition is incomplete, or its sections do not fit together.
func (e *edition) check() error {
	if e.consortium == nil || e.servers == nil || e.sections[sessionSection] == nil {
		return errors.New("an invitation needs the public files, --server and --session")
	}
	for _, code := range slices.Sorted(maps.Keys(e.codes.banks)) {
		if name := e.codes.banks[code]; !e.has(name) {
			return fmt.Errorf("the bank code %s is for %s, which is not a member: correct the file of --codes, "+
				"or give its public file too", code, name)
		}
	}
	s, err := e.session(sampleMonth)
	if err == nil {
		_, err = s.PropagateManifest(e.consortium, [32]byte{})
	}
	return err
}

func (e *edition) has(member string) bool {
	_, found := e.consortium.roster.Index(member)
	return found
}

func (e *edition) session(month string) (*Session, error) {
	return parseMonthly("the invitation's session", e.sections[sessionSection], month)
}

func (v *Invitation) last() *edition { return v.editions[len(v.editions)-1] }

// inForce returns the index of the edition for a month, or -1.
func (v *Invitation) inForce(month string) int {
	for i, e := range slices.Backward(v.editions) {
		if e.from <= month {
			return i
		}
	}
	return -1
}

// Month returns the session of a month, such as 2026-11 or last, and its members. For a month before
// the first edition, the consortium is nil.
func (v *Invitation) Month(month string) (*Session, *Consortium, error) {
	_, named := cutMonth("@"+month, time.Now())
	if named == "" {
		return nil, nil, fmt.Errorf("%.40q is no month: write it as in 2026-11", month)
	}
	i := v.inForce(named)
	s, err := v.editions[max(0, i)].session(named)
	if i < 0 {
		return s, nil, err
	}
	return s, v.editions[i].consortium, err
}

// Consortium returns the parties of the last edition, with the former rosters.
func (v *Invitation) Consortium() *Consortium {
	current := *v.last().consortium
	for _, c := range slices.Backward(v.rosters) {
		if current.WithRoster(c.roster) == nil {
			current.Former = append(current.Former, c)
		}
	}
	return &current
}

// Learns reports whether the last edition's method is meant for the scores of a model.
func (v *Invitation) Learns() bool {
	s, _ := v.last().session(sampleMonth) // check has parsed it
	return s.propagate.Neighbourhood
}

// Marshal returns the text of the invitation.
func (v *Invitation) Marshal() []byte { return bytes.Clone(v.text) }

// Fingerprint returns a digest of the whole invitation, in the form of [Consortium.Fingerprint].
func (v *Invitation) Fingerprint() string {
	return fingerprint(schema.Digest("riskprop/v1 invitation", v.text))
}

// Roots returns the certificates that a file of CAs stands for: those of the last edition if it is
// an invitation, and otherwise its content.
func Roots(file string, data []byte) ([]byte, error) {
	if !isInvitation(data) {
		return data, nil
	}
	v, err := ParseInvitation(file, data)
	if err != nil {
		return nil, err
	}
	return v.last().sections[caSection], nil
}
