package config

import (
	"path"
	"slices"
)

// Source describes one layout in which a system exports transactions. Its Map holds only per-table
// settings; periods, banks, rates, accounts and scores come from the enclosing mapping.
type Source struct {
	Name  string   // name of the exporting system, shared by all its layouts
	Files []string // [path.Match] patterns for the end of a file's path; nil matches any file
	Map
}

const (
	maxSources      = 100
	belongsToSource = "move this into each source to which it applies"
	needsDates      = "a mapping with sources needs dates: write a layout such as YYYY-MM-DD"
)

// formatKeys and rowKeys list the YAML keys read by mapFormat and mapRows, respectively.
var (
	formatKeys = []string{"delimiter", "decimal", "encoding", "sheet", "header", "missing"}
	rowKeys    = []string{"transactions", "negative", "direction", "reversals", "only", "skip", "ignore", "cash"}
)

// mapSources reads the "sources" list. Sources do not inherit the top-level layout, so top-level
// keys that would have no effect are rejected.
func (m *yamlMap) mapSources(described *Map) {
	if !m.has("sources") {
		return
	}
	if !m.has("transactions") {
		m.forbid(belongsToSource, rowKeys...)
		if !m.has("accounts") {
			m.forbid(belongsToSource, formatKeys...)
		}
	}
	keys := slices.Concat([]string{"name", "files", "time", "currency"}, formatKeys, rowKeys)
	for _, entry := range m.mappings("sources", maxSources, keys...) {
		s := Source{Name: entry.text("name"), Files: entry.patterns("files")}
		entry.mapRows(&s.Map)
		entry.mapFormat(&s.Map)
		s.Currency = entry.currency()
		f := entry.mapping("time", "layout", "export_zone")
		entry.mapTimeLayout(f, &s.Map)
		if s.Time.Layout == "" {
			f.refuse("layout", needsDates)
		}
		s.Time.ExportZone = f.mapZone("export_zone", &s.Time)
		described.Sources = append(described.Sources, s)
	}
}

// checkSourceTimes rejects top-level time settings that are incompatible with the sources.
func (m *yamlMap) checkSourceTimes(described *Map) {
	for _, s := range described.Sources {
		if described.Time.Layout == "" {
			m.refuse("time", needsDates)
		}
		if s.Time.ExportZone != nil && described.Time.Zone == nil {
			m.refuse("time", "a source has an export_zone, so set time.zone to the consortium's time zone")
		}
	}
}

// patterns reads an optional field holding one path pattern or a list of them.
func (m *yamlMap) patterns(key string) []string {
	if !m.has(key) {
		return nil
	}
	valid := func(pattern string) error {
		_, err := path.Match(pattern, "")
		return err
	}
	if _, single := scalarText(m.fields[key]); !single {
		return m.texts(key, maxPairs, valid)
	}
	pattern := m.text(key)
	m.check(key, valid(pattern))
	return []string{pattern}
}

// hasColumn reports whether the field selected by column is set in m or in any of its sources.
func (m *Map) hasColumn(column func(TransactionColumns) string) bool {
	return column(m.Transactions) != "" ||
		slices.ContainsFunc(m.Sources, func(s Source) bool { return column(s.Transactions) != "" })
}
