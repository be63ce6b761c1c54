// Package cell parses individual values in a bank's export: ids, bank codes, times, statuses,
// directions and transaction kinds. The converter and the code that drafts mappings share it, so
// that both interpret values the same way.
package cell

import (
	"regexp"
	"sync"
	"unicode"
	"unicode/utf8"

	"riskprop/party/ledger/tabular"
)

// Matcher returns a function that matches text against the regular expression pattern. An empty
// pattern matches nothing. Compilation is deferred until first use to keep program start-up fast.
func Matcher(pattern string) func(string) bool {
	matches := lazyMatcher(func() string { return pattern })
	return func(text string) bool { return pattern != "" && matches(text) }
}

// lazyMatcher is like [Matcher] for a pattern that takes time to build.
func lazyMatcher(pattern func() string) func(string) bool {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern()) })
	return func(text string) bool { return compiled().MatchString(text) }
}

// IsCurrency reports whether text is a currency code or symbol.
func IsCurrency(text string) bool {
	n, err := tabular.ParseNumber("1 "+text, 0)
	return err == nil && n.Currency == text
}

// appendLower appends text to buffer in lower case. Callers pass a stack buffer to avoid allocating
// per row.
func appendLower(buffer []byte, text string) []byte {
	for _, r := range text {
		buffer = utf8.AppendRune(buffer, unicode.ToLower(r))
	}
	return buffer
}

var (
	hasCashWord = Matcher(`(?i)cash($|[^bl])|(^|[^a-z])(atm|cdm)($|[^a-z])|^bar($|geld($|[^l])|ein|aus)|geldautoma|` +
		`contant|^storting|esp[eè]ces|efectivo`)
	deniesCash = Matcher(`(?i)(non|\bnot?|niet|hors).?(cash|contant|esp)|cashier.{0,3}che|cash.?(app|back|pool)|` +
		`dividend|interest|fee|refund|rebate|reward|bonus`)
	isDepositWord = Matcher(`(?i)^((branch|counter|teller).?)?(deposit|einzahlung|versement|d[eé]p[oô]t)$`)

	// IsWithdrawal reports whether the name of a transaction kind suggests that money is paid out.
	IsWithdrawal = Matcher(`(?i)out$|withdraw|auszahl|abheb|opname|retrait|retirada|` +
		`cash.?(advance|debit)|(^|[^a-z])c?wd[lr]?($|[^a-z])`)
)

// IsCash reports whether the name of a transaction kind suggests cash.
func IsCash(kind string) bool { return hasCashWord(kind) && !deniesCash(kind) }

// IsCashDeposit reports whether money of this kind that has no payer seems to be a cash deposit.
func IsCashDeposit(kind string) bool {
	return (IsCash(kind) || isDepositWord(kind)) && !IsWithdrawal(kind)
}

// Direction is the side of an account on which a row is booked.
type Direction uint8

// Booking directions.
const (
	Credit Direction = iota
	Debit
	ReversedCredit
	ReversedDebit
)

// directions holds the common debit and credit indicators. RD and RC mark reversals in MT940.
var directions = map[string]Direction{
	"D": Debit, "DR": Debit, "DB": Debit, "DBIT": Debit, "DEBIT": Debit, "DÉBIT": Debit, "DEBET": Debit,
	"S": Debit, "SOLL": Debit, "AF": Debit, "OUT": Debit, "OUTGOING": Debit, "AUSGANG": Debit, "-": Debit,
	"C": Credit, "CR": Credit, "CRDT": Credit, "CREDIT": Credit, "CRÉDIT": Credit, "H": Credit,
	"HABEN": Credit, "BIJ": Credit, "IN": Credit, "INCOMING": Credit, "EINGANG": Credit, "+": Credit,
	"RD": ReversedDebit, "RC": ReversedCredit,
}

// ParseDirection parses a common debit or credit indicator, which must be in upper case.
func ParseDirection(text string) (d Direction, known bool) {
	d, known = directions[text]
	return d, known
}
