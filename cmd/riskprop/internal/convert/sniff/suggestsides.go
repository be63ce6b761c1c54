package sniff

import (
	"cmp"

	"riskprop/cmd/riskprop/internal/convert/cell"
)

// sides drafts and returns the account and bank columns, and reports whether the table is an
// account statement. The directed parameter says whether rows distinguish debits from credits.
func (d *draft) sides(directed bool) (columns []*profile, statement bool) {
	if d.oneSided {
		own := d.find(holderRole)
		if d.common == nil && own.profile != nil {
			own.warning = "this may be the counterparty; risk spreads only if rows have both accounts"
		}
		return []*profile{d.required("account", own)}, true
	}
	payer, payee := d.byName(payerRole), d.byName(payeeRole)
	named := payer.profile != nil && payee.profile != nil && payer.profile != payee.profile
	if other := d.byName(counterpartyRole); !named && (directed || other.profile != nil) {
		own := d.find(holderRole).take()
		if other.profile == nil || other.taken || !other.mostly(cell.IsIBAN) {
			other = cmp.Or(d.byValues(cell.IsIBAN), d.byName(counterpartyRole), d.anotherAccount())
		}
		if own.profile != nil && other.profile == nil {
			own.warning = "this may be the counterparty; every row needs both accounts"
		}
		other = d.party(other)
		if own.profile != nil && other.profile != nil && !showsHolder(own.profile, other.profile) {
			own.warning, other.warning = unordered, unordered
		}
		return []*profile{d.required("account", own), d.required("counterparty", other),
			d.column("counterparty_bank", d.find(bankRole(otherWords)))}, true
	}
	side := func(r role) choice {
		c := d.find(r)
		if c.profile == nil || d.isConstantLabel(c.profile) {
			c = cmp.Or(d.anotherAccount(), c)
		}
		return d.party(c)
	}
	payer = side(payerRole)
	payee = side(payeeRole)
	if payer.profile != nil && payee.profile != nil && !showsOrder(payer.profile, payee.profile) {
		payer.warning, payee.warning = unordered, unordered
	}
	columns = []*profile{d.required("source", payer), d.required("destination", payee)}
	from := d.find(bankRole(payerWords)).take()
	to := d.find(bankRole(payeeWords + "|^to|to(id|code)?$")) // for to_bank and bank_to
	if from.profile != nil && to.profile != nil {
		columns = append(columns, d.column("source_bank", from), d.column("destination_bank", to))
	} else if lone := cmp.Or(from, to).profile; lone != nil {
		lone.taken = false
		d.loneBank = lone
	}
	d.own = d.holder(columns[0], columns[1], directed)
	return columns, d.own != nil
}

var endsInTo = cell.Matcher(`(acc(ount|t)?|iban|id)to$`)

// showsOrder reports whether the name of one of two columns says that it has that side.
func showsOrder(payer, payee *profile) bool {
	return namesPayer(payer.folded) || namesPayee(payee.folded) || endsInTo(payee.folded)
}

// showsHolder reports whether the names or values of two columns show that own has the statement's
// account, and other the counterparty.
func showsHolder(own, other *profile) bool {
	isNamed := holderRole.fits(own.folded) && (holderRole.best(own.folded) || !holderRole.fits(other.folded))
	return isNamed || counterpartyRole.fits(other.folded) || (len(own.values) == 1 && len(other.values) > 1)
}

// isConstantLabel reports whether c seems to name the origin of the whole table rather than an
// account: it has a single value, and two other columns hold accounts without naming a side.
func (d *draft) isConstantLabel(c *profile) bool {
	if len(c.values) != 1 || c.filled <= 2 || hasAccountWord(c.folded) || c.mostly(cell.IsIBAN) {
		return false
	}
	accounts := 0
	for _, other := range d.columns {
		name := other.folded
		if namesAccount(name) && !namesNoAccount(name) && !namesPayer(name) && !namesPayee(name) {
			accounts++
		}
	}
	return accounts == 2
}

// party reserves a payer, payee or counterparty column, and adds a warning if its values look
// implausible.
func (d *draft) party(c choice) choice {
	switch {
	case c.profile == nil, d.rows == 0:
	case !c.mostly(hasDigit):
		c.warning = "the values look like names, not account numbers"
	case len(c.values) == 1 && c.filled > 2 && !c.mostly(cell.IsIBAN):
		c.warning = "it has only one value"
	}
	return c.take()
}

func (d *draft) anotherAccount() choice {
	c := d.byName(accountRole)
	if c.profile != nil {
		c.warning = "its name does not say whose account this is"
	}
	return c
}
