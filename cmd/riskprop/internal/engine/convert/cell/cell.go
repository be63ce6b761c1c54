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
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	return func(text string) bool { return pattern != "" && compiled().MatchString(text) }
}

// IsCurrency reports whether text is a currency code or symbol.
func IsCurrency(text string) bool {
	n, err := tabular.ParseNumber("1 "+text, 0)
	return err == nil && n.Currency == text
}

var (
	// An accented letter may be an invalid byte, since an unused column may have any encoding.
	namesStatus = Matcher(`(?i)statu|(^|[^aeiour])sts|^((txn?|payment|transaction)[_ ]?)?state?$|` +
		`^(info|[eé\x{fffd}]tat|reply|response|result)$`)
	namesOtherSubject = Matcher(`alert|review|case|investig|screen|sanction|fraud|compliance|risk|monitor|audit|` +
		`kyc|aml|[ce]dd|^sar|^pep|verif|approval|dispute|chargeback|refund|recon|match|report|notif|sync|export|` +
		`acc(oun)?t($|[^r])|konto|rekening|compte|customer|client|kunde|user|payer|payee|sender|receiver|benefic|pru?f`)
)

// IsStatusHeader reports whether a column name suggests the status of a payment, rather than the
// status of something else, such as an alert or an account.
func IsStatusHeader(name string) bool {
	return namesStatus(name) && !namesOtherSubject(tabular.Fold(name))
}

// appendLower appends text to buffer in lower case. Callers pass a stack buffer to avoid allocating
// per row.
func appendLower(buffer []byte, text string) []byte {
	for _, r := range text {
		buffer = utf8.AppendRune(buffer, unicode.ToLower(r))
	}
	return buffer
}

// IsUnbooked reports whether status indicates that no money has moved.
func IsUnbooked(status string) bool {
	switch string(appendLower(make([]byte, 0, 32), status)) {
	case "rejected", "rjct", "failed", "declined", "cancelled", "canceled", "canc", "reverted", "deleted",
		"abgelehnt", "abgewiesen", "storniert", "geweigerd", "afgewezen", "geannuleerd", "rejeté", "refusé", "annulé":
		return true
	}
	return IsPending(status)
}

// IsPending reports whether status indicates a payment that is not yet booked.
func IsPending(status string) bool {
	switch string(appendLower(make([]byte, 0, 32), status)) {
	case "pending", "pdng", "vorgemerkt", "umsatz vorgemerkt", "en attente":
		return true
	}
	return false
}

// IsReversal reports whether a transaction kind or status suggests a reversal.
var IsReversal = Matcher(`(?i)revers|storn|^return|^recall|r(ü|ue|\x{fffd})ck(buchung|last|[ü\x{fffd}]berw)|` +
	`terugboek|extourne|annulation`)

var (
	hasCashWord = Matcher(`(?i)cash($|[^bl])|\batm\b|^bar($|geld($|[^l])|ein|aus)|geldautoma|contant|` +
		`^storting|esp[eè]ces`)
	deniesCash = Matcher(`(?i)(non|\bnot?|niet|hors).?(cash|contant|esp)|cashier.{0,3}che|cash.?(app|back|pool)`)
)

// IsCash reports whether the name of a transaction kind suggests cash.
func IsCash(kind string) bool { return hasCashWord(kind) && !deniesCash(kind) }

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
