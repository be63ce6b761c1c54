// Package ledger reads one bank's input to a propagation from two CSV files: its accounts with
// their initial scores, and its transactions. It also formats and parses the resulting scores. It
// does not use the file system: a [File] holds the content, and a name for error messages.
//
// # Files
//
// The accounts file has the columns id and risk_score, and one line per account. An id has at most
// 100 characters and is unique within the bank. Scores range from 0 to 1. The optional column
// own_funds is money not received through a transaction, mainly cash, and is assigned to period 0.
// If the optional column private_score has a value, that is the account's full score, and
// risk_score is the part that may affect other banks' results.
//
// The transactions file has the columns id_source, bank_source, id_destination, bank_destination,
// amount and, optionally, period (default 0) and kind (such as "wages"). It has one line per
// transaction involving an account of the bank, so a transaction between two banks appears in both
// banks' files. The other bank may be a non-member. The optional column currency must be the same
// in all lines. A line without a source records the destination's own funds for a period. The
// optional columns day, count and date do not affect scores: [Payments] uses them, and
// [Ledger.CheckMonth] uses date.
//
// The optional margin file has the same columns. It lists payments with other banks that were
// booked shortly before or after the period given on their line. They confirm payments that the
// other bank booked within the period, but their amounts carry no weight in the scores.
//
// Columns are found by their names in the header, in any order, and in upper or lower case. Other
// columns are ignored with a warning. docs/formats.md lists the accepted forms.
//
// # Rules
//
// See PROTOCOL.md, section 3, and [Rules]. Transactions with the same source, destination and
// period are summed into one [Edge]. If a source account at this bank has no score, its
// transactions are omitted with a warning. A destination account at this bank without a score is an
// error.
//
// Errors have the form "NAME:LINE: column X: what to do". If several rows are invalid, [Files.Read]
// returns [Problems], which holds the first few errors and the total count. Errors quote at most 40
// characters of a value, since they end up on terminals and in logs.
//
// A Ledger is sorted. Its accounts, edges and digest do not depend on the order of the rows, on
// quoting, or on how an amount is split across rows.
//
// # Large ledgers
//
// A ledger has one of two forms. By default its edges are in the fields Edges and Margin, at 96
// bytes each. A compact ledger (see [Rules.Compact]) packs each edge into 19 bytes and leaves these
// fields nil. Functions accept both forms unless documented otherwise; [Ledger.All] and
// [Ledger.Entry] read either.
//
// A program needs [Files], [File], [Input], [Rules], [Ledger], [Score] and [Labels]. The rest is
// exported for riskprop's own commands. Programs should start at [riskprop/party/riskprop].
package ledger

import (
	"slices"
	"sort"
	"strings"

	"riskprop/crypto/fixed"
	"riskprop/party/ledger/warning"
)

const (
	// MaxPeriod is the highest period of a transaction; the lowest is 0.
	MaxPeriod = 9999
	// MaxID is the maximum length of an account id, in characters.
	MaxID = 100
)

// Account is an account of the bank with its initial score, from 0 to 1.
type Account struct {
	ID    string
	Score float64

	// Private is the part of Score that stays in the bank, from 0 to Score. Only the rest is propagated
	// to other banks. See [Account.Raised].
	Private float64
	// sent is the propagated part of Score. It is stored because a rounding error in Score-Private
	// could reveal that the account has a private part.
	sent float64
}

// Raised returns a copy of a with Score set to score, which must be at least a.Sent(). The excess
// becomes the private part, so [Account.Sent] returns exactly the same value as before.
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

// HasPrivate reports whether any account's initial score has a private part.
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
// Own funds are an edge from the account to itself. Income from non-member banks has a zero Source.
type Edge struct {
	Period              int
	Source, Destination Endpoint
	Amount              fixed.Amount
	// LeftOut marks an edge as excluded from scoring. [Files.Read] sets it if [Rules.MinAmount]
	// excludes the edge or [Rules.LeaveOut] excludes all of its transactions. Without
	// [Rules.Reconcile], one excluded transaction is enough.
	LeftOut bool
}

// FromOutside reports whether the money came from non-member banks.
func (e Edge) FromOutside() bool { return e.Source == Endpoint{} }

// Ledger is one bank's input to a propagation, as returned by [Files.Read].
type Ledger struct {
	Bank     string
	Rules    Rules     // rules applied when reading; not part of the digest
	Accounts []Account // sorted by id; ids are unique
	Edges    []Edge    // sorted by period, destination and source; endpoints at this bank are in Accounts
	Counts   Counts    // statistics about the input; not part of the digest

	// Findings holds the warnings about the input, and Warnings their texts. They may name
	// accounts, and are not part of the digest.
	Findings warning.List
	Warnings []string

	// Margin lists the edges with other members whose payments were booked just outside their
	// period. It is sorted like Edges, and no edge is in both. Amounts are zero, and sources at
	// this bank are in Accounts.
	Margin []Edge

	Payments *Payments // individual payments; nil unless Rules.Itemize is set; not part of the digest

	learnable bool // whether TakePayments may return Payments

	graph *graph // replaces Edges and Margin in a compact ledger

	idWarnings warning.List  // warnings about ids formatted as numbers; see SessionWarnings
	isolation  string        // see Isolation
	months     map[month]int // transaction rows per month (key 0: invalid dates); not part of the digest
	datedFile  string        // name of the transactions file
}

// warn adds warnings to l without affecting copies of l.
func (l *Ledger) warn(warnings ...warning.Warning) {
	l.Findings = slices.Concat(l.Findings, warnings)
	l.Warnings = l.Findings.Texts()
}

// Counts tallies the input that was excluded or treated specially.
type Counts struct {
	Unscored    int // paying accounts at this bank that have no score; their transactions are omitted
	LeftOut     int // transactions whose kind the rules exclude
	FromOutside int // transactions from non-member banks or placeholder ids such as N/A
	ToOutside   int // transactions to non-member banks or placeholder ids, which yield no edge
	OwnFunds    int // rows with money not received through a transaction
	Repeated    int // duplicate transactions (same accounts, period and amount), except from non-members
	Small       int // edges excluded for being below the minimum amount
}

// Peer returns the bank on the other side of e. For internal edges and income from non-members, it
// returns this bank.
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

// Period returns the index range [first, end) of the edges in period.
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

// Find is like [Ledger.Index], but accepts any of the [Spellings] of id.
func (l *Ledger) Find(id string) (int, bool) {
	for _, spelling := range Spellings(id) {
		if at, found := l.Index(spelling); found {
			return at, true
		}
	}
	return 0, false
}

func (l *Ledger) hasAccount(id string) bool {
	_, found := l.Index(id)
	return found
}
