package config

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/txtar"

	"riskprop/schema"
)

// Terms holds an invitation's agreed settings for one month.
type Terms struct {
	Month      string
	Session    *Session
	Consortium *Consortium // the month's parties; nil if Month precedes the first edition
	Version    int         // invitation format version for this month: 1 or 2
	Edition    int         // number of editions in the whole invitation
	MaxRuns    int         // maximum runs of the month; the default is 1, or 0 (no limit) in version 1

	// Digest is a hash of the version, log name, manifest, Codes, start_by, ceilings and
	// mean_score, independent of their formatting. It is zero if Month precedes the first edition.
	Digest [32]byte
	Codes  [32]byte // digest of the bank codes, the time zone, the currency and the rates

	excerpt *Excerpt
}

// Terms returns the terms for month, such as "2026-11" or "last". A month before the first edition
// gets that edition's terms, with a nil Consortium.
func (v *Invitation) Terms(month string) (Terms, error) {
	s, c, err := v.Month(month)
	if err != nil {
		return Terms{}, err
	}
	month = s.propagate.Covers
	t := v.terms(max(month, v.months[0]))
	result := Terms{Month: month, Session: s, Consortium: c, Version: t.version(), Edition: len(v.months),
		MaxRuns: int(t.maxRuns(s)), Codes: t[codesSection].codes.digest()}
	if c == nil {
		return result, nil
	}
	manifest, err := s.PropagateManifest(c, [32]byte{})
	if err != nil {
		return Terms{}, err
	}
	result.excerpt = &Excerpt{Version: uint8(result.Version), Log: t.log(month),
		Manifest: schema.Encode(manifest), Codes: result.Codes[:], StartBy: max(0, s.StartBy.Unix()),
		Ceilings: s.Ceilings, MeanScore: uint32(math.Round(s.MeanScore * schema.ShareUnit))}
	result.Digest = result.excerpt.digest()
	return result, nil
}

// Expired reports whether the month's deadline has passed.
func (t Terms) Expired() bool { return Review{Now: time.Now()}.expired(t.Session) }

// monthTerms reads the session fields that are not part of the manifest: ceilings, mean_score and
// start_by.
func (m *yamlMap) monthTerms(s *Session) {
	if len(entries(m.fields["max_accounts"])) > 0 {
		m.ceilings(s)
	}
	if !s.propagate.OwnKey() {
		m.forbid("this needs version: 5: change the version, or remove the line", "start_by")
		if s.Ceilings != nil {
			m.refuse("max_accounts", "a number for each member needs version: 5: change the version, "+
				"or use one number for all")
		}
	}
	if m.has("mean_score") {
		m.meanScore(s)
	}
	if m.has("start_by") {
		s.StartBy = m.deadline("start_by")
	}
	if !s.Deadline.IsZero() && !s.StartBy.Add(s.Grace).Before(s.Deadline) {
		s.Warnings = append(s.Warnings, s.file+": start_by plus the grace period leaves no time before the deadline, "+
			"so monthly can never proceed without a late bank: choose an earlier start_by, or remove the line")
	}
}

// AsOf returns the invitation truncated after the given edition, or v itself if edition is out of
// range. It includes further editions if they are needed to make the result valid.
func (v *Invitation) AsOf(edition int) *Invitation {
	if edition <= 0 || edition >= len(v.months) {
		return v
	}
	archive := txtar.Parse(v.text)
	begun := 0
	for i, part := range archive.Files {
		if !strings.HasPrefix(part.Name, fromPrefix) {
			continue
		}
		if begun >= edition {
			text := txtar.Format(&txtar.Archive{Comment: archive.Comment, Files: archive.Files[:i]})
			if earlier, err := ParseInvitation("the invitation", text); err == nil {
				return earlier
			}
		}
		begun++
	}
	return v
}

func (t terms) version() int {
	if _, upgraded := t[version2Section]; upgraded {
		return 2
	}
	return 1
}

// maxRuns returns the effective run limit for s, or 0 if there is none.
func (t terms) maxRuns(s *Session) uint32 {
	if s.propagate.MaxRuns == 0 && t.version() == 2 {
		return 1
	}
	return s.propagate.MaxRuns
}

var attemptSuffix = regexp.MustCompile(`-try[0-9]+$`)

// checkAttemptNames returns an error if id is too long for an attempt suffix (-tryN) or already has
// one.
func checkAttemptNames(id string) error {
	const longest = schema.MaxSession - len("-try9999")
	if len(id) > longest || attemptSuffix.MatchString(id) {
		return fmt.Errorf("cannot append an attempt number to the session name %s: in the session template, use a "+
			"name of at most %d characters, including the month, that does not end in -try and a number", id, longest)
	}
	return nil
}

func (c codes) digest() [32]byte {
	var zone []byte
	if c.zone != nil {
		zone = []byte(c.zone.String())
	}
	parts := [][]byte{zone}
	for _, code := range slices.Sorted(maps.Keys(c.banks)) {
		parts = append(parts, []byte(code), []byte(c.banks[code]))
	}
	if c.currency != "" {
		parts = append(parts, nil, []byte(c.currency)) // nil is a safe separator: no bank code is empty
	}
	for _, code := range slices.Sorted(maps.Keys(c.rates)) {
		parts = append(parts, []byte(code), fmt.Append(nil, uint64(c.rates[code])))
	}
	return schema.Digest("riskprop/v1 codes", parts...)
}
