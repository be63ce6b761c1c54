package main

import "riskprop/party/riskprop"

var players = []string{"alice", "bob", "charlie"}

// Money moves from the risky account a1 through b1 and c1, and back to a2. No bank sees the whole
// chain.
var (
	a1b1 = riskprop.Payment{FromBank: "alice", From: "a1", ToBank: "bob", To: "b1", Amount: 9000}
	b2b1 = riskprop.Payment{FromBank: "bob", From: "b2", ToBank: "bob", To: "b1", Amount: 1000}
	b1c1 = riskprop.Payment{FromBank: "bob", From: "b1", ToBank: "charlie", To: "c1", Amount: 8800}
	b2c2 = riskprop.Payment{FromBank: "bob", From: "b2", ToBank: "charlie", To: "c2", Amount: 2500}
	c1a2 = riskprop.Payment{FromBank: "charlie", From: "c1", ToBank: "alice", To: "a2", Amount: 8500}
)

// records holds each bank's accounts and their payments. A player reads only its own entry.
var records = map[string]riskprop.Records{
	"alice": {
		Accounts: []riskprop.Account{{ID: "a1", Score: 0.9}, {ID: "a2", Score: 0.1}},
		Payments: []riskprop.Payment{a1b1, c1a2},
	},
	"bob": {
		Accounts: []riskprop.Account{{ID: "b1", Score: 0.1}, {ID: "b2", Score: 0.1}},
		Payments: []riskprop.Payment{a1b1, b2b1, b1c1, b2c2},
	},
	"charlie": {
		Accounts: []riskprop.Account{{ID: "c1", Score: 0.1}, {ID: "c2", Score: 0.1}},
		Payments: []riskprop.Payment{b1c1, b2c2, c1a2},
	},
}
