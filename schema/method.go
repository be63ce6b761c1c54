package schema

import (
	"errors"
	"fmt"
	"math/big"
	"strings"
)

// Propagation methods; see docs/model.md.
const (
	Flow          = "flow"          // risk follows the money, from payer to payee
	Neighbourhood = "neighbourhood" // risk spreads to payers and payees alike
)

// Minimum precision for the neighbourhood method. The method divides each score by the square root
// of the account's weighted degree, and with fewer bits small quotients would be lost to rounding.
const (
	minNeighbourhoodScoreBits  = 40
	minNeighbourhoodWeightBits = 32
)

// minAlertBits is the minimum for ScoreBits and WeightBits when AlertShare is set. With fewer bits,
// rounding would decide which accounts become alerts.
const minAlertBits = 24

// Method returns [Flow] or [Neighbourhood].
func (m PropagateManifest) Method() string {
	return either(m.Neighbourhood, Neighbourhood, Flow)
}

// Iterations returns the number of iterations in a period.
func (m PropagateManifest) Iterations() int {
	if m.Neighbourhood {
		return 2
	}
	return len(m.Delta)
}

// Opened returns how many of a bank's accounts have their scores decrypted: the fraction OpenShare,
// rounded up, or all if OpenShare is 0. If AlertShare is set, these accounts are only candidates
// for alerts, and [PropagateManifest.Budget] limits how many scores are released.
func (m PropagateManifest) Opened(accounts int) int {
	if m.OpenShare == 0 {
		return accounts
	}
	return shareOf(accounts, m.OpenShare)
}

// Budget returns how many of a bank's accounts can become alerts: the fraction AlertShare, rounded
// up. It returns 0 if AlertShare is not set.
func (m PropagateManifest) Budget(accounts int) int { return shareOf(accounts, m.AlertShare) }

func shareOf(accounts int, share uint32) int {
	return int((int64(accounts)*int64(share) + ShareUnit - 1) / ShareUnit)
}

// methodFields returns the fields that select the method and limit disclosure.
func (m PropagateManifest) methodFields() []Field {
	fields := []Field{
		{"method", m.Method()}, {"min_amount", scaledText(m.MinAmount, 10_000)},
		{"noise", shareText(m.Noise)}, {"open_share", either(m.OpenShare > 0, shareText(m.OpenShare), "all")},
	}
	if m.OwnKey() {
		fields = append(fields, Field{"alert_share", limitText(m.AlertShare > 0, shareText(m.AlertShare))})
	}
	return fields
}

// validateMethod checks the fields that select the method and limit disclosure.
func (m PropagateManifest) validateMethod() error {
	needsVersion2 := m.Neighbourhood || m.MinAmount > 0 || m.Noise > 0 || m.OpenShare > 0
	switch {
	case !m.extended() && needsVersion2:
		return errors.New("method, min_amount, noise and open_share need version: 5")
	case m.AlertShare > 0 && !m.OwnKey():
		return errors.New("alert_share needs version: 5")
	case m.AlertShare > ShareUnit:
		return fmt.Errorf("alert_share must be between 0 and 1, got %s", shareText(m.AlertShare))
	case m.AlertShare > 0 && (m.Noise > 0 || m.OpenShare > 0):
		return errors.New("alert_share cannot be combined with noise or open_share")
	case m.AlertShare > 0 && min(m.ScoreBits, m.WeightBits) < minAlertBits:
		return fmt.Errorf("alert_share needs score_bits and weight_bits of at least %d, got %d and %d",
			minAlertBits, m.ScoreBits, m.WeightBits)
	case m.Noise > ShareUnit:
		return fmt.Errorf("noise must be a standard deviation between 0 and 1, got %s", shareText(m.Noise))
	case m.OpenShare >= ShareUnit:
		return fmt.Errorf("open_share must be below 1, or 0 to release all scores, got %s", shareText(m.OpenShare))
	case !m.Neighbourhood && m.OpenShare > 0:
		return errors.New("open_share needs the neighbourhood method: flow's best alerts often rank low alone")
	case !m.Neighbourhood:
		return nil
	case m.Periods != 1:
		return fmt.Errorf("the neighbourhood method needs a single period, got %d periods", m.Periods)
	case len(m.Delta) > 0 || m.OwnFunds || m.Outside:
		return errors.New("the neighbourhood method does not support delta, own funds or money from outside")
	case m.ScoreBits < minNeighbourhoodScoreBits:
		return fmt.Errorf("score_bits must be at least %d with the neighbourhood method, got %d",
			minNeighbourhoodScoreBits, m.ScoreBits)
	case m.WeightBits < minNeighbourhoodWeightBits:
		return fmt.Errorf("weight_bits must be at least %d with the neighbourhood method, got %d",
			minNeighbourhoodWeightBits, m.WeightBits)
	}
	return nil
}

func shareText(share uint32) string { return scaledText(uint64(share), ShareUnit) }

// scaledText returns x/unit as a decimal number. The unit is a power of ten, up to a million.
func scaledText(x uint64, unit int64) string {
	text := new(big.Rat).SetFrac(new(big.Int).SetUint64(x), big.NewInt(unit)).FloatString(6)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}
