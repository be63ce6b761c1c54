package propagate

import (
	"fmt"
	"math/big"

	"riskprop/crypto/fixed"
	"riskprop/party"
	"riskprop/party/ledger"
)

// Done is the final round. It holds the result of the session.
type Done struct {
	party.Ended
	Scores []ledger.Score // of the party's own accounts, sorted by id; nil for an auditor
	Report Report
}

// Report is what a party should know about its run besides the scores.
type Report struct {
	Peers        []PeerCounts // one for each other bank
	Dropped      []int        // income that the matching removes: indexes of the ledger's edges, ascending
	SingleSource int          // own accounts whose foreign income comes from a single account, whose score they can reveal
	Withheld     int          // own accounts whose scores stay closed, since they could reveal foreign ones
	Excluded     []string     // other members without which the scores were opened
	Left         []error      // why some of these have left; see party.Inbox
	Matching     ledger.Matching
}

// scoresOf unpacks the scores. If one is out of range, it returns an error that names the rows of
// the accounts, never a wrong score.
func (a *agreed) scoresOf(plaintexts []*big.Int) ([]ledger.Score, error) {
	out := make([]ledger.Score, 0, a.accounts())
	for j, plaintext := range plaintexts {
		count := min(a.perCiphertext, a.accounts()-j*a.perCiphertext)
		slots, err := a.packing.Unpack(plaintext, count)
		if err != nil {
			return nil, a.refuse(fmt.Errorf("the encrypted scores are wrong at the accounts in rows %d to %d: %w",
				j*a.perCiphertext+1, j*a.perCiphertext+count, err))
		}
		for _, slot := range slots {
			account := a.Ledger.Accounts[len(out)]
			out = append(out, ledger.Score{ID: account.ID, Initial: account.Score,
				Final: fixed.Float(slot, a.packing.ScaleBits()), Withheld: a.withheld[len(out)]})
		}
	}
	return out, nil
}

// refuse returns an error that tells the other members nothing about what was decrypted.
func (s *setup) refuse(err error) error {
	return &party.Refusal{Reason: "its scores cannot be opened", Err: fmt.Errorf("opening the scores: %w", err)}
}
