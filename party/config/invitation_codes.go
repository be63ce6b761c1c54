package config

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"riskprop/party/dates"
	"riskprop/schema"
)

// codes holds the export mapping settings that all banks share.
type codes struct {
	banks map[string]string // member names by bank code
	zone  *time.Location    // agreed time zone; nil if not set

	currency string // base currency; empty if not set
	rates    map[string]Rate
}

func parseCodes(file string, data []byte) (codes, error) {
	m := open(&document{file: file, limits: mapLimits}, data, []string{"zone", "banks", "currency", "rates"})
	c := codes{banks: m.banks(), zone: m.mapZone("zone", new(Time)), currency: m.currency()}
	c.rates = m.agreedRates(c.currency)
	return c, m.verdict(nil)
}

// banks reads the optional banks field, which maps bank codes to bank names.
func (m *yamlMap) banks() map[string]string {
	if !m.has("banks") {
		return nil
	}
	banks := make(map[string]string)
	m.pairs("banks", func(code, name string) error {
		banks[code] = name
		return schema.ValidateName(name)
	})
	return banks
}

// listedCode matches a BIC, an IBAN prefix or a national bank code. It is strict so that words in a
// bank's name are rarely mistaken for a list of codes.
var listedCode = regexp.MustCompile(`^([A-Z0-9]{8}|[A-Z0-9]{11}|[a-z0-9]{8}|[a-z0-9]{11}|` +
	`[A-Z]{2} ?[A-Z]{4}|[A-Z]{4}|([A-Z]{2})?[0-9 -]{3,})$`)

// SplitCodes returns a copy of banks, which maps bank codes to names. For a key that lists several
// codes, such as "BOBBNL2A, BOBBBEBB", it adds an entry for each code. [Terms.Digest] is computed
// from the unsplit keys.
func SplitCodes(banks map[string]string) map[string]string {
	split := make(map[string]string)
	// A single code may contain spaces, so a key with short words is not split at spaces.
	short := func(word string) bool { return len(word) < 8 }
	for _, key := range slices.Sorted(maps.Keys(banks)) {
		list := strings.FieldsFunc(key, func(r rune) bool { return strings.ContainsRune(",;/|", r) })
		if len(list) == 1 && !slices.ContainsFunc(strings.Fields(list[0]), short) {
			list = strings.Fields(list[0])
		}
		if slices.ContainsFunc(list, func(s string) bool { return !listedCode.MatchString(strings.TrimSpace(s)) }) {
			continue
		}
		for _, code := range list {
			split[strings.TrimSpace(code)] = banks[key]
		}
	}
	maps.Copy(split, banks)
	return split
}

// Complete fills in m with the date range, bank codes, time zone, currency and rates for the given
// month, such as "2026-11". If the bank only became a member later, the settings other than the
// date range come from its first month as a member.
func (v *Invitation) Complete(m *Map, bank, month string) error {
	start, err := time.Parse(dates.MonthLayout, month)
	if err != nil || m.Time.Layout == "" {
		return fmt.Errorf("cannot select rows for month %.40q: use the form YYYY-MM, "+
			"and map a date column with transactions.time and time.layout", month)
	}
	m.Time.Start, m.Time.End = start, start.AddDate(0, 1, -1)
	i := slices.IndexFunc(v.months, func(from string) bool { return v.terms(max(from, month)).has(bank) })
	if i < 0 {
		return fmt.Errorf("the invitation has no member %q in %s or later: name one with --bank", bank, month)
	}
	shared := v.terms(max(v.months[i], month))[codesSection].codes
	if own := m.Time.Zone; shared.zone != nil {
		if own != nil && own.String() != shared.zone.String() {
			return fmt.Errorf("time.zone is %s, but %s in the invitation: use the invitation's, "+
				"and put the export's time zone in time.export_zone", own, shared.zone)
		}
		m.Time.Zone = shared.zone
	}
	if m.Banks == nil && shared.banks != nil {
		m.Banks = make(map[string]string)
	}
	for code, name := range shared.banks {
		if own, listed := m.Banks[code]; listed && own != name {
			return fmt.Errorf("banks.%s is %s, but %s in the invitation: remove the line", code, own, name)
		}
		m.Banks[code] = name
	}
	return shared.completeRates(m)
}
