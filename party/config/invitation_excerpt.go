package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"riskprop/schema"
)

// Excerpt has exactly what [Terms.Digest] covers. Unlike an invitation, it shows no servers, bank
// codes or other months. It is exported for riskprop's own commands.
type Excerpt struct {
	Version  uint8          `json:"version"`
	Log      string         `json:"log"`
	Manifest []byte         `json:"manifest"` // of the first attempt, with all members
	Codes    []byte         `json:"codes"`    // their digest
	StartBy  int64          `json:"start_by"` // Unix time, or 0
	Ceilings map[string]int `json:"ceilings,omitempty"`

	MeanScore uint32 `json:"mean_score,omitempty"` // in units of 1/schema.ShareUnit
}

// Excerpt returns the excerpt of terms that have a consortium.
func (t Terms) Excerpt() Excerpt { return *t.excerpt }

func (e Excerpt) digest() [32]byte {
	parts := [][]byte{{e.Version}, []byte(e.Log), e.Manifest, e.Codes, strconv.AppendInt(nil, e.StartBy, 10)}
	for _, name := range slices.Sorted(maps.Keys(e.Ceilings)) {
		parts = append(parts, []byte(name), []byte(strconv.Itoa(e.Ceilings[name])))
	}
	if e.MeanScore > 0 { // a single part, where a ceiling has two
		parts = append(parts, fmt.Append(nil, e.MeanScore))
	}
	return schema.Digest("riskprop/v1 terms", parts...)
}

// Terms returns the terms of an untrusted excerpt, without Edition, MaxRuns and Codes.
func (e Excerpt) Terms(c *Consortium) (Terms, error) {
	m, err := schema.Decode[schema.PropagateManifest](e.Manifest, schema.MaxHead)
	if err != nil {
		return Terms{}, err
	}
	if err := errors.Join(m.Validate(), schema.ValidateThreshold(int(m.Threshold), len(c.Members))); err != nil {
		return Terms{}, err
	}
	if m.Roster != c.roster.Digest() || !IsMonth(m.Covers) || e.StartBy < 0 || e.StartBy > schema.MaxDeadline {
		return Terms{}, errors.New("the month's terms are invalid or belong to another consortium")
	}
	s := sessionOf(m)
	s.Ceilings = e.Ceilings
	s.MeanScore = float64(e.MeanScore) / schema.ShareUnit
	if e.StartBy > 0 {
		s.StartBy = time.Unix(e.StartBy, 0).UTC()
	}
	return Terms{Month: m.Covers, Session: s, Consortium: c, Version: int(e.Version), Digest: e.digest(),
		excerpt: &e}, nil
}
