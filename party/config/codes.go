package config

import (
	"fmt"
	"slices"
	"time"

	"riskprop/schema"
)

// codes are the part of a mapping that is the same at all banks.
type codes struct {
	banks map[string]string // members, by code
	zone  *time.Location    // nil: not given
}

func parseCodes(file string, data []byte) (codes, error) {
	m := open(&document{file: file, limits: mapLimits}, data, []string{"zone", "banks"})
	return codes{m.banks(), m.mapZone("zone", new(Time))}, m.verdict(nil)
}

// banks is the optional field with the names of banks by their codes.
func (m *mapping) banks() map[string]string {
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

// Complete gives a bank's mapping the dates of a month, such as 2026-11, and the bank codes and the
// time zone for that month. For a month before the bank joined, they are those of its first month.
func (v *Invitation) Complete(m *Map, bank, month string) error {
	start, err := time.Parse(monthLayout, month)
	if err != nil || m.Time.Layout == "" {
		return fmt.Errorf("no rows can be chosen for the month %.40q: write it as in 2026-11, "+
			"and map a column of dates with transactions.time and time.layout", month)
	}
	m.Time.Start, m.Time.End = start, start.AddDate(0, 1, -1)
	i := slices.IndexFunc(v.months, func(from string) bool { return v.terms(max(from, month)).has(bank) })
	if i < 0 {
		return fmt.Errorf("the invitation has no member %q in %s or later: name one with --bank", bank, month)
	}
	shared := v.terms(max(v.months[i], month))[codesSection].codes
	if own := m.Time.Zone; shared.zone != nil {
		if own != nil && own.String() != shared.zone.String() {
			return fmt.Errorf("time.zone is %s: write the invitation's, %s, and that of the export under "+
				"time.export_zone", own, shared.zone)
		}
		m.Time.Zone = shared.zone
	}
	if m.Banks == nil && shared.banks != nil {
		m.Banks = make(map[string]string)
	}
	for code, name := range shared.banks {
		if own, listed := m.Banks[code]; listed && own != name {
			return fmt.Errorf("banks.%s is %s, and %s in the invitation: remove the line", code, own, name)
		}
		m.Banks[code] = name
	}
	return nil
}
