package config

import (
	"errors"
	"slices"
	"strings"
)

// Names of the findings that stop a conversion, unless a mapping lists them under "dismiss".
const (
	UnbookedRows       = "unbooked-rows"
	ReversedRows       = "reversed-rows"
	ReversalKinds      = "reversal-kinds"
	MixedStatuses      = "mixed-statuses"
	OverlappingFiles   = "overlapping-files"
	OverlappingSources = "overlapping-sources"
	IdenticalRows      = "identical-rows"
	CancelledVersions  = "cancelled-versions"
	OneDirection       = "one-direction"
	CurrencyInName     = "currency-in-name"
	MaskedIDs          = "masked-ids"
	CutOff             = "cut-off"
)

// dismissed reads the optional "dismiss" field.
func (m *yamlMap) dismissed() []string {
	if !m.has("dismiss") {
		return nil
	}
	names := []string{
		UnbookedRows, ReversedRows, ReversalKinds, MixedStatuses, OverlappingFiles, OverlappingSources, IdenticalRows,
		CancelledVersions, OneDirection, CurrencyInName, MaskedIDs, CutOff,
		"one-number-under-two-codes", "double-entry-books", "accounts-in-two-columns", "change-feeds", // table shapes
	}
	return m.texts("dismiss", len(names), func(name string) error {
		if !slices.Contains(names, name) {
			return errors.New("this must be one of " + strings.Join(names, ", "))
		}
		return nil
	})
}
