// Package preset provides built-in mappings for public data sets.
package preset

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

//go:embed presets
var presets embed.FS

// Names returns the names of the built-in presets.
func Names() []string {
	entries, err := presets.ReadDir("presets")
	if err != nil {
		panic("preset: " + err.Error()) // unreachable: the directory is embedded
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = strings.TrimSuffix(entry.Name(), ".yaml")
	}
	return names
}

// Load returns the mapping of the named preset.
func Load(name string) (*config.Map, error) {
	if !slices.Contains(Names(), name) {
		return nil, fmt.Errorf("unknown preset %s: choose one of %s, or use --map with your own mapping",
			human.Printable(name), strings.Join(Names(), ", "))
	}
	text, err := presets.ReadFile("presets/" + name + ".yaml")
	if err != nil {
		return nil, err
	}
	return config.ParseMap(name+".yaml", text)
}

// dataSet describes how to tell a preset's files from those of other simulators, which use the same
// column names but represent time, cash or labels differently.
type dataSet struct {
	unused     []string // columns of the data set that the preset does not map
	foreign    []string // columns that identify a similar but different data set
	positional string   // substring required in the names of columns mapped by position
	kinds      []string // valid transaction kinds; nil allows any
}

var dataSets = map[string]dataSet{
	"paysim": {
		unused: []string{"oldbalanceOrg", "oldbalanceOrig", "newbalanceOrig", "oldbalanceDest", "newbalanceDest",
			"isFlaggedFraud"},
		// These columns come from AMLSim's log, AMLGentex and AMLNet.
		foreign: []string{"alertID", "isSAR", "bankOrig", "isMoneyLaundering"},
		kinds:   []string{"CASH_IN", "CASH_OUT", "DEBIT", "PAYMENT", "TRANSFER"},
	},
	"amlworld":      {unused: []string{"Amount Paid", "Payment Currency"}, positional: "account"},
	"amlsim":        {unused: []string{"tran_id", "alert_id"}},
	"amlsim-sample": {unused: []string{"TX_ID", "ALERT_ID"}},
	"reference":     {foreign: []string{"period"}}, // "period" indicates riskprop's own file format
	"saml-d": {unused: []string{
		"Time", "Payment_currency", "Received_currency",
		"Sender_bank_location", "Receiver_bank_location", "Laundering_type",
	}},
}

// OtherDataSet is the advice shown when a file does not match the chosen preset.
const OtherDataSet = "for a different data set, draft a mapping with riskprop prepare --suggest FILE"

// CheckHeader returns the columns in header that are not part of the preset's data set. It returns
// an error if header appears to belong to a different data set.
func CheckHeader(preset string, header, names []string, fields []int) (unknown []string, err error) {
	set := dataSets[preset]
	for field, name := range header {
		column := slices.Index(fields, field)
		switch {
		case tabular.Column(set.foreign, name) >= 0,
			column >= 0 && columns.Position(names[column]) >= 0 &&
				!strings.Contains(tabular.Fold(name), set.positional):
			return nil, fmt.Errorf("--from %s does not expect %s as column %d: %s",
				preset, ledger.Quote(name), field+1, OtherDataSet)
		case column < 0 && name != "" && tabular.Column(set.unused, name) < 0:
			unknown = append(unknown, name)
		}
	}
	return unknown, nil
}

// Fitting returns the first preset that matches header, or "".
func Fitting(header []string) string {
	for _, name := range Names() {
		described, err := Load(name)
		if err != nil {
			continue
		}
		names, _ := columns.Names(described)
		if fields, err := columns.Locate(header, names); err == nil {
			if _, err := CheckHeader(name, header, names, fields); err == nil {
				return name
			}
		}
	}
	return ""
}

// AllowsKind reports whether kind is a valid transaction kind for preset.
func AllowsKind(preset, kind string) bool {
	all := dataSets[preset].kinds
	return all == nil || slices.Contains(all, config.FoldValue(kind))
}
