package prepare

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"riskprop/party/config"
	"riskprop/party/human"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

//go:embed presets
var presets embed.FS

// Presets returns the names of the data sets that are known.
func Presets() []string {
	entries, err := presets.ReadDir("presets")
	if err != nil {
		panic("prepare: " + err.Error()) // they are embedded
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = strings.TrimSuffix(entry.Name(), ".yaml")
	}
	return names
}

// preset returns the description of a data set.
func preset(name string) (*config.Map, error) {
	if !slices.Contains(Presets(), name) {
		return nil, fmt.Errorf("there is no preset %s: choose one of %s, or describe your tables in a file for --map",
			human.Printable(name), strings.Join(Presets(), ", "))
	}
	text, err := presets.ReadFile("presets/" + name + ".yaml")
	if err != nil {
		return nil, err
	}
	return config.ParseMap(name+".yaml", text)
}

// dataSet tells the files of a preset from those of simulators that have borrowed its column names,
// but count time, cash or labels differently.
type dataSet struct {
	unused     []string // published columns that the preset does not map
	foreign    []string // columns of known look-alikes
	positional string   // part of the names of the columns that it maps by position
	kinds      []string // all kinds of transactions; nil: any
}

var dataSets = map[string]dataSet{
	"paysim": {
		unused: []string{"oldbalanceOrg", "oldbalanceOrig", "newbalanceOrig", "oldbalanceDest", "newbalanceDest",
			"isFlaggedFraud"},
		foreign: []string{"alertID", "isSAR", "bankOrig", "isMoneyLaundering"}, // AMLSim's log, AMLGentex, AMLNet
		kinds:   []string{"CASH_IN", "CASH_OUT", "DEBIT", "PAYMENT", "TRANSFER"},
	},
	"amlworld":      {unused: []string{"Amount Paid", "Payment Currency"}, positional: "account"},
	"amlsim":        {unused: []string{"tran_id", "alert_id"}},
	"amlsim-sample": {unused: []string{"TX_ID", "ALERT_ID"}},
	"reference":     {foreign: []string{"period"}}, // riskprop's own
	"saml-d": {unused: []string{
		"Time", "Payment_currency", "Received_currency",
		"Sender_bank_location", "Receiver_bank_location", "Laundering_type",
	}},
}

// notOfPreset is the remedy for a file of another data set.
const notOfPreset = "this is another data set, for which riskprop prepare --suggest FILE prints a mapping"

// checkHeader returns the columns of a table of transactions that a preset does not know, or an
// error if they show that the table is of another data set.
func checkHeader(preset string, header, columns []string, fields []int) (unknown []string, err error) {
	set := dataSets[preset]
	for field, name := range header {
		column := slices.Index(fields, field)
		switch {
		case tabular.Column(set.foreign, name) >= 0,
			column >= 0 && position(columns[column]) >= 0 && !strings.Contains(tabular.Fold(name), set.positional):
			return nil, fmt.Errorf("--from %s has no %s as column %d: %s",
				preset, ledger.Quote(name), field+1, notOfPreset)
		case column < 0 && name != "" && tabular.Column(set.unused, name) < 0:
			unknown = append(unknown, name)
		}
	}
	return unknown, nil
}

// fittingPreset returns the preset that a header fits, or "".
func fittingPreset(header []string) string {
	for _, name := range Presets() {
		described, err := preset(name)
		if err != nil {
			continue
		}
		columns, _ := columnsOf(described)
		if fields, err := locate(header, columns); err == nil {
			if _, err := checkHeader(name, header, columns, fields); err == nil {
				return name
			}
		}
	}
	return ""
}
