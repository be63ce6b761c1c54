package sniff

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
	"riskprop/schema"
)

// banks drafts the "banks" key from the bank codes in sides, which holds the account and bank
// columns. The own parameter names the exporting bank. The most frequent code probably belongs to
// that bank if it occurs at least once per row on average.
func (d *draft) banks(sides []*profile, own string) {
	if own == "" && d.folderNames() {
		return
	}
	counts, inIBANs := make(map[string]int), make(map[string]int)
	sides = append(sides, d.own)
	for i, c := range slices.DeleteFunc(sides, func(c *profile) bool { return c == nil }) {
		for text, count := range c.values {
			if code := cell.BankCodeOf(ledger.NormalizeID(text)); code != (cell.BankCode{}) {
				inIBANs[code.Country+code.Code] += count
			} else if i >= 2 && c != d.own {
				counts[cell.FoldBankCode(text)] += count
			}
		}
	}
	for _, code := range mostFrequent(counts, cell.IsBIC) {
		counts[code] = max(counts[code], inIBANs[code[4:6]+code[:4]])
		delete(inIBANs, code[4:6]+code[:4])
	}
	for code, count := range inIBANs {
		counts[code] += count
	}
	codes := mostFrequent(counts, anyText)
	const warning = "give each member's codes its name in the consortium; other banks need no line"
	switch {
	case len(codes) == 0:
	case own == "" || counts[cell.FoldBankCode(own)] > 0 || counts[codes[0]] < d.rows:
		d.add("# banks:", warning)
	default:
		d.add("banks:", warning)
		d.add("  "+scalar(codes[0])+": "+scalar(own), "the most frequent code")
		codes = codes[1:]
	}
	for _, code := range codes {
		d.addf("  # %s: NAME", scalar(code))
	}
}

// folderNames drafts the "banks" key for a multi-bank file if any bank name, such as "First
// National", is not a valid folder name, or is another spelling of a more frequent name. It reports
// whether it did so.
func (d *draft) folderNames() bool {
	counts := make(map[string]int)
	for _, c := range d.columns {
		if c.key == "source_bank" || c.key == "destination_bank" {
			for text, count := range c.values {
				counts[text] += count
			}
		}
	}
	invalid := mostFrequent(counts, func(text string) bool { return schema.ValidateName(text) != nil })
	names := make(map[string]string) // folder for each normalized bank name, shared by variant spellings
	var variants []string
	for _, valid := range mostFrequent(counts, func(text string) bool { return schema.ValidateName(text) == nil }) {
		// Punctuation can distinguish codes such as 1-11 and 11-1.
		first := names[tabular.Fold(valid)]
		if first == "" {
			names[tabular.Fold(valid)] = valid
		} else if strings.EqualFold(first, valid) || !hasDigit(valid) {
			variants = append(variants, valid)
		}
	}
	if len(invalid)+len(variants) == 0 {
		return false
	}
	d.add("banks:", "the names of their folders; give two spellings of one bank the same name")
	for i, text := range append(invalid, variants...) {
		folded := tabular.Fold(text)
		if names[folded] == "" {
			name := folded
			for n := i + 1; schema.ValidateName(name) != nil || counts[name] > 0; n++ {
				name = fmt.Sprintf("bank%d", n)
			}
			counts[name]++
			names[folded] = name
		}
		d.addf("  %s: %s", scalar(text), scalar(names[folded]))
	}
	return true
}
