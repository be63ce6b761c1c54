package prepare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"riskprop/cmd/riskprop/internal/cli/ui"
	"riskprop/party/ledger"
)

// describesAccount matches the dates and numbers that a customer list may have.
var describesAccount = matcher(`open|clos|birth|dob|since|onboard|review|^last($|[^s])|expir|start|snapshot|asof|` +
	`ffnung|geb(urt|oorte)|seit|sinds|ouverture|naissance|balance|saldo|solde|stand$|limit|overdraft|income|` +
	`turnover|expected|zip|post(al)?code|plz|score|risk|rate$`)

// bookings returns the columns of dates and amounts that make a table look like one of transactions,
// or nil. It is sure if their names or the file's say so too.
func (s *sample) bookings() (date, amount *profile, sure bool) {
	var dateNamed, amountNamed bool
	use := purposeOf(s.general[0])
	isAmount := func(text string) bool { // other whole numbers may be codes
		return !isScore(text) && (strings.ContainsAny(text, ".,") || strings.HasSuffix(text, "00") || use == forCash)
	}
	for _, c := range s.columns {
		numbers := c.filled == 0 || c.mostly(isNumber) // unused columns of Parquet are empty
		switch {
		case describesAccount(c.folded):
		case c.mostly(isDate), timeRole.fits(c.folded) && (numbers || timeRole.whole(c.folded)):
			date = cmp.Or(date, c)
			dateNamed = dateNamed || timeRole.whole(c.folded)
		case c.namesAmount(), numbers && amountRole.fits(c.folded):
			amount, amountNamed = c, true
		case numbers && !partyRole.fits(c.folded) && len(c.some(isAmount)) > 0:
			amount = cmp.Or(amount, c)
		}
	}
	if date == nil || amount == nil {
		return nil, nil, false
	}
	return date, amount, !s.namedAsList() && (dateNamed && amountNamed || use == forCash && (dateNamed || amountNamed))
}

func (c *profile) namesAmount() bool {
	return moneyRole.whole(c.folded) && moneyRole.fits(c.folded) ||
		creditRole.whole(c.folded) && creditRole.fits(c.folded)
}

// namedAsList also goes by the columns, which tell deposit_accounts from deposits_by_account.
func (s *sample) namedAsList() bool {
	name := sourceName(s.general[0])
	return namesList(name) || endsAsList(name) && !slices.ContainsFunc(s.columns, (*profile).namesAmount)
}

// sortSamples tells the tables of transactions, of which there is at least one, from the others.
func sortSamples(samples []*sample) (payments, lists []*sample) {
	const history = 400 // days; accounts are opened over more
	for _, s := range samples {
		date, _, likely := s.bookings()
		listLike := slices.ContainsFunc(s.columns, func(c *profile) bool { return describesAccount(c.folded) })
		if date != nil && !likely && !listLike {
			_, days := layoutsOf(date)
			likely = days.last-days.first < history
		}
		if likely && !s.namedAsList() || moneyRole.count(s.header) > 0 && s.namesTwoSides() &&
			(!s.namedAsList() || slices.ContainsFunc(s.columns, (*profile).namesAmount)) {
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

// accounts drafts the customer list, and names the tables that may be none.
func (d *draft) accounts(lists []*sample) {
	if len(lists) == 0 {
		return
	}
	d.sample = lists[max(0, slices.IndexFunc(lists, (*sample).namedAsList))]
	d.addf("accounts:")
	d.required("id", d.find(holderRole))
	d.column("score", d.byName(scoreRole))
	d.column("business", d.byName(businessRole))
	for _, s := range lists {
		name := ledger.Quote(lastElements(s.paths[0], 2))
		if date, _, _ := s.bookings(); date != nil {
			d.addf("# UNSURE: %s has dates and amounts: if these are payments, describe it under sources.", name)
		} else if !slices.Equal(s.header, d.header) {
			d.addf("# UNSURE: %s is taken for a customer list too, and needs these columns.", name)
		}
	}
}

// listRows is how many rows of a customer list are searched for dates and amounts.
const listRows = 100

// checkList refuses a customer list that is clearly a table of transactions, and warns if it may be.
func (t *table) checkList(u *ui.UI) {
	for _, field := range t.field {
		if field >= 0 {
			t.list.columns[field] = new(profile) // the mapping has said what it is
		}
	}
	date, amount, sure := t.list.bookings()
	if date == nil || t.patterns() != nil {
		return
	}
	text := fmt.Sprintf("%s fits only the mapping's accounts, but has dates and amounts in %s, which do not count "+
		"there: describe its payments under sources (riskprop prepare --suggest FOLDER drafts them), or name "+
		"a customer list under accounts.files", t.Name, ledger.QuoteAll([]string{date.name, amount.name}))
	name := sourceName(t.list.general[0])
	sure = sure && (!endsAsList(name) || isGrouped(name))
	if t.network.described.Sources == nil { // earlier releases have read a list of loans with such a mapping
		sure = sure && purposeOf(t.list.general[0]) == forCash
	}
	if sure && !t.has(accountScore) && !t.has(accountFunds) || t.joint && !t.list.namedAsList() {
		t.problems.Addf("%s", text)
	} else {
		u.Warn("%s", text)
	}
}
