package audit

import (
	"context"
	"fmt"
	"math/big"

	"riskprop/bus"
	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/bank/store"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
	"riskprop/party/propagate"
	"riskprop/party/session"
)

// rematch replays the rounds in which the member matched its edges with the other banks, and
// returns the matching. The edges must be unchanged since the session. The own parameter is the
// member's first-round message to itself, recomputed from its current data.
func (b *bank) rematch(ctx context.Context, log bus.Log, s *session.Description, key *keygen.Done, l *ledger.Ledger,
	own []byte) (m ledger.Matching, err error) {
	keys, err := b.sessionKeys(s, [32]byte{})
	if err != nil {
		return m, err
	}
	c := propagate.Config{Manifest: s.Propagate, Roster: s.Roster, Key: key.Key, KeyID: key.ID, Ledger: l}
	first, err := propagate.Start(c)
	if err != nil {
		return m, err
	}
	self, _ := s.Roster.Index(b.name)
	machine, err := party.NewReplay(s.Session, self, keys, patchedRound{first, own})
	if err != nil {
		return m, err
	}
	err = session.Reach(ctx, log, machine, func(party.Plan) (matched bool) {
		// Unaccepted returns the matching once the machine reaches the "accept" round. The round
		// exists because the neighbourhood method requires protocol 5 or later.
		m, matched = propagate.Unaccepted(machine)
		return matched
	})
	return m, err
}

// patchedRound wraps the first round of a propagation, replacing the message that the member sent
// to itself.
type patchedRound struct {
	party.Round
	own []byte
}

func (r patchedRound) Next(in party.Inbox) (party.Round, error) {
	in.Private[in.Self] = r.own
	return r.Round.Next(in)
}

// scaledDifference describes how the accounts in l differ from the initial values recorded in a
// session that used the neighbourhood method. That method divides each score by the square root of
// the account's degree (PROTOCOL.md, section 3.7). A changed score is therefore indistinguishable
// from a changed degree, and undetectable if the degree is 0.
func (b *bank) scaledDifference(l *ledger.Ledger, m ledger.Matching, recorded []*big.Int, bits int) (string, error) {
	degrees := make(map[string]fixed.Amount)
	for arc := range l.Arcs(m) {
		if arc.Destination.Bank == l.Bank {
			degrees[arc.Destination.ID] = degrees[arc.Destination.ID].Add(arc.Amount.Sqrt())
		}
	}
	for i, account := range l.Accounts {
		root := fixed.RootOf(degrees[account.ID])
		if recorded[i].Cmp(root.Divide(fixed.Score(account.Sent(), bits))) == 0 {
			continue
		}
		where, err := b.lineOf(store.AccountsFile, map[string]string{"id": account.ID})
		was := fixed.Float(root.Multiply(recorded[i]), bits)
		if degrees[account.ID].IsZero() || was > 1+1e-9 {
			return fmt.Sprintf("%s: the transactions of %.40q within the bank have changed since the session",
				where, account.ID), err
		}
		return fmt.Sprintf("%s: the score of %.40q is %v, but was %.9f in the session, "+
			"unless its transactions within the bank have changed",
			where, account.ID, account.Sent(), was), err
	}
	return "an account's id, a score's last digits, the score of an account without counterparties, " +
		"or a transaction that is excluded or within the bank has changed since the session; " +
		"the log does not show which", nil
}
