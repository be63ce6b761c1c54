package sniff

import (
	"cmp"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/cell"
	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/tables"
	"riskprop/party/ledger"
)

// describesAccount matches the names of date and number columns that are typical of customer lists.
var describesAccount = cell.Matcher(
	`open|clos|birth|dob|since|onboard|review|^last($|[^s])|expir|start|snapshot|asof|` +
		`ffnung|geb(urt|oorte)|seit|sinds|ouverture|naissance|balance|saldo|solde|stand$|limit|overdraft|income|` +
		`turnover|expected|zip|post(al)?code|plz|score|risk|rate$`)

// paymentColumns returns the date and amount columns that suggest a transactions table, or nils if
// either is missing. sure reports whether the column names or file name confirm the guess.
func (s *sample) paymentColumns() (date, amount *profile, sure bool) {
	var dateNamed, amountNamed bool
	use := purposeOf(s.general[0])
	isAmount := func(text string) bool { // integers that do not end in 00 may be codes
		return !isScore(text) && (strings.ContainsAny(text, ".,") || strings.HasSuffix(text, "00") || use == forCash)
	}
	for _, c := range s.columns {
		numbers := c.filled == 0 || c.mostly(isNumber) // unused Parquet columns are read as empty
		switch {
		case describesAccount(c.folded):
		case c.mostly(isDate), timeRole.fits(c.folded) && (numbers || timeRole.whole(c.folded)):
			date = cmp.Or(date, c)
			dateNamed = dateNamed || timeRole.whole(c.folded)
		case c.namesAmount(), numbers && amountRole.fits(c.folded):
			amount, amountNamed = c, true
		case numbers && !partyRole.fits(c.folded) && len(c.topValues(isAmount)) > 0:
			amount = cmp.Or(amount, c)
		}
	}
	if date == nil || amount == nil {
		return nil, nil, false
	}
	confirmed := (dateNamed && amountNamed) || (use == forCash && (dateNamed || amountNamed))
	return date, amount, !s.namedAsList() && confirmed
}

func (c *profile) namesAmount() bool {
	return (moneyRole.whole(c.folded) && moneyRole.fits(c.folded)) ||
		(creditRole.whole(c.folded) && creditRole.fits(c.folded))
}

// namedAsList reports whether the file name suggests a customer list. If the name merely ends in a
// word like "accounts", the table must also have no amount column. This distinguishes
// deposit_accounts from deposits_by_account.
func (s *sample) namedAsList() bool {
	name := sourceName(s.general[0])
	return namesList(name) || (endsAsList(name) && !slices.ContainsFunc(s.columns, (*profile).namesAmount))
}

// classifySamples separates transactions tables from customer lists. If no table clearly holds
// transactions, the one with the most amount columns is assumed to hold them.
func classifySamples(samples []*sample) (payments, lists []*sample) {
	const history = 400 // days; dates that span longer are probably account opening dates
	for _, s := range samples {
		date, _, likely := s.paymentColumns()
		listLike := slices.ContainsFunc(s.columns, func(c *profile) bool { return describesAccount(c.folded) })
		if date != nil && !likely && !listLike {
			_, days := layoutsOf(date)
			likely = days.Last-days.First < history
		}
		namedAsList := s.namedAsList()
		hasTransferColumns := moneyRole.count(s.header) > 0 && s.namesTwoSides()
		mayHoldPayments := !namedAsList || slices.ContainsFunc(s.columns, (*profile).namesAmount)
		if (likely && !namedAsList) || (hasTransferColumns && mayHoldPayments) {
			payments = append(payments, s)
		} else {
			lists = append(lists, s)
		}
	}
	if payments != nil {
		return payments, lists
	}
	slices.SortStableFunc(lists, func(a, b *sample) int {
		return moneyRole.count(b.header) - moneyRole.count(a.header)
	})
	return lists[:1], lists[1:]
}

// accounts drafts the "accounts" section and adds a warning for each table that might not be a
// customer list.
func (d *draft) accounts(lists []*sample, own string) {
	if len(lists) == 0 {
		return
	}
	needsBank := own == "" && slices.ContainsFunc(d.columns, func(c *profile) bool { return c.key == "source_bank" })
	d.sample = lists[max(0, slices.IndexFunc(lists, (*sample).namedAsList))]
	d.addf("accounts:")
	d.required("id", d.find(holderRole))
	if needsBank {
		d.column("bank", d.byName(listBankRole))
	}
	d.score()
	d.column("business", d.byName(businessRole))
	d.unusedColumns()
	for _, s := range lists {
		name := ledger.Quote(columns.LastElements(s.paths[0], 2))
		if date, _, _ := s.paymentColumns(); date != nil {
			d.addf("# UNSURE: %s has dates and amounts: if these are payments, describe it under sources.", name)
		} else if !slices.Equal(s.header, d.header) {
			d.addf("# UNSURE: %s is also treated as a customer list, and needs these columns.", name)
		}
	}
}

// score drafts the score column of a customer list. A column whose values are not from 0 to 1 is
// only offered in a comment, since the converter would refuse it.
func (d *draft) score() {
	if d.column("score", d.byName(scoreRole)) != nil {
		return
	}
	lenient := scoreRole
	lenient.strict = false
	if c := d.byName(lenient); c.profile != nil {
		d.add("  # score: "+scalar(c.name), "its values are not from 0 to 1, so the scores come from cash; "+
			"to use it, export it in that range")
	}
}

// listRows is how many rows of a customer list are searched for dates and amounts.
const listRows = 100

// List samples a table that is mapped as a customer list, to check whether it actually holds
// payments.
type List struct{ sample *sample }

// NewList returns an empty sample of a table.
func NewList(t *tables.Table) *List {
	s := newSample(t)
	s.general = []string{listPattern(t.Name)}
	return &List{s}
}

// Add adds the current row of the table, unless the sample is full.
func (l *List) Add(t *tables.Table) {
	if l.sample.rows < listRows {
		l.sample.add(t)
	}
}

// PaymentSigns is the evidence that a supposed customer list is a transactions table.
type PaymentSigns struct {
	Date, Amount string // names of the suspected payment date and amount columns
	Clear        bool   // the column names, alone or with the file name, clearly indicate payments
	NamedAsCash  bool   // the file's name suggests cash
	NamedAsList  bool   // the file's name suggests a customer list
}

// PaymentSigns looks for a date column and an amount column among the unmapped fields, and reports
// whether it found both. Add must not be called afterwards.
func (l *List) PaymentSigns(mapped []int) (signs PaymentSigns, found bool) {
	s := l.sample
	for _, field := range mapped {
		if field >= 0 {
			s.columns[field] = new(profile)
		}
	}
	date, amount, sure := s.paymentColumns()
	if date == nil {
		return signs, false
	}
	name := sourceName(s.general[0])
	return PaymentSigns{
		Date:        date.name,
		Amount:      amount.name,
		Clear:       sure && (!endsAsList(name) || isGrouped(name)),
		NamedAsCash: purposeOf(s.general[0]) == forCash,
		NamedAsList: s.namedAsList(),
	}, true
}
