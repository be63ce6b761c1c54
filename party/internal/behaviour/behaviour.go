// Package behaviour has what the model and the report must agree on: the names of the behaviours
// that pass between them in reasons.csv, and the rule for widely used accounts. Stored models hold
// these names, so they never change.
package behaviour

// The sides of an account, as prefixes of a name.
const (
	In  = "in_"
	Out = "out_"
)

// The behaviours of one side.
const (
	Counterparties = "counterparties"
	OneOff         = "one_off"
	Payments       = "payments"
	MostRepeats    = "most_repeats"
	Sum            = "sum"
	AmountMax      = "amount_max"
)

// The behaviours of a whole account.
const (
	Quick    = "quick"
	Passed   = "passed"
	OwnFunds = "own_funds"
	Mutual   = "mutual"
)

// The levels of a behaviour, against the mean of the month.
const (
	High = "high"
	Low  = "low"
)

// WidelyUsed reports whether a counterparty that deals with reach of a bank's accounts is a card
// processor, the tax office, or a stand-in for the world outside.
func WidelyUsed(reach, accounts uint32) bool { return reach >= max(100, accounts/10) }
