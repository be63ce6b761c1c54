package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"riskprop/party/dates"
	"riskprop/schema"
)

// Excerpt holds exactly the values hashed into [Terms.Digest]. Unlike an invitation, it reveals no
// servers, bank codes or other months.
type Excerpt struct {
	Version  uint8          `json:"version"`
	Log      string         `json:"log"`
	Manifest []byte         `json:"manifest"` // encoded manifest of the first attempt, assuming no member is absent
	Codes    []byte         `json:"codes"`    // digest of the codes section; see Terms.Codes
	StartBy  int64          `json:"start_by"` // start_by as a Unix time, or 0 if not set
	Ceilings map[string]int `json:"ceilings,omitempty"`

	MeanScore uint32 `json:"mean_score,omitempty"` // target mean of initial scores, times schema.ShareUnit
}

// Excerpt returns the values hashed into t.Digest. t.Consortium must not be nil.
func (t Terms) Excerpt() Excerpt { return *t.excerpt }

func (e Excerpt) digest() [32]byte {
	parts := [][]byte{{e.Version}, []byte(e.Log), e.Manifest, e.Codes, strconv.AppendInt(nil, e.StartBy, 10)}
	for _, name := range slices.Sorted(maps.Keys(e.Ceilings)) {
		parts = append(parts, []byte(name), []byte(strconv.Itoa(e.Ceilings[name])))
	}
	// MeanScore adds one element to parts and each ceiling adds two, so the encoding is
	// unambiguous.
	if e.MeanScore > 0 {
		parts = append(parts, fmt.Append(nil, e.MeanScore))
	}
	return schema.Digest("riskprop/v1 terms", parts...)
}

// Terms validates the untrusted excerpt against c and converts it to Terms, leaving Edition,
// MaxRuns and Codes unset.
func (e Excerpt) Terms(c *Consortium) (Terms, error) {
	m, err := schema.Decode[schema.PropagateManifest](e.Manifest, schema.MaxHead)
	if err != nil {
		return Terms{}, err
	}
	if err := errors.Join(m.Validate(), schema.ValidateThreshold(int(m.Threshold), len(c.Members))); err != nil {
		return Terms{}, err
	}
	if m.Roster != c.roster.Digest() || !dates.IsMonth(m.Covers) || e.StartBy < 0 || e.StartBy > schema.MaxDeadline {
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
