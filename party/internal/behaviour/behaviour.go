// Package behaviour holds definitions shared by the model and the report: the names of account
// behaviours in reasons.csv, and the rule for widely used accounts. The names appear in stored
// models, so they must not change.
package behaviour

// Behaviour name prefixes for incoming and outgoing payments.
const (
	In  = "in_"
	Out = "out_"
)

// Behaviours measured separately for incoming and outgoing payments.
const (
	Counterparties = "counterparties"
	OneOff         = "one_off"
	Payments       = "payments"
	MostRepeats    = "most_repeats"
	Sum            = "sum"
	AmountMax      = "amount_max"
)

// Behaviours measured for an account as a whole.
const (
	Quick    = "quick"
	Passed   = "passed"
	OwnFunds = "own_funds"
	Mutual   = "mutual"
)

// A behaviour is High if the account's value is above the month's mean, and Low otherwise.
const (
	High = "high"
	Low  = "low"
)

// WidelyUsed reports whether a counterparty is so common that it is probably a card processor, the
// tax office or a placeholder for outside accounts. reach is the number of the bank's accounts that
// deal with the counterparty, and accounts is the total number of accounts at the bank.
func WidelyUsed(reach, accounts uint32) bool { return reach >= max(100, accounts/10) }
