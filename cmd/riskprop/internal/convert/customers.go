package convert

import (
	"fmt"
	"strings"

	"riskprop/cmd/riskprop/internal/convert/columns"
	"riskprop/cmd/riskprop/internal/convert/sniff"
	"riskprop/party/ledger"
)

// listReader adds the rows of a customer list to the accounts.
type listReader struct {
	row      *cursor
	parties  accountReader
	amounts  amountReader
	accounts *accountTable

	sample         *sniff.List
	repeatsAccount bool // some account appears in more than one row
}

// add adds the current row. A joint account may have a row for each holder, if these rows agree.
func (r *listReader) add() {
	i := r.parties.account(columns.ListID, columns.ListBank)
	if r.row.failed {
		return
	}
	r.sample.Add(r.row.Table)
	first, twice := r.accounts.listed[i]
	a, l := &r.accounts.list[i], listed{}
	if r.row.has(columns.ListScore) {
		l.score = r.row.score()
	}
	if !r.row.blank(columns.ListFunds) {
		funds, negative := r.amounts.read(columns.ListFunds)
		if negative {
			r.row.fail(columns.ListFunds, "own funds must not be negative (use 0 for an overdraft)")
		}
		if !twice {
			a.cash += funds.float()
		}
		l.funds = string(funds.append(nil))
	}
	business := r.row.clean(columns.ListBusiness)
	if _, there := r.accounts.business[business]; !there {
		r.accounts.business[strings.Clone(business)] = int32(len(r.accounts.business))
	}
	l.business = r.accounts.business[business]
	l.labelled = r.row.isPositive(columns.ListLabel, r.row.labelIn(columns.ListLabel))
	if twice && l != first {
		r.row.fail(columns.ListID,
			"duplicate account with different values (keep only one row)")
		return
	}
	r.repeatsAccount = r.repeatsAccount || twice
	if l.labelled {
		r.accounts.labelled[i] = true
	}
	r.accounts.listed[i] = l
}

// check records a problem if the table read as a customer list clearly holds transactions, and
// warns if it might. Files that the mapping names in accounts.files are exempt.
func (r *listReader) check(log Logger, hasSources bool) {
	signs, found := r.sample.PaymentSigns(r.row.Fields)
	if !found || r.row.Patterns != nil {
		return
	}
	text := fmt.Sprintf("%s matches only the mapping's accounts section, which ignores the dates and amounts in %s: "+
		"if these are payments, describe them under sources (riskprop prepare --suggest FOLDER drafts them); "+
		"if it is a customer list, add it to accounts.files",
		r.row.Name, ledger.QuoteAll([]string{signs.Date, signs.Amount}))
	sure := signs.Clear && !r.row.has(columns.ListScore) && !r.row.has(columns.ListFunds)
	// For compatibility, be more lenient if the mapping has no sources section. A customer list,
	// such as a list of loans, may have dates and amounts.
	if !hasSources {
		sure = sure && signs.NamedAsCash
	}
	if sure || (r.repeatsAccount && !signs.NamedAsList) {
		r.row.problems.Addf("%s", text)
	} else {
		log.Warn("%s", text)
	}
}
