package sniff

import (
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
)

// paymentIDRole matches columns of bank-assigned transaction ids. It excludes payer-supplied
// references, which may be reused.
var paymentIDRole = newRole(
	`(trans(action|actie|aktions?)?|txn?|trx|trn|payment|transfer|booking|posting|entry|ntry|operation|`+
		`buchungs?|umsatz|boekings?)(u?u?id(entifier)?|ref(erence|erenz|erentie)?|no|nr|num(ber|mer)?)+$|`+
		`uetr$|acc(oun)?t(svcr|servicer)ref(erence)?$|^(uu)?id(transaction|operation)?$`,
	`.id$|uetr|svcr|servicer`,
	`endtoend|e2e|batch|bulk|orig|orgnl|parent|related|revers|(payment|transfer)ref`, nil, false)

// paymentID drafts the "id" key and returns the chosen column, or nil. If the sample rules out
// every candidate, the best one is suggested in a YAML comment.
func (d *draft) paymentID(sides []*profile, amounts ...*profile) *profile {
	var doubted []choice
	c := d.byName(paymentIDRole)
	for ; c.profile != nil; c = d.byName(paymentIDRole) {
		reason := d.whyNotID(c.profile, sides, amounts)
		if reason == "" {
			break
		}
		doubted = append(doubted, choice{c.profile, reason}.take())
	}
	for _, other := range doubted {
		other.taken = false
	}
	switch {
	case c.profile != nil && (len(c.values) < c.filled || c.folded == "id"):
		c.warning = "rows with the same id count once; remove this if two payments can share one"
	case c.profile == nil && doubted != nil:
		d.add("  # id: "+scalar(doubted[0].name),
			doubted[0].warning+"; without an id, overlapping extracts count twice")
	}
	return d.column("id", c)
}

// isCode reports whether c is an unused column with few enough distinct values to be a status or
// flag.
func (c *profile) isCode() bool { return !c.taken && len(c.values) <= 8 && !c.mostly(isDate) }

// status returns the column that clearly marks some payments as unbooked, or nil. It prefers a
// column whose name refers to payments. A generic name such as "status" could refer to a review, so
// it is accepted only if all values are payment statuses.
func (s *sample) status() (bare *profile) {
	isUnknown := func(text string) bool { return cell.MeaningOf(text) == cell.Unknown }
	isDecided := func(text string) bool { return cell.MeaningOf(text) != cell.Pending }
	for _, c := range s.columns {
		switch {
		case !cell.NamesOnlyStatus(c.name) || len(c.topValues(isUnbooked)) == 0:
		case cell.NamesPayment(c.name):
			return c
		case bare == nil && len(c.topValues(isUnknown)) == 0 && len(c.topValues(isDecided)) > 0:
			bare = c
		}
	}
	return bare
}

func isUnbooked(text string) bool { return cell.MeaningOf(text).IsUnbooked() }

// isStatusFlag reports whether c is a Boolean column that is known to say whether a row is booked.
func (c *profile) isStatusFlag() bool {
	return (c.Flag == cell.Booked || c.Flag.IsUnbooked()) && c.mostly(isFlag)
}

// differsWithin reports whether any two rows with the same id differ in column c.
func (c *profile) differsWithin(id *profile) bool {
	earlier := make(map[string]string)
	for row, key := range id.cells {
		if value, seen := earlier[key]; seen && cell.NormalPaymentID(key) != "" && value != c.cells[row] {
			return true
		}
		earlier[key] = c.cells[row]
	}
	return false
}

// whyNotID returns the reason why c is unsuitable as the payment id column, or "".
func (d *draft) whyNotID(c *profile, sides, amounts []*profile) string {
	containsOne := len(c.topValues(func(text string) bool { return cell.NormalPaymentID(text) == "1" })) > 0
	switch {
	case 2*c.filled < d.rows:
		return "most rows have none"
	case len(c.topValues(cell.IsLostID)) > 0:
		return "a spreadsheet has rounded the values"
	case containsOne && len(c.values) == c.filled: // unique values that include 1 look like row numbers
		return "these may be row numbers that restart in each file"
	}
	first := make(map[string]int)
	for row, id := range c.cells {
		earlier, seen := first[id]
		if !seen {
			first[id] = row
		} else if cell.NormalPaymentID(id) != "" && (containsOne || rowsDiffer(sides, row, earlier)) &&
			rowsDiffer(amounts, row, earlier) {
			return "different payments share a value"
		}
	}
	return ""
}

// rowsDiffer reports whether rows a and b hold different sets of values in columns. It ignores
// signs, and which column holds which value.
func rowsDiffer(columns []*profile, a, b int) bool {
	values := func(row int) (texts []string) {
		for _, c := range columns {
			if c != nil && c.cells != nil && c.cells[row] != "" {
				texts = append(texts, strings.Trim(c.cells[row], "+-()"))
			}
		}
		slices.Sort(texts)
		return slices.Compact(texts)
	}
	return !slices.Equal(values(a), values(b))
}

// holder drafts the "account" column for statements that leave the payer or payee empty when it is
// the account holder.
func (d *draft) holder(payer, payee *profile, directed bool) *profile {
	r := accountRole.except(namesSide)
	c := d.find(r)
	if c.profile == nil || payer.cells == nil || payee.cells == nil || r.not(c.folded) {
		return nil
	}
	implied, unrelated := 0, 0
	for row, own := range c.cells {
		parties := []string{cell.NormalAccountID(payer.cells[row]), cell.NormalAccountID(payee.cells[row])}
		switch {
		case own == "" || slices.Contains(parties, cell.NormalAccountID(own)):
		case slices.Contains(parties, ""):
			implied++
		default:
			unrelated++
		}
	}
	const question = "is this the statement's account, to be used where the payer or payee is empty?"
	switch {
	case implied == 0:
		return nil
	case implied <= unrelated || c.filled < d.rows || (payee.mostly(cell.IsIBAN) && !c.mostly(cell.IsIBAN)):
		d.add("  # account: "+scalar(c.name), question)
		return nil
	case !directed || !c.mostly(cell.IsIBAN):
		c.warning = question
	}
	return d.column("account", c)
}

var namesSide = cell.Matcher(payerWords + "|" + payeeWords)
