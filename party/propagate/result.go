package propagate

import (
	"fmt"
	"math/big"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/keygen"
	"riskprop/party/ledger"
)

// Done is the final round. It holds the result of the session.
type Done struct {
	party.Ended
	Scores []ledger.Score // of the party's own accounts, sorted by id; nil for an auditor
	Report Report

	// In protocol 6 only.
	Key *keygen.Done // that the session has generated, without a share
	Err error        // a value is out of range, and there are no Scores. An abort would tell the others
}

// newDone returns the result without scores, after the last round.
func (a *agreed) newDone(in party.Inbox) *Done {
	done := &Done{Report: a.report, Key: a.generated}
	done.Report.Left = in.Left
	for i, name := range a.Roster.Names() {
		if in.Absent.Has(i) && i != a.self {
			done.Report.Excluded = append(done.Report.Excluded, name)
		}
	}
	return done
}

// score returns the result of an own account, given its joint value.
func (a *agreed) score(account int, joint float64) ledger.Score {
	value := a.selection.hubs.Damp(account, joint+a.selection.privateOf(account))
	return a.Ledger.Rules.Score(a.Ledger.Accounts[account], value)
}

// Report is what a party should know about its run besides the scores.
type Report struct {
	Peers        []PeerCounts // one for each other bank
	Dropped      []int        // income that the matching removes: indexes of the ledger's edges, ascending
	SingleSource int          // own accounts with a single foreign source, whose score they can reveal
	Withheld     int          // own accounts whose scores stay closed, since they could reveal foreign ones
	Excluded     []string     // other members without which the scores were opened
	Left         []error      // why some of these have left; see party.Inbox
	Matching     ledger.Matching
	Alerts       []AlertCount // with alert_share, of every bank
	HubLimit     uint32       // with which the party began the session, whatever its ledger has now
}

// scoresOf unpacks the scores. If one is out of range, it returns an error that names the rows of
// the accounts, never a wrong score.
func (a *agreed) scoresOf(plaintexts []*big.Int) ([]ledger.Score, error) {
	out, offset := make([]ledger.Score, a.accounts()), a.scaledOffset()
	copy(out, a.selection.closed)
	for j, plaintext := range plaintexts {
		first := j * a.perCiphertext
		count := min(a.perCiphertext, a.opened()-first)
		slots, err := a.packing.UnpackUpTo(plaintext, count, a.highest()+2*a.offset())
		if err != nil {
			return nil, a.refuse(fmt.Errorf("the encrypted scores are invalid for the accounts in rows %d to %d: %w",
				a.selection.account(first)+1, a.selection.account(first+count-1)+1, err))
		}
		for k, slot := range slots {
			at := a.selection.account(first + k)
			account := a.Ledger.Accounts[at]
			out[at] = ledger.Score{ID: account.ID, Initial: account.Score, Withheld: true}
			if !a.withheld[at] {
				out[at] = a.score(at, fixed.Float(a.unscaled(at, slot.Sub(slot, offset)), a.packing.ScaleBits()))
			}
		}
	}
	return out, nil
}

// refuse returns an error that tells the other members nothing about what was decrypted.
func (s *setup) refuse(err error) error {
	return &party.Refusal{Reason: "its scores cannot be opened", Err: fmt.Errorf("decrypting the scores: %w", err)}
}
