package config

import (
	"errors"
	"slices"
	"strings"
)

// Names of the findings that stop a conversion, unless a mapping lists them under "dismiss".
const (
	LostPayees         = "lost-payees"
	OverlappingFiles   = "overlapping-files"
	OverlappingSources = "overlapping-sources"
	IdenticalRows      = "identical-rows"
	CancelledVersions  = "cancelled-versions"
	OneDirection       = "one-direction"
	CurrencyInName     = "currency-in-name"
	MaskedIDs          = "masked-ids"
	CutOff             = "cut-off"
	UnreadSheets       = "unread-sheets"
	MissingDays        = "missing-days"
	SwappedDates       = "swapped-dates"
	CashKinds          = "cash-kinds"
	OwnCodes           = "own-codes"
	PlaceholderIDs     = "placeholder-ids"
	SplitIDs           = "split-ids"
)

// dismissed reads the optional "dismiss" field.
func (m *yamlMap) dismissed() []string {
	if !m.has("dismiss") {
		return nil
	}
	names := []string{
		LostPayees, OverlappingFiles, OverlappingSources, IdenticalRows,
		CancelledVersions, OneDirection, CurrencyInName, MaskedIDs, CutOff,
		UnreadSheets, MissingDays, SwappedDates, CashKinds, OwnCodes, PlaceholderIDs, SplitIDs,
		"one-number-under-two-codes", "double-entry-books", "accounts-in-two-columns", "change-feeds", // table shapes
	}
	// Mappings of release 0.10.0 may have these names, which dismiss nothing.
	retired := []string{"unbooked-rows", "reversed-rows", "reversal-kinds", "mixed-statuses"}
	return m.texts("dismiss", len(names)+len(retired), func(name string) error {
		if !slices.Contains(names, name) && !slices.Contains(retired, name) {
			return errors.New("this must be one of " + strings.Join(names, ", ") +
				"; a finding about a column is settled with ignore")
		}
		return nil
	})
}
