package convert

import (
	"encoding/json"

	"gonum.org/v1/gonum/floats"

	"riskprop/party/bank/store"
	"riskprop/schema"
)

// Keys of [store.Totals.Figures].
const (
	rowsPerDay = "rows"
	moneyIn    = "money_in"
	moneyOut   = "money_out"
	cashShare  = "cash"
	bankShare  = "bank:"              // key prefix for the share of rows with each member bank
	recurring  = "recurring_accounts" // share of accounts with several rows; these accounts should reappear next month
	knownShare = "known_accounts"     // share of accounts that also appear in last month's folder
)

// flow accumulates a bank's incoming or outgoing payments.
type flow struct{ rows, money, squares float64 }

func (f *flow) add(p payment) {
	m := p.amount.float()
	f.rows += float64(p.rows)
	f.money += m
	f.squares += m * m
}

// weight returns Kish's effective sample size, but at least 11, and never more than the number of
// rows. Without the lower bound, a few huge payments could make the weight too small to trigger an
// alarm, even if amounts were exported in cents instead of euros.
func (f flow) weight() float64 { return min(f.rows, max(11, f.money*f.money/max(1, f.squares))) }

// measure computes the totals and figures of bank, given an index of last month's accounts. It must
// be called before sumByPeriod, which empties the journal.
func (n *network) measure(bank uint32, known *index) *store.Totals {
	r, period := n.journal.totals.record(), n.journal.period()
	r.Currency = n.currencies.result()
	r.Caveats = n.caveats()
	r.Daily = make([]float64, period.Last-period.First+1)
	if n.mapping.Sources != nil {
		r.Sources = n.journal.totals.bySource(len(r.Daily))
	}
	byAccount, byBank := make([]uint32, len(n.accounts.list)), make([]float64, len(n.banks.names))
	var in, out flow
	var cash float64
	var written total
	for _, p := range n.journal.payments {
		if !n.journal.window.covers(p.day) || !n.accounts.involves(p, bank) {
			continue
		}
		written.add(0, int64(p.amount))
		rows := float64(p.rows)
		r.Daily[max(0, min(p.day, period.Last)-period.First)] += rows
		byAccount[p.source] += p.rows
		byAccount[p.destination] += p.rows
		switch from, to := n.accounts.bankAt[p.source], n.accounts.bankAt[p.destination]; {
		case p.source == 0:
			in.add(p)
			if p.flags&notCash == 0 {
				cash += rows
			}
		case from != bank:
			in.add(p)
			byBank[from] += rows
		case to != bank:
			out.add(p)
			byBank[to] += rows
		default:
			byBank[bank] += rows
		}
	}
	r.Written.Money = json.Number(written.amount().FloatString(4))
	var accounts, several, old float64
	for i, a := range n.accounts.all {
		if a.bank != bank || byAccount[i] == 0 {
			continue
		}
		accounts++
		if byAccount[i] > 1 {
			several++
		}
		if known.get(key{id: a.id}) != 0 {
			old++
		}
	}
	set := func(name string, sum, of, weight float64) {
		// Cap the weight at the number of accounts, since an account's rows are not independent.
		r.Figures[name] = store.Figure{Value: sum / max(1, of), Weight: min(weight, accounts)}
	}
	rows := floats.Sum(r.Daily)
	set(rowsPerDay, rows, float64(len(r.Daily)), rows)
	set(moneyIn, in.money, rows, in.weight())
	set(moneyOut, out.money, rows, out.weight())
	set(cashShare, cash, rows, cash)
	set(recurring, several, accounts, several)
	set(knownShare, old, accounts, old)
	for other, name := range n.banks.names {
		if n.banks.directory.isMember(name) || (n.mapping.Banks == nil && len(n.banks.names) <= schema.MaxMembers) {
			set(bankShare+name, byBank[other], rows, byBank[other])
		}
	}
	return r
}
