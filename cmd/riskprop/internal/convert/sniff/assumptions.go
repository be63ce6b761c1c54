package sniff

import (
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/party/ledger"
	"riskprop/party/ledger/tabular"
)

// suggestSigns drafts the "negative" key, which defines the meaning of negative amounts in a table
// without a direction column.
func (d *draft) suggestSigns(amount *profile, statement bool) {
	negative := 0
	for text, count := range amount.values {
		if isNegative(text) {
			negative += count
		}
	}
	use := d.purpose()
	switch {
	case d.oneSided && (use == forSpending || use == forWithdrawals) && 2*negative < amount.filled:
		d.add("negative: credit", "positive amounts are treated as money leaving the account")
	case d.own != nil && negative > 0:
		d.add("negative: debit",
			"or credit, if a minus marks money that comes in; or reversal, if debits have no minus")
	case !statement && negative > 0:
		d.add("# negative: debit", "negative amounts are netted as reversals; set this if they are outgoing payments")
	case statement && d.own == nil:
		d.add("# negative: credit", fmt.Sprintf("negative amounts (in %d of %d rows) are treated as outgoing; "+
			"set this if positive amounts are outgoing", negative, amount.filled))
	}
}

// warnOfCents warns that the amounts may be in cents if none has decimals. Very small samples are
// ignored.
func (d *draft) warnOfCents(amount *profile) {
	const few = 10
	hasMark := func(text string) bool { return strings.ContainsAny(text, ".,") }
	if amount != nil && amount.filled > few && !isMinorUnit(amount.folded) && len(amount.topValues(hasMark)) == 0 {
		d.addf("# UNSURE: no amount has decimals; %s.", d.ifCents())
	}
}

// ifCents returns the advice for amounts in cents. All sources share the rates, so one in cents
// needs a currency of its own.
func (d *draft) ifCents() string {
	if d.common != nil {
		return "if these are cents, give this source currency: XXX instead of any currency column, " +
			"and list XXX under rates at 0.01 times the rate of the real currency"
	}
	return "if these are cents, name their currency and give it a rate of 0.01"
}

// warnOfMissingBank adds a warning that explains how accounts with neither an IBAN nor a bank
// column are assigned to banks.
func (d *draft) warnOfMissingBank(own string) {
	if slices.ContainsFunc(d.columns, func(c *profile) bool { return strings.HasSuffix(c.key, "_bank") }) {
		return
	}
	for _, c := range d.columns {
		if !slices.Contains([]string{"source", "destination", "counterparty"}, c.key) {
			continue
		}
		ids := c.topValues(func(text string) bool { return !cell.IsIBAN(text) })
		if len(ids) == 0 {
			continue
		}
		whose := "your own"
		if c.key == "counterparty" || d.own != nil {
			whose = "outside the consortium, unless they are your own"
		} else if own == "" {
			whose += " with --bank, and are otherwise divided among made-up banks"
		}
		d.addf("# UNSURE: no bank is mapped, so accounts without an IBAN, such as %s, count as %s.",
			ledger.Quote(ids[0]), whose)
		if d.loneBank != nil {
			d.addf("# UNSURE: %s is not used, so equal account numbers at different banks count as one. "+
				"Add a column with the other side's bank, and map source_bank and destination_bank.",
				ledger.Quote(d.loneBank.name))
		}
		return
	}
}

func isFlag(text string) bool {
	_, known := cell.ParseFlag(text)
	return known
}

func isSet(text string) bool {
	set, _ := cell.ParseFlag(text)
	return set || tabular.ClassifyLabel(text) == tabular.Positive
}

// flagValues returns the strings that represent the given Boolean value in column c. Common
// spellings are always included, since the sample may contain no row with that value.
func flagValues(c *profile, value bool) []string {
	values := []string{"0", "f", "false", "n", "no"}
	if value {
		values = []string{"1", "t", "true", "y", "yes"}
	} else if c.filled < len(c.cells) && len(c.values) == 1 && c.mostly(isSet) {
		// The column holds one true value, such as "X", so a blank cell means false.
		values = append(values, "")
	}
	for _, text := range c.topValues(anyText) {
		if isSet(text) == value && (value || isFlag(text)) {
			values = append(values, strings.ToLower(text))
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// hasOperations reports whether c holds change feed operations, such as insert and delete.
func (c *profile) hasOperations() bool {
	name := markerNameOf(c.name)
	var seen operation
	for text := range c.values {
		op, valid := parseOperation(otherName, text)
		if !valid {
			return name == sqlServerName
		}
		seen |= op
	}
	return (name == changeName && seen == deletes) || (name != otherName && seen&(inserts|updates|spelled) != 0)
}

// reserveFlags marks the status flag and change feed columns as taken, and returns them. Otherwise
// _change_type could be mistaken for the transaction kind, or the operations c (create) and d
// (delete) for credit and debit.
func (d *draft) reserveFlags() (reserved []*profile) {
	for _, c := range d.columns {
		if c.isStatusFlag() || c.hasOperations() || markerNameOf(c.name) == deletedName {
			c.taken = true
			reserved = append(reserved, c)
		}
	}
	return reserved
}

// suggestSkips adds a commented-out "skip" filter for each unused column that looks like a flag or
// status. A column also qualifies if it has few distinct values and they differ between rows with
// the same id.
func (d *draft) suggestSkips(id *profile) {
	isAdverse := func(text string) bool { return cell.MeaningOf(text).IsAdverse() }
	for _, c := range d.columns {
		varies := len(c.values) > 1 || c.filled < d.rows
		var advice string
		switch {
		case !c.taken && c.Topic == cell.Status:
			advice = "list the statuses of unbooked payments"
		case !c.taken && strings.Contains(c.folded, "statu"):
			advice = "if this is the payment's own status, list the statuses of unbooked payments"
		case !c.isCode(), moneyRole.fits(c.folded) && !c.mostly(isFlag):
		case id != nil && c.differsWithin(id):
			advice = "rows with the same id differ here: list any value that marks a replaced row"
		case varies && (c.mostly(isFlag) || strings.HasSuffix(c.folded, "stat")), len(c.topValues(isAdverse)) > 0:
			advice = "this column is ignored: list any value whose rows should be skipped"
		}
		if advice != "" {
			d.add("# skip: {"+scalar(c.name)+": []}", advice+"; found "+ledger.QuoteAll(c.topValues(anyText)))
		}
	}
	if strings.Count(d.text.String(), "skip: {") > 1 {
		d.addf("# To use several of these filters, put their columns into one skip.")
	}
}
