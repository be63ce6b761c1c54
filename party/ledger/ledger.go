// Package ledger reads what one bank brings to a propagation, its accounts with their initial
// scores and its transactions, from two CSV files. It also formats and parses the resulting scores.
// It does not use the file system: a [File] is the content and the name that errors cite.
//
// # Files
//
// The accounts file has the columns id and risk_score and a line for each account of the bank. An
// id has at most 100 characters and is unique within the bank. A score is from 0 to 1. The column
// own_funds is optional: money that the account did not get by a transaction, above all cash. It
// counts in period 0. So is private_score: the whole score, if risk_score is only the part of it that
// may reach other banks.
//
// The transactions file has the columns id_source, bank_source, id_destination, bank_destination,
// amount and, optionally, period, which is 0 by default, and kind, such as "wages". It has a line
// for each transaction with an account of the bank on at least one side. A transaction between two
// banks is in the files of both. An optional column currency must be the same in all lines. The
// other bank may be one that does not take part. A line without a source has own funds of the
// destination in a period. The optional columns day, count and date change no score: they are for
// [Payments], and the last also for [Ledger.CheckMonth].
//
// The optional margin file has the same columns. It lists payments with other banks that were
// booked shortly before or after their line's period. They confirm pairs and carry no weight.
//
// Columns are found by their names in the header, in any order, and in upper or lower case. Other
// columns are ignored with a warning. docs/formats.md lists the accepted forms.
//
// # Rules
//
// PROTOCOL.md, section 3, has the rules; see also [Rules]. All transactions with the same source,
// destination and period are added up to one [Edge]. If a source of the bank has no score, its
// transactions are left out with a warning. If a destination of the bank has no score, that is an
// error.
//
// Errors have the form "NAME:LINE: column X: what to do". If several rows of a file are wrong,
// [Read] returns [Problems], which has the first ones and the number of all. Errors quote at most
// 40 characters of a value, since they end up on terminals and in logs.
//
// A Ledger is sorted. Files with the same content give equal ledgers with equal digests, whatever
// their order, quoting, or splitting of amounts.
//
// # Large ledgers
//
// A ledger has one of two forms. By default its edges are in the fields Edges and Margin, at 96
// bytes each. A compact one, see [Rules.Compact], holds them as numbers in 19 bytes, and these
// fields are nil. All functions take both forms, and [Ledger.All] and [Ledger.Entry] read both.
//
// A program needs [Files], [File], [Input], [Rules], [Ledger], [Score] and [Labels]. The rest is
// exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package ledger

import (
	"slices"
	"sort"
	"strings"

	"riskprop/crypto/fixed"
)

const (
	// MaxPeriod is the highest period of a transaction; the lowest is 0.
	MaxPeriod = 9999
	// MaxID is the length of the longest account id, in characters.
	MaxID = 100
)

// Account is an account of the bank with its initial score, from 0 to 1.
type Account struct {
	ID    string
	Score float64

	// Private is the part of Score that stays in the bank, from 0 to Score. Only the rest is propagated
	// to other banks. See [Account.Raised].
	Private float64
	sent    float64 // Score - Private without the rounding error, which would mark the account
}

// Raised returns the account with a whole score that is at least [Account.Sent]. What it sends stays
// the same, bit for bit.
func (a Account) Raised(score float64) Account {
	if score == a.Score {
		return a
	}
	return Account{ID: a.ID, Score: score, Private: score - a.Sent(), sent: a.Sent()}
}

// Sent returns the part of the account's initial score that other banks' results depend on.
func (a Account) Sent() float64 {
	if a.Score-a.sent == a.Private && a.Private > 0 {
		return a.sent
	}
	return a.Score - a.Private
}

// HasPrivate reports whether a part of any initial score stays in the bank.
func (l *Ledger) HasPrivate() bool {
	return slices.ContainsFunc(l.Accounts, func(a Account) bool { return a.Private > 0 })
}

// Endpoint is one side of a transaction: an account at a bank. An id is unique only within its
// bank.
type Endpoint struct{ Bank, ID string }

// Compare orders endpoints by bank, then id.
func (e Endpoint) Compare(o Endpoint) int {
	if c := strings.Compare(e.Bank, o.Bank); c != 0 {
		return c
	}
	return strings.Compare(e.ID, o.ID)
}

// Edge is the sum of all transactions from one account to another in one period. Edges are
// comparable with ==.
//
// Own funds are an edge from the account to itself. Income from banks that do not take part has no
// source.
type Edge struct {
	Period              int
	Source, Destination Endpoint
	Amount              fixed.Amount
	LeftOut             bool // the rules leave out one of its transactions (with Reconcile, all), or it is too small
}

// FromOutside reports whether the money came from banks that do not take part.
func (e Edge) FromOutside() bool { return e.Source == Endpoint{} }

// Ledger is what one bank brings to a propagation, as returned by [Read].
type Ledger struct {
	Bank     string
	Rules    Rules     // not part of the digest
	Accounts []Account // sorted by id; ids are unique
	Edges    []Edge    // sorted by period, destination and source; every own source and destination is in Accounts
	Counts   Counts    // not part of the digest
	Warnings []string  // for the user; not part of the digest

	// Margin has the pairs with other members that were booked just outside a period. It is sorted
	// like Edges and has none of their pairs. Amounts are zero, and own sources are in Accounts.
	Margin []Edge

	Payments *Payments // nil without Rules.Itemize; not part of the digest

	learnable bool // see TakePayments

	graph *graph // in a compact ledger, in place of Edges and Margin

	idWarnings []string      // see SessionWarnings
	months     map[month]int // rows of the transactions by their dates; 0: unreadable. Not part of the digest
	datedFile  string        // the name of their file
}

// Counts says what was read and does not count, or counts in another way.
type Counts struct {
	Unscored    int // own accounts without a score that have paid others; these transactions do not count
	LeftOut     int // transactions of kinds that the rules leave out
	FromOutside int // transactions from banks that do not take part
	ToOutside   int // transactions to such banks, which never count
	OwnFunds    int // rows with money that did not come by a transaction
	Repeated    int // transactions that are like another one: the same accounts, period and amount; none from outside
	Small       int // edges that are left out for being below the minimum amount
}

// Peer returns the bank on the other side of an edge. For an edge within the bank, and for income
// from banks that do not take part, that is the bank itself.
func (l *Ledger) Peer(e Edge) string {
	if e.Source.Bank == l.Bank || e.FromOutside() {
		return e.Destination.Bank
	}
	return e.Source.Bank
}

// Periods returns the number of periods: the highest period of an edge plus 1, and at least 1.
func (l *Ledger) Periods() int {
	if l.Len() == 0 {
		return 1
	}
	return l.Entry(l.Len()-1).Period + 1
}

// Period returns the indexes first ≤ i < end of the edges of a period.
func (l *Ledger) Period(period int) (first, end int) {
	search := func(period int) int {
		return sort.Search(l.Len(), func(i int) bool { return l.Entry(i).Period >= period })
	}
	return search(period), search(period + 1)
}

// Index returns the index of an account in Accounts, and whether the bank has it.
func (l *Ledger) Index(id string) (int, bool) {
	return slices.BinarySearchFunc(l.Accounts, id, func(a Account, id string) int { return strings.Compare(a.ID, id) })
}

func (l *Ledger) hasAccount(id string) bool {
	_, found := l.Index(id)
	return found
}
