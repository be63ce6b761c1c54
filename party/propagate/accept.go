package propagate

import (
	"fmt"
	"iter"

	"riskprop/party"
	"riskprop/party/ledger"
)

// accept is the round in which each member either accepts the result of transaction matching, by
// signing an empty head, or aborts. See PROTOCOL.md, section 3.1. A mismatch is visible only to
// the two banks concerned, so without this round the others would continue before learning of it.
type accept struct{ *agreed }

func (r *accept) Plan() party.Plan {
	about := party.About{
		Summary: "consent to continue",
		Purpose: "Each bank accepts the result of the payment matching, before any score is sent.",
	}
	return r.setupPlan("accept", about)
}

func (r *accept) Send(*party.Secrets) iter.Seq2[party.Chunk, error] {
	return func(yield func(party.Chunk, error) bool) {
		if err := r.checkPolicies(r.Books); err != nil {
			yield(party.Chunk{}, err)
		}
	}
}

// Verify panics, because this round has no messages to verify.
func (r *accept) Verify(party.Message, []byte) error { panic("propagate: accept has no messages") }

func (r *accept) Next(party.Inbox) (party.Round, error) {
	if !r.Manifest.OwnKey() {
		return &scores{agreed: r.agreed}, nil
	}
	return r.generateKey()
}

// Unaccepted reports whether m is a member's machine in the accept round, and if so returns the
// matching result. A session stops in that round if the banks' data differ too much.
func Unaccepted(m *party.Machine) (ledger.Matching, bool) {
	if r, ok := m.Round().(*accept); ok && r.self >= 0 {
		return r.report.Matching, true
	}
	return ledger.Matching{}, false
}

// checkPolicies returns a [party.Refusal] if the matching result violates books, or the manifest's
// mismatch or disclosure limits.
func (a *agreed) checkPolicies(books BookRules) error {
	m := a.Manifest
	for i, p := range a.report.Matching.Peers {
		if m.FailOnMismatch && p.OnlyHere+p.OnlyThere+p.AmountsDiffer > 0 {
			return &party.Refusal{Reason: "transactions do not match those of another bank",
				Err: fmt.Errorf("the transactions with %s do not match: %s", p.Peer, a.report.Peers[i])}
		}
	}
	if err := books.Check(m, a.report.Matching.Peers); err != nil {
		return err
	}
	if limit := int(m.MaxSingleSource); m.LimitDisclosure && a.report.SingleSource > limit {
		return &party.Refusal{
			Reason: "more of its scores could reveal a single foreign one than disclosure.max_single_source allows",
			Err: fmt.Errorf("%s has too many accounts that could reveal the score of their single foreign source: "+
				"%d, but disclosure.max_single_source allows %d", a.Ledger.Bank, a.report.SingleSource, limit)}
	}
	return nil
}
